using Lutra.Raft;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

public sealed class ThreeNodesTests
{
    [Fact]
    public void Writes_and_linearizable_reads_are_served_by_every_node()
    {
        var cluster = Started(seed: 1, nodes: 3);
        foreach (var writer in cluster.Nodes)
        {
            cluster.MustPut(writer, "name", $"by {writer.Label}");
            foreach (var reader in cluster.Nodes)
                Assert.Equal($"by {writer.Label}", cluster.Get(reader, "name"));
        }
    }

    [Fact]
    public void After_the_leaders_process_died_another_leads_without_waiting_for_the_timeout()
    {
        foreach (var seed in Search.Rounds(10, first: 1))
        {
            var cluster = Started((ulong)seed, nodes: 3);
            cluster.MustPut(cluster.Nodes[0], "name", "otter");
            var dead = cluster.Leader!;
            dead.Kill();
            var before = cluster.Scheduler.Now;
            Assert.True(cluster.ElectLeader(Long));
            Assert.NotSame(dead, cluster.Leader);
            Assert.True(cluster.Scheduler.Now - before < TimeSpan.FromMilliseconds(900), $"seed {seed}: {cluster.Scheduler.Now - before}");
            Assert.Equal("otter", cluster.Get(cluster.Leader!, "name"));
        }
    }

    [Fact]
    public void A_connection_that_breaks_and_can_be_dialled_again_changes_nothing()
    {
        var cluster = Started(seed: 7, nodes: 3);
        var leader = cluster.Leader!;
        var term = leader.Loop!.Replica!.Raft.Term;
        var other = cluster.Nodes.First(node => node != leader);
        for (var round = 0; round < 10; round++)
        {
            other.BreakConnections();
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(300));
        }

        Assert.Same(leader, cluster.Leader);
        Assert.Equal(term, leader.Loop!.Replica!.Raft.Term);
    }

    [Fact]
    public void A_majority_goes_on_and_the_third_catches_up_from_the_log()
    {
        var cluster = Started(seed: 2, nodes: 3);
        var away = cluster.Nodes.First(node => node != cluster.Leader);
        away.Kill();
        for (var number = 0; number < 100; number++)
            cluster.MustPut(cluster.Leader!, $"key {number}", $"{number}");
        away.Start();
        Assert.True(cluster.Converge(Long));
        Assert.Equal("99", cluster.Get(away, "key 99"));
    }

    [Fact]
    public void One_who_was_away_for_longer_than_the_log_reaches_gets_the_tables()
    {
        var cluster = Started(seed: 3, nodes: 3);
        var away = cluster.Nodes.First(node => node != cluster.Leader);
        away.PowerCut();
        for (var number = 0; number < 4000; number++)
            cluster.MustPut(cluster.Leader!, $"key {number}", new string('x', 300));
        Assert.True(cluster.Leader!.Loop!.Replica!.Log.Start.Index > LogIndex.Zero, "The log was not cut.");
        away.Start();
        Assert.True(cluster.Converge(TimeSpan.FromSeconds(60)), string.Join("\n", away.LogLines.Concat(cluster.Leader!.LogLines)) + "\n" + cluster.Leader.Loop!.Replica!.Raft.Status + string.Join(",", cluster.Leader.Loop!.Replica!.Raft.Status.Followers));
        Assert.Contains(away.LogLines, line => line.Text.Contains("Installed a snapshot", StringComparison.Ordinal));
        Assert.Equal(new string('x', 300), cluster.Get(away, "key 0"));
        Assert.Equal(new string('x', 300), cluster.Get(away, "key 3999"));
        away.PowerCut();
        away.Start();
        Assert.True(cluster.Converge(Long), away.Failure?.ToString());
        Assert.Equal(new string('x', 300), cluster.Get(away, "key 2000"));
    }

    [Fact]
    public void Without_a_majority_nothing_is_done_and_nothing_is_said_to_be()
    {
        var cluster = Started(seed: 4, nodes: 3);
        var alone = cluster.Nodes[0];
        foreach (var other in cluster.Nodes.Where(node => node != alone))
            other.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(LutraError.Unavailable, cluster.Put(alone, "name", "otter")!.Error);
        Assert.Equal(LutraError.Unavailable, cluster.Read(alone, "name")!.Error);
    }

    [Fact]
    public void C04_a_leader_that_steps_down_answers_all_who_wait_at_once()
    {
        var cluster = Started(seed: 5, nodes: 3);
        var leader = cluster.Leader!;
        cluster.Network.Isolate(leader.Host);
        var endings = new List<Response>();
        for (var number = 0; number < 1000; number++)
            leader.Requests.Write(new Keyspace.Commands.WriteCommand(new PutOperation(Bytes($"key {number}"), Bytes("x"))), null, endings.Add);
        cluster.Scheduler.RunUntil(() => endings.Count > 0, Long);
        var first = cluster.Scheduler.Now;
        Assert.True(cluster.Scheduler.RunUntil(() => endings.Count == 1000, TimeSpan.FromMilliseconds(100)), $"{endings.Count} by {first}");
        Assert.All(endings, response => Assert.Equal(LutraError.OutcomeUnknown, response.Error));
    }

    [Fact]
    public void C03_a_forwarded_write_whose_leader_was_replaced_is_sent_again_and_applied_once()
    {
        var cluster = Started(seed: 6, nodes: 3);
        var leader = cluster.Leader!;
        var follower = cluster.Nodes.First(node => node != leader);
        // The leader receives the write but cannot send it, so the entry is on no other disk.
        cluster.Network.Cut(leader.Host, follower.Host);
        foreach (var other in cluster.Nodes.Where(node => node != leader && node != follower))
            cluster.Network.CutBoth(leader.Host, other.Host);
        var before = follower.Loop!.Replica!.Keyspace.Revision.Value;
        Response? ended = null;
        follower.Requests.Write(new Keyspace.Commands.WriteCommand(new PutOperation(Bytes("name"), Bytes("otter"))), null, response => ended = response);
        Assert.True(cluster.Scheduler.RunUntil(() => ended is not null, Long));
        Assert.Null(ended!.Error);
        cluster.Network.HealAll();
        Assert.True(cluster.Converge(Long));
        Assert.Equal("otter", cluster.Get(follower, "name"));
        Assert.Equal(before + 1, follower.Loop.Replica.Keyspace.Revision.Value);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_leadership_transfer_fails_no_write_and_repeats_none(int nodes)
    {
        var cluster = Started(seed: 8, nodes);
        var replica = cluster.Leader!.Loop!.Replica!;
        var before = replica.Keyspace.Revision.Value;
        var responses = new List<Response>();
        for (var round = 0; round < 100; round++)
        {
            foreach (var node in cluster.Nodes)
                node.Requests.Write(new Keyspace.Commands.WriteCommand(new PutOperation(Bytes("name"), Bytes("otter"))), null, responses.Add);
            if (round == 20)
                Assert.True(replica.Raft.TransferLeadership(null));
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(1));
        }

        Assert.True(cluster.Scheduler.RunUntil(() => responses.Count == 100 * nodes, Long));
        Assert.All(responses, response => Assert.Null(response.Error));
        Assert.True(cluster.Converge(Long));
        Assert.NotSame(replica, cluster.Leader!.Loop!.Replica);
        Assert.Equal(before + responses.Count, replica.Keyspace.Revision.Value);
    }
}
