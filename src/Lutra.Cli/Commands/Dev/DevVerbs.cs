using System.Globalization;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Commands.Shell.Verbs;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Dev;

/// <summary>The additional shell commands of <c>lutra dev</c>, for the nodes' processes and their network.</summary>
internal sealed class DevVerbs(DevCluster cluster)
{
    public IReadOnlyList<Verb> All() =>
    [
        new(["nodes"], "nodes", "shows the status of all nodes", (shell, words, stop) => words.Count == 0 ? NodesAsync(shell, stop) : null) { Details = "The same lines as at the top of the terminal." },
        new(["status"], "status [<n>]", "shows the status of the cluster, or of a node", (shell, words, stop) => words.Count <= 1 ? StatusAsync(shell, words, stop) : null)
        {
            Details = "Takes the number of a node, or an address.\n  status\n  status 2\n  status localhost:2379",
        },
        new(["kill"], "kill <n>", "kills a node without a shutdown", (shell, words, _) => OnNode(shell, words, Kill)) { Details = "Acknowledged writes are on its disk.\n  kill 1" },
        new(["stop"], "stop <n>", "stops a node after it transferred leadership", (shell, words, _) => OnNode(shell, words, StopAsync)) { Details = "  stop 1" },
        new(["start"], "start <n>", "starts a stopped node", (shell, words, _) => OnNode(shell, words, Start)) { Details = "After kill or stop.\n  start 1" },
        new(["cut"], "cut <n>", "cuts a node off from its peers", (shell, words, _) => OnNode(shell, words, Cut)) { Details = "Clients can still reach it. A leader that is cut off steps down, and the others\nelect a new one.\n  cut 1" },
        new(["slow"], "slow <n> [<ms>]", "delays a node's links to its peers", (shell, words, _) => words switch
        {
            [var number] => OnNode(shell, [number], (asked, node) => Slow(asked, node, "100")),
            [var number, var millis] => OnNode(shell, [number], (asked, node) => Slow(asked, node, millis)),
            _ => null,
        })
        {
            Details = "By 100 ms each way, or as given. A slow leader hands over within ten seconds.\n  slow 1\n  slow 1 30",
        },
        new(["heal"], "heal <n>", "undoes cut and slow", (shell, words, _) => OnNode(shell, words, Heal)) { Details = "  heal 1" },
        new(["add"], "add", "starts a new node that joins the cluster", (shell, words, stop) => words.Count switch
        {
            0 => Add(shell),
            2 => MemberVerbs.AddAsync(shell, words[0], words[1], stop),
            _ => null,
        })
        {
            Details = "Chooses its number and ports automatically. With an id and an address it adds\na member whose node you start yourself.\n"
                + "If users are enabled, root must also run 'member add' for the node.\n"
                + "A watch that is already running does not use the new node.\n  add\n  add far far-away:2380",
        },
        new(["remove"], "remove <n>", "removes a node from the cluster permanently", (shell, words, stop) => OnNode(shell, words, (asked, node) => RemoveAsync(asked, node, stop))) { Details = "Its process ends. Its number is not reused.\n  remove 4" },
    ];

    private async Task<ExitCode> NodesAsync(ShellContext shell, CancellationToken stop)
    {
        foreach (var state in await cluster.StatesAsync(stop))
            shell.WriteLine(state.ToString());
        return ExitCode.Ok;
    }

    private Task<ExitCode> StatusAsync(ShellContext shell, IReadOnlyList<string> words, CancellationToken stop) =>
        ClusterVerbs.StatusAsync(shell, words.Count == 1 && cluster.Find(words[0]) is { } node ? [node.Address] : words, stop);

    private Task<ExitCode>? OnNode(ShellContext shell, IReadOnlyList<string> words, Func<ShellContext, DevNode, Task<ExitCode>> act)
    {
        if (words.Count != 1)
            return null;
        return cluster.Find(words[0]) is { } node
            ? act(shell, node)
            : Task.FromResult(shell.Fail(ExitCode.NotFound, $"there is no node {words[0]} here; there are {string.Join(", ", cluster.Nodes.Select(each => each.Number))}"));
    }

    private static Task<ExitCode> Kill(ShellContext shell, DevNode node) =>
        Print(shell, node.Kill() ? $"Node {node.Number} was killed. Restart it with: start {node.Number}" : $"Node {node.Number} was not running.");

    private static async Task<ExitCode> StopAsync(ShellContext shell, DevNode node) =>
        await Print(shell, await DevCluster.StopAsync(node) ? $"Node {node.Number} has stopped." : $"Node {node.Number} was not running.");

    private static Task<ExitCode> Start(ShellContext shell, DevNode node) =>
        Print(shell, node.Start() ? $"Node {node.Number} is starting." : $"Node {node.Number} is already running.");

    private Task<ExitCode> Cut(ShellContext shell, DevNode node)
    {
        cluster.Cut(node);
        return Print(shell, $"Node {node.Number} is cut off from its peers. Clients can still reach it at {node.Address}.");
    }

    private Task<ExitCode> Slow(ShellContext shell, DevNode node, string delay)
    {
        if (!int.TryParse(delay, CultureInfo.InvariantCulture, out var millis) || millis is < 1 or > 10_000)
            return Task.FromResult(shell.Fail(ExitCode.Error, $"the delay must be 1 to 10000 milliseconds, not {delay}"));
        cluster.Slow(node, millis);
        return Print(shell, $"The links of node {node.Number} add {millis} ms each way. Undo it with: heal {node.Number}");
    }

    private Task<ExitCode> Heal(ShellContext shell, DevNode node)
    {
        cluster.Heal(node);
        return Print(shell, $"Node {node.Number} is connected.");
    }

    private Task<ExitCode> Add(ShellContext shell)
    {
        try
        {
            var node = cluster.Add();
            shell.Client = cluster.Client;
            return Print(shell, $"Node {node.Number} is starting at {node.Address}. It joins as a learner and becomes a voter once it has caught up.");
        }
        catch (IOException refused)
        {
            return Task.FromResult(shell.Fail(ExitCode.Error, refused.Message));
        }
    }

    private async Task<ExitCode> RemoveAsync(ShellContext shell, DevNode node, CancellationToken stop)
    {
        await cluster.RemoveAsync(node, stop);
        shell.Client = cluster.Client;
        return await Print(shell, $"Node {node.Number} was removed from the cluster.");
    }

    private static Task<ExitCode> Print(ShellContext shell, string text)
    {
        shell.WriteLine(text);
        return Task.FromResult(ExitCode.Ok);
    }
}
