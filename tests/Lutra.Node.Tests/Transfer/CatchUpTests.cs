using Lutra.Node.Api.Host;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Transfer;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Transfer;

/// <summary>A follower returns over a slow link and needs a snapshot that takes 25 seconds, while writes continue.</summary>
public sealed class CatchUpTests : IDisposable
{
    private const int StoreBytes = 1_000_000;
    private const int LinkBytesPerMillisecond = 40;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 3, options => options with
    {
        SegmentSizeBytes = 32 * 1024,
        MemtableBytes = 32 * 1024,
        Tuning = new() { TransferChunkBytes = 2048, RetainedLogBytes = 0, Raft = new() { AppendBytesMax = 8192, InflightBytesMax = 32 * 1024 } },
    });

    private readonly SimulatedNode leader;
    private readonly SimulatedNode follower;
    private readonly SteadyWrites writes;

    public CatchUpTests()
    {
        Assert.True(cluster.Converge(Long));
        leader = cluster.Leader!;
        follower = cluster.Nodes.First(node => node != leader);
        follower.Kill();
        writes = new SteadyWrites(cluster.Scheduler, leader);
        Assert.True(cluster.Scheduler.RunUntil(() => writes.SentBytes >= StoreBytes, Long));
        writes.BytesPerMillisecond = LinkBytesPerMillisecond / 2;
        cluster.Network.Slow(leader.Host, follower.Host, TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(5), LinkBytesPerMillisecond);
        follower.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(15));
        Assert.InRange(Peer.Transfer!.ReceivedBytes, StoreBytes / 3, StoreBytes * 2 / 3);
    }

    private PeerReport Peer => NodeReporter.Consensus(leader.Loop!, leader.Options)!.Peers.Single(peer => peer.Label == follower.Label);

    public void Dispose() => writes.Dispose();

    [Theory]
    [CheckTier]
    [InlineData(0)]
    [InlineData(25)]
    public void It_catches_up_with_each_byte_sent_about_once_and_the_log_is_released(int outageSeconds)
    {
        if (outageSeconds > 0)
        {
            cluster.Network.Isolate(follower.Host);
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(outageSeconds));
            cluster.Network.HealAll();
        }

        Assert.True(cluster.Scheduler.RunUntil(HasCaughtUp, Patience));
        Assert.InRange((double)Peer.BytesSent / writes.SentBytes, 0.95, 1.15);
        writes.Dispose();
        Assert.True(cluster.Scheduler.RunUntil(() => LeftoverCheck.Of(leader) is null, TimeSpan.FromSeconds(2)), LeftoverCheck.Of(leader));
    }

    [Fact]
    public void It_catches_up_after_restarting_in_the_middle()
    {
        follower.Kill();
        follower.Start();
        Assert.True(cluster.Scheduler.RunUntil(HasCaughtUp, Patience));
    }

    [Fact]
    public void A_stuck_transfer_is_reported_and_the_log_grows_only_to_its_bound()
    {
        writes.Dispose();
        follower.Process!.Slow(stage => stage is TransferReceiver, Patience, Patience);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.InRange(Peer.Transfer!.StalledFor.TotalSeconds, 9, 11);

        // Deletions of a missing key fill the log and not the tables.
        var (replica, largestBytes) = (leader.Loop!.Replica!, 0L);
        for (var write = 0; write < 1000; write++)
        {
            leader.Requests.Write(new Keyspace.Commands.WriteCommand(new DeleteOperation(KeyRange.Single(new byte[7000]))), idempotencyKey: null, _ => { });
            cluster.MustPut(leader, "name", "otter");
            if (write % 20 == 0)
                replica.Tables.RequestFlush();
            largestBytes = Math.Max(largestBytes, replica.Log.Sizes.FileBytes);
        }

        Assert.InRange((double)largestBytes / replica.Tables.Sizes.TableBytes, 1.5, 2.5);
    }

    [Fact]
    public void A_transfer_that_starts_over_without_a_response_is_still_stuck()
    {
        writes.Dispose();
        follower.Process!.Slow(stage => stage is TransferReceiver, 2 * Patience, 2 * Patience);
        Assert.True(cluster.Scheduler.RunUntil(() => Peer.Transfer is { ReceivedBytes: 0, StalledFor.TotalSeconds: > 150 }, Patience));
    }

    private bool HasCaughtUp() => follower.Loop!.Replica!.Keyspace.Applied.Index >= leader.Loop!.Replica!.Raft.Commit;
}
