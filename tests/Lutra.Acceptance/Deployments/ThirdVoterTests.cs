using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Deployments;

public sealed class ThirdVoterTests
{
    [Fact]
    public async Task With_the_manuals_third_voter_one_embedded_replica_goes_on_without_the_other()
    {
        using var folder = new ProcessFolder();
        var secret = await LutraProcess.LineAsync("cert", "secret");
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "peer.secret"), secret);
        string[] peers = [.. Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}")];
        var words = Manual.Commands("operating/two-sites.md", "--auto-membership")
            .Replace("app1:7101", peers[0]).Replace("app2:7101", peers[1]).Replace("db3:7101", peers[2]).Replace("0.0.0.0:7101", peers[2])
            .Split([' ', '\\', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var client = $"localhost:{LoopbackPorts.Next()}";
        folder.Add(LutraProcess.Under(["env", "-C", folder.Path], [.. words[1..], $"--addr={client}"]));

        await using var first = await StartAsync(1);
        await using var second = await StartAsync(2);
        await Task.WhenAll(first.WaitUntilReadyAsync(), second.WaitUntilReadyAsync()).WaitAsync(TimeSpan.FromMinutes(3));
        await first.PutAsync("name", "otter");
        Assert.DoesNotContain("setting_differs", await LutraProcess.LineAsync("doctor", "-o", "json", "-s", client, "--timeout=60"));

        await first.StopAsync();
        await Poll.UntilAsync(async () => (await second.StatusAsync()).Role == NodeRole.Leader);
        await second.PutAsync("after", "the first has stopped");
        Assert.Equal("otter", (await second.GetAsync("name"))?.Text());

        Task<LutraNode> StartAsync(int number) => LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = $"{number}",
            Directory = folder.Path,
            Address = peers[number - 1],
            Peers = [.. peers.Select((peer, at) => $"{at + 1}={peer}")],
            ListenForPeers = true,
            PeerSecret = secret,
            AutoMembership = true,
            HistoryRetention = TimeSpan.FromDays(30),
            HistoryRetentionBytes = 2L << 30,
            RequestTimeoutMillis = 120_000,
        });
    }
}
