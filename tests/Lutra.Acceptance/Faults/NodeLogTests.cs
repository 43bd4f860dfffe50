namespace Lutra.Acceptance.Faults;

/// <summary>What the other nodes say about one that hangs: in their logs and in their reports.</summary>
public sealed class NodeLogTests
{
    [Fact]
    public async Task A_node_that_hangs_is_named_once_and_so_is_its_return()
    {
        await using var cluster = await RealCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var other = (leader + 1) % 3;
        var witness = cluster.Process((leader + 2) % 3);
        cluster.Process(leader).Pause();
        var (hangs, returns) = ($"Node {leader + 1} is unreachable.", $"Node {leader + 1} is reachable again.");
        await witness.UntilOutputAsync(hangs);
        await witness.UntilOutputAsync($"Node {leader + 1} is no longer the leader");

        // The client asks the hung node first, and then the others.
        var endpoints = $"{cluster.Address(leader)},{cluster.Address(other)}";
        foreach (var command in new[] { "top", "status", "doctor" })
            Assert.Contains(hangs, (await LutraProcess.RunAsync(command, "--endpoints", endpoints)).Output, StringComparison.Ordinal);

        cluster.Process(leader).Continue();
        await witness.UntilOutputAsync(returns);
        Assert.Equal(2, witness.Output.Split(hangs).Length);
    }
}
