using Lutra.Cli.Output;
using Lutra.Node.Model;

namespace Lutra.Cli.Commands.Shell.Verbs;

internal static class MemberVerbs
{
    public static readonly IReadOnlyList<Verb> All =
    [
        new(["add"], "add <id> <host:port>", "adds a member", static (shell, words, stop) => words.Count == 2 ? AddAsync(shell, words[0], words[1], stop) : null)
        {
            Details = """
                It joins as a learner and becomes a voter once it has caught up. Then start
                its node with --join; the output shows its options.
                  add 4 localhost:8004
                """,
        },
        new(["remove"], "remove <id>", "removes a member", static (shell, words, stop) => words.Count == 1 ? RemoveAsync(shell, words[0], stop) : null)
        {
            Details = """
                By id, member id or address. A leader transfers leadership first. The data
                directory of a removed node cannot be used again.
                  remove 4
                """,
        },
        new(["promote"], "promote <id>", "makes a learner a voter", static (shell, words, stop) => words.Count == 1 ? PromoteAsync(shell, words[0], stop) : null)
        {
            Details = """
                Only needed for learners that were added with manual promotion.
                  promote 4
                """,
        },
    ];

    public static async Task<ExitCode> AddAsync(ShellContext shell, string id, string address, CancellationToken stop)
    {
        if (Label.TryParse(id, out var fault) is null)
            return shell.Refuse(ExitCode.Usage, $"Invalid node ID: {id}: {fault}.");
        var done = await TryAsync(shell, "add node", new AddMember(address, id), stop);
        if (done is null)
            return ExitCode.Error;
        shell.WriteLine("Node added successfully");
        if (done.Members.Members.FirstOrDefault(member => member.Id == done.Member) is { HasStarted: false } added)
            shell.WriteLine(await Members.MemberAddCommand.HowToStartAsync(shell.Client, added, done.Members, stop));
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> RemoveAsync(ShellContext shell, string id, CancellationToken stop)
    {
        if (await TryAsync(shell, "remove node", new RemoveMember(id), stop) is null)
            return ExitCode.Error;
        shell.WriteLine("Node removed successfully");
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> TransferAsync(ShellContext shell, string? to, CancellationToken stop)
    {
        try
        {
            shell.WriteLine($"Node {await shell.Client.MoveLeaderAsync(to, stop)} is the leader");
            return ExitCode.Ok;
        }
        catch (LutraException refused)
        {
            return shell.Refuse(ExitCode.Error, $"Failed to transfer leadership: {refused.Message}");
        }
    }

    private static async Task<ExitCode> PromoteAsync(ShellContext shell, string id, CancellationToken stop)
    {
        if (await TryAsync(shell, "promote node", new PromoteMember(id), stop) is null)
            return ExitCode.Error;
        shell.WriteLine("Node promoted successfully");
        return ExitCode.Ok;
    }

    private static async Task<MemberChangeResult?> TryAsync(ShellContext shell, string what, MemberChange change, CancellationToken stop)
    {
        try
        {
            return await Members.MissingMajority.ExplainAsync(shell.Client, shell.Client.ChangeMembersAsync(change, stop));
        }
        catch (LutraException refused)
        {
            shell.Refuse(ExitCode.Error, $"Failed to {what}: {refused.Message}");
            return null;
        }
    }
}
