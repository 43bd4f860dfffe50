using Lutra.Keyspace.Commands;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Calls at a follower, in virtual time (docs/design/decisions/one-round-trip.md).</summary>
public sealed class RoundTripTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_follower_of_three_voters_writes_and_reads_in_one_round_trip(int voters, int expected)
    {
        var cluster = Started(seed: 1, voters);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        var roundTrip = TimeSpan.FromMilliseconds(40);
        cluster.MustPut(follower, "name", "otter");
        foreach (var (from, to) in cluster.Nodes.SelectMany(from => cluster.Nodes, (from, to) => (from.Host, to.Host)))
            cluster.Network.Slow(from, to, Long, roundTrip / 2, bytesPerMillisecond: 1_000_000);

        Assert.Equal(expected, RoundTrips(() => cluster.MustPut(follower, "name", "mink")));
        Assert.Equal("mink", cluster.Get(cluster.Leader!, "name"));
        Assert.Equal(expected, RoundTrips(() => Assert.Equal("mink", cluster.Get(follower, "name"))));

        double RoundTrips(Action call)
        {
            var started = cluster.Scheduler.Now;
            call();
            return Math.Round((cluster.Scheduler.Now - started) / roundTrip);
        }
    }

    [Fact]
    public void R08_reads_do_not_wait_for_ever_for_an_offer_that_no_follower_can_store()
    {
        var cluster = Started(seed: 2, nodes: 3);
        var leader = cluster.Leader!;
        cluster.MustPut(leader, "name", "otter");
        Assert.True(cluster.Converge(Long));
        foreach (var node in cluster.Nodes.Where(node => node != leader))
            node.Disk.Faults.StallSyncs = true;

        var raft = leader.Loop!.Replica!.Raft;
        leader.Requests.Write(new WriteCommand(new PutOperation(Bytes("name"), Bytes("mink"))), null, _ => { });
        Assert.True(cluster.Scheduler.RunUntil(() => raft.Durable > raft.Commit, Long));
        Assert.All(cluster.Nodes, node => Assert.Equal("otter", cluster.Get(node, "name")));
    }

    [Fact]
    public void R08_a_read_times_out_if_its_index_never_arrives()
    {
        var cluster = Started(seed: 3, nodes: 3);
        var (leader, follower) = (cluster.Leader!, cluster.Nodes.First(node => node != cluster.Leader));
        Assert.True(cluster.Converge(Long));
        follower.Disk.Faults.StallSyncs = true;
        cluster.Nodes.Single(node => node != leader && node != follower).Pause();

        var raft = leader.Loop!.Replica!.Raft;
        leader.Requests.Write(new WriteCommand(new PutOperation(Bytes("name"), Bytes("mink"))), null, _ => { });
        Assert.True(cluster.Scheduler.RunUntil(() => raft.Durable > raft.Commit, Long));
        Assert.Equal(LutraError.Unavailable, cluster.Read(follower, "name")?.Error);
    }
}
