using Lutra.Node.Api.Host;
using Lutra.Simulation.Runs;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Transfer;

/// <summary>Snapshots over links on which chunks and offers take longer than every timeout of a transfer.</summary>
public sealed class SlowLinkTests
{
    private const int StoreBytes = 1_000_000;

    [Theory]
    [InlineData(20, 5)] // A chunk takes six seconds.
    [InlineData(100, 2500)] // The log is truncated while an offer travels.
    public void A_follower_catches_up_with_each_byte_sent_about_once(int linkBytesPerMillisecond, int delayMillis)
    {
        var cluster = Started(
            seed: 1, nodes: 3, options => options with { SegmentSizeBytes = 16 * 1024, MemtableBytes = 16 * 1024, AvoidSlowNodes = false });
        Assert.True(cluster.Converge(Long));
        var leader = cluster.Leader!;
        var follower = cluster.Nodes.First(node => node != leader);
        follower.Kill();
        using var writes = new SteadyWrites(cluster.Scheduler, leader);
        Assert.True(cluster.Scheduler.RunUntil(() => writes.SentBytes >= StoreBytes, Long));
        writes.BytesPerMillisecond = linkBytesPerMillisecond / 3.0;
        cluster.Network.Slow(leader.Host, follower.Host, TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(delayMillis), linkBytesPerMillisecond);
        follower.Start();

        // With a delay, the follower stays that far behind.
        var behindMax = 1 + (ulong)(2 * delayMillis * writes.BytesPerMillisecond / SteadyWrites.ValueBytes);
        Assert.True(cluster.Scheduler.RunUntil(
            () => follower.Loop?.Replica?.Keyspace.Applied.Index.Value + behindMax >= leader.Loop!.Replica!.Raft.Commit.Value, TimeSpan.FromMinutes(3)));
        var peer = NodeReporter.Consensus(leader.Loop!, leader.Options)!.Peers.Single(peer => peer.Label == follower.Label);
        Assert.InRange((double)peer.BytesSent / writes.SentBytes, 0.9, 1.2);
    }
}
