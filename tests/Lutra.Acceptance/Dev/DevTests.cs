using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Dev;

/// <summary><c>lutra dev</c> with a pipe as its terminal: what its shell does to real nodes.</summary>
public sealed partial class DevTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(90);
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-acceptance-").FullName;
    private LutraProcess dev = null!;

    public void Dispose()
    {
        dev.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Browsers_reach_its_nodes_only_under_allowed_names()
    {
        dev = LutraProcess.Start("dev", "--dir", folder, "--nodes", "1", "--allowed-hosts", "dev.example");
        await InsistAsync("put name otter", "OK");
        var url = $"http://localhost:{File.ReadLines(Path.Combine(folder, "nodes")).Last().Split(' ')[1]}/key/name";
        using var http = new HttpClient { DefaultRequestHeaders = { { "Sec-Fetch-Site", "none" }, { "Host", "dev.example" } } };
        Assert.Contains("otter", await http.GetStringAsync(url), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Host = "site.example";
        Assert.Equal(System.Net.HttpStatusCode.Forbidden, (await http.GetAsync(url)).StatusCode);
    }

    [Fact]
    public async Task Commands_from_a_pipe_wait_for_the_first_leader()
    {
        dev = LutraProcess.Start("dev", "--dir", folder);
        await SayAsync("kill 1\nkill 2\nexit");
        await dev.ExitedAsync(Soon);
        Assert.InRange(LeaderIn(Lines()), 1, 3);
    }

    [Fact]
    public async Task Output_that_arrives_while_a_node_is_killed_is_logged_and_the_prompt_continues()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It needs /proc.");
        Tools.Require("pgrep");
        dev = LutraProcess.Start("dev", "--dir", folder, "--nodes", "1");
        await InsistAsync("put name otter", "OK");
        var children = Tool.Run("pgrep", "-P", $"{dev.Id}").Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var node = $"/proc/{Assert.Single(children)}";

        // A second writer keeps the node's pipe open, so that a line arrives after the node has ended.
        await using (var output = new FileStream($"{node}/fd/1", FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            await SayAsync("kill 1");
            await dev.UntilAsync(() => !Directory.Exists(node));
            await output.WriteAsync("a late line\n"u8.ToArray());
        }

        await dev.UntilAsync(() => Lines().Contains("Node 1 was killed. Restart it with: start 1"));
        Assert.Contains("a late line", File.ReadLines(Path.Combine(folder, "node1.log")));
    }

    [Fact]
    public async Task A_reader_that_leaves_before_the_first_election_ends_the_wait_for_it()
    {
        Tools.Require("bash");
        dev = LutraProcess.Under(["bash", "-c", "echo exit | \"$@\" | head -1", "bash"], "dev", "--dir", folder, "--nodes", "1");

        // The wait for a leader would time out after a minute.
        await dev.ExitedAsync(TimeSpan.FromSeconds(55));
        Assert.StartsWith("Lutra ", dev.StandardOutput, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stopped_node_that_is_no_longer_a_member_can_be_removed()
    {
        dev = LutraProcess.Start("dev", "--dir", folder);
        await InsistAsync("put name otter", "OK");
        await SayAsync("kill 3");
        await InsistAsync("put name seal", "OK");
        await InsistAsync("cluster remove 3", "Node removed successfully");
        await InsistAsync("remove 3", "Node 3 was removed from the cluster.");
        Assert.EndsWith(" removed", File.ReadLines(Path.Combine(folder, "nodes")).Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_is_replaced_and_steps_down_when_it_is_healed_and_nodes_come_and_go()
    {
        dev = LutraProcess.Start("dev", "--dir", folder);
        await InsistAsync("put name otter", "OK");
        await dev.UntilAsync(() => LeaderIn(Lines()) > 0);
        var leader = LeaderIn(Lines());

        var cutAt = Lines().Length;
        await SayAsync($"cut {leader}");
        await dev.UntilAsync(() => LeaderIn(Lines()[cutAt..]) is > 0 and var other && other != leader);
        await InsistAsync("put name seal", "OK");

        var before = Lines().Length;
        await SayAsync($"heal {leader}");
        await dev.UntilAsync(() => Lines()[before..].Any(line => line.StartsWith($"node {leader} ", StringComparison.Ordinal)
            && line.Contains("Follower", StringComparison.Ordinal) && line.EndsWith("ok", StringComparison.Ordinal)));

        await SayAsync("add");
        await dev.UntilAsync(() => Lines().Any(line => line.StartsWith("node 4 ", StringComparison.Ordinal)
            && line.Contains("Follower", StringComparison.Ordinal)));
        await InsistAsync($"remove {leader}", $"Node {leader} was removed from the cluster.");

        // The status lines continue after a removal.
        await SayAsync("kill 4");
        await dev.UntilAsync(() => Lines().Any(line => line.StartsWith("node 4 ", StringComparison.Ordinal)
            && line.Contains("stopped", StringComparison.Ordinal)));
        await SayAsync("start 4");
        await InsistAsync("get name", "name = seal");
        await SayAsync("members\nexit");
        await dev.ExitedAsync(Soon);
        Assert.DoesNotContain(Lines(), line => line.StartsWith($"  Node {leader}:", StringComparison.Ordinal));
        Assert.Contains(Lines(), line => line.StartsWith("  Node 4:", StringComparison.Ordinal));
    }

    private string[] Lines() => dev.ArrivedLines;

    private static int LeaderIn(IEnumerable<string> lines) =>
        lines.Select(line => Leader().Match(line)).Where(found => found.Success).Select(found => int.Parse(found.Groups[1].ValueSpan)).LastOrDefault();

    private Task SayAsync(string lines) => dev.WriteAsync(lines + "\n");

    /// <summary>Repeats the command while it is refused. On a busy machine an election may take longer than a client waits.</summary>
    private async Task InsistAsync(string line, string answer)
    {
        var isDone = false;
        for (var tries = 0; !isDone; tries++)
        {
            Assert.True(tries < 20, dev.Output);
            var before = Lines().Length;
            await SayAsync(line);
            await dev.UntilAsync(() => Lines()[before..] is var said
                && ((isDone = said.Contains(answer)) || said.Any(Refusal().IsMatch)));
        }
    }

    [GeneratedRegex("^node ([0-9]+)  .*  Leader ")]
    private static partial Regex Leader();

    [GeneratedRegex("^(Error:|Failed to) ")]
    private static partial Regex Refusal();
}
