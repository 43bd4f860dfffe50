using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell.Verbs;

internal static class ClusterVerbs
{
    public static readonly IReadOnlyList<Verb> All =
    [
        new(["leader"], "leader [transfer [<id>]]", "shows or changes the leader", static (shell, words, stop) => words switch
        {
            [] => LeaderAsync(shell, stop),
            ["transfer"] => MemberVerbs.TransferAsync(shell, null, stop),
            ["transfer", var to] => MemberVerbs.TransferAsync(shell, to, stop),
            _ => null,
        })
        {
            Details = """
                  leader                 the current leader
                  leader transfer        to the most up-to-date voter
                  leader transfer 2      to member 2
                """,
            Words = ["transfer"],
        },
        new(["members"], "members", "lists the members of the cluster", static (shell, words, stop) => words.Count == 0 ? MembersAsync(shell, stop) : null)
        {
            Details = """
                Shows the id and the peer address of each member.
                """,
        },
        new(["status"], "status [<server>]", "shows the status of the node, or of another server", static (shell, words, stop) => words.Count <= 1 ? StatusAsync(shell, words, stop) : null)
        {
            Details = """
                  status
                  status localhost:2381
                """,
        },
        new(["info"], "info", "summarises the node and its cluster", static (shell, words, stop) => words.Count == 0 ? InfoAsync(shell, stop) : null)
        {
            Details = """
                Version, node, cluster, role, term, leader, members, revision.
                """,
        },
        new(["cluster"], "cluster info|status|add|remove", "the same as info, status, add and remove", static (shell, words, stop) => words switch
        {
            [var what] when Is(what, "info") => InfoAsync(shell, stop),
            [var what] when Is(what, "status") => StatusAsync(shell, [], stop),
            [var what, var id, var address] when Is(what, "add") => MemberVerbs.AddAsync(shell, id, address, stop),
            [var what, var id] when Is(what, "remove") => MemberVerbs.RemoveAsync(shell, id, stop),
            _ => null,
        })
        {
            Details = """
                  cluster status
                  cluster add 4 localhost:8004
                  cluster remove 4
                """,
            Words = ["info", "status", "add", "remove"],
        },
        new(["ping"], "ping [<text>]", "checks whether a server responds", static (shell, words, stop) => words.Count <= 1 ? PingAsync(shell, words, stop) : null)
        {
            Details = """
                Prints PONG, or the text, if a server responds.
                """,
        },
        new(["echo"], "echo <text>", "prints the text", static (shell, words, _) =>
        {
            shell.WriteLine(string.Join(' ', words));
            return Task.FromResult(ExitCode.Ok);
        })
        {
            Details = """
                  echo hello
                """,
        },
    ];

    private static async Task<ExitCode> LeaderAsync(ShellContext shell, CancellationToken stop)
    {
        var status = await shell.Client.StatusAsync(stop);
        if (status.Role == NodeRole.Leader)
            shell.WriteLine("Current node is Leader");
        else if (status.LeaderLabel is { } leader)
            shell.WriteLine($"Current Leader node ID: {leader}");
        else
            return shell.Refuse(ExitCode.Unavailable, $"Failed to get Leader: {Why(status)}");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> MembersAsync(ShellContext shell, CancellationToken stop)
    {
        var members = await shell.Client.MembersAsync(stop);
        shell.WriteLine("Cluster members:");
        foreach (var member in members.Members)
            shell.WriteLine($"  Node {member.Label}: {member.PeerAddress}{(member.IsLeader ? " (leader)" : member.IsLearner ? member.HasStarted ? " (learner)" : " (learner, never started)" : "")}");
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> StatusAsync(ShellContext shell, IReadOnlyList<string> words, CancellationToken stop)
    {
        if (words.Count == 0)
            return Show(shell, await shell.Client.StatusAsync(stop));
        await using var other = shell.Connect(words[0]);
        return Show(shell, await other.StatusAsync(stop));
    }

    private static ExitCode Show(ShellContext shell, NodeStatus status)
    {
        shell.WriteLine($"node: {status.Label}");
        shell.WriteLine($"state: {status.Role}");
        shell.WriteLine($"term: {status.Term}");
        shell.WriteLine($"leader: {status.LeaderLabel ?? "none"}");
        shell.WriteLine($"commit_index: {status.CommitIndex}");
        shell.WriteLine($"applied_index: {status.AppliedIndex}");
        shell.WriteLine($"revision: {status.Revision}");
        shell.WriteLine($"members: {status.Members}");
        shell.WriteLine($"health: {status.Health}");
        foreach (var line in status.Waiting)
            shell.WriteLine($"waiting: {line}");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> InfoAsync(ShellContext shell, CancellationToken stop)
    {
        var status = await shell.Client.StatusAsync(stop);
        shell.WriteLine($"lutra {status.Version}, node {status.Label} of cluster {status.ClusterName} ({status.Cluster ?? "not yet created"})");
        shell.WriteLine($"{status.Role} in term {status.Term}, leader {status.LeaderLabel ?? "none"}, {Plural.Of(status.Members, "member")}, revision {status.Revision}");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> PingAsync(ShellContext shell, IReadOnlyList<string> words, CancellationToken stop)
    {
        await shell.Client.StatusAsync(stop);
        shell.WriteLine(words.Count == 0 ? "PONG" : words[0]);
        return ExitCode.Ok;
    }

    private static bool Is(string word, string name) => word.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static string Why(NodeStatus status) =>
        status.Waiting.IsEmpty ? "no majority of the members is reachable" : string.Join("; ", status.Waiting);
}
