using Lutra.Node.Api.Host;
using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Transfer;

/// <summary>A follower on a slow link falls 500 KB behind in a burst of writes and catches up from the log, while slower writes continue.</summary>
public sealed class LogCatchUpTests : IDisposable
{
    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 3, options => options with
    {
        SegmentSizeBytes = 32 * 1024,
        MemtableBytes = 32 * 1024,
        Tuning = new() { Raft = new() { AppendBytesMax = 4096, InflightBytesMax = 8192 } },
    });

    private readonly SimulatedNode leader;
    private readonly SimulatedNode follower;
    private readonly SteadyWrites writes;

    public LogCatchUpTests()
    {
        Assert.True(cluster.Converge(Long));
        leader = cluster.Leader!;
        follower = cluster.Nodes.First(node => node != leader);
        cluster.Network.Slow(leader.Host, follower.Host, TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(5), bytesPerMillisecond: 20);
        writes = new SteadyWrites(cluster.Scheduler, leader);
        Assert.True(cluster.Scheduler.RunUntil(() => writes.SentBytes >= 500_000, Long));
        writes.BytesPerMillisecond = 5;
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
    }

    private PeerReport Peer => NodeReporter.Consensus(leader.Loop!, leader.Options)!.Peers.Single(peer => peer.Label == follower.Label);

    public void Dispose() => writes.Dispose();

    [Fact]
    public void It_resumes_from_the_log_after_an_outage_and_its_lag_is_reported()
    {
        cluster.Network.Isolate(follower.Host);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(25));
        cluster.Network.HealAll();
        Assert.InRange(Peer.BehindFor.TotalSeconds, 24, 31);

        Assert.True(cluster.Scheduler.RunUntil(() => Peer is { Transfer: not null } or { LagEntries: 0 }, TimeSpan.FromMinutes(3)));
        Assert.Null(Peer.Transfer);
        Assert.InRange((double)Peer.BytesSent / writes.SentBytes, 0.95, 1.15);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        Assert.InRange(Peer.BehindFor.TotalSeconds, 0, 1);
    }

    [Fact]
    public void The_log_is_released_when_it_stays_away_for_two_minutes()
    {
        var (log, needed) = (leader.Loop!.Replica!.Log, follower.Loop!.Replica!.Raft.Last.Index);
        follower.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(110));
        Assert.True(log.Start.Index <= needed);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(20));
        Assert.True(log.Start.Index > needed);
    }
}
