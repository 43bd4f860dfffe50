using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Doctor;

/// <summary>A machine is cloned after its node has run once, so the copies have the same cluster id and node id.</summary>
public sealed class ClonedMachineTests
{
    [Fact]
    public async Task Copies_that_list_each_other_report_it_and_keep_running_until_one_joins_the_other()
    {
        await using var cluster = new DoctorCluster(2);
        await CloneAsync(cluster, listsPeers: true);
        foreach (var (node, other) in new[] { (1, 2), (2, 1) })
        {
            var finding = await cluster.FindsAsync($"The node at {cluster.Address(other)} runs on a copy", at: node);
            Assert.Equal("problem", finding.Level);
            await cluster.Client(node).PutAsync("owner", $"{node}");
        }

        cluster[2].Kill();
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        cluster.Start(2, "--id=2", "--join");
        await Poll.UntilAsync(async () => (await cluster.FindingsAsync()).All(finding => finding.Level == "note")
            && (await cluster.Client(1).MembersAsync()).Members is [_, { IsLearner: false }]);
        Assert.Equal("1"u8.ToArray(), (await cluster.Client(2).GetAsync("owner"))?.Value.ToArray());
    }

    [Fact]
    public async Task Copies_that_know_nothing_of_each_other_are_found_by_the_commands_that_are_given_both()
    {
        await using var cluster = new DoctorCluster(2);
        await CloneAsync(cluster, listsPeers: false);
        string[] both = [$"--endpoints={cluster.Address(1)},{cluster.Address(2)}", "--timeout=60"];
        var expected = $"The nodes at {cluster.Address(1)}, {cluster.Address(2)} run on copies of one data directory.";

        // On a busy machine doctor may not wait for the second node.
        await Poll.UntilAsync(async () =>
            await LutraProcess.RunAsync(["doctor", .. both]) is (1, var said) && said.Contains(expected, StringComparison.Ordinal));
        Assert.Contains(expected, await LutraProcess.LineAsync(["status", .. both]), StringComparison.Ordinal);
    }

    private static async Task CloneAsync(DoctorCluster cluster, bool listsPeers)
    {
        cluster.CommandOf = node => ["serve", $"--addr={cluster.Address(node)}", $"--dir={cluster.DirectoryOf(node)}"];
        cluster.Start(1);
        await cluster.Client(1).PutAsync("in", "the image");
        cluster[1].Kill();
        FolderCopy.Make(cluster.DirectoryOf(1), cluster.DirectoryOf(2));

        if (listsPeers)
            cluster.AddOptions(_ => [$"--peers={cluster.Address(1)},{cluster.Address(2)}"]);
        foreach (var node in cluster.Nodes)
        {
            cluster.Start(node);
            await cluster.Client(node).GetAsync("in");
        }
    }
}
