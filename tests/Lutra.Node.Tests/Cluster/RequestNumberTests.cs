using System.Globalization;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Recording;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Requests of a process to its leader, and those of an earlier process on the same machine.</summary>
public sealed class RequestNumberTests
{
    [Fact]
    public void R02_an_answer_that_the_process_before_was_owed_answers_no_read_of_this_one()
    {
        // Found by seed 22021393: the leader answers over the current connection, and the number tells which request is meant.
        var cluster = Started(22021393, 3);
        var recording = new RunRecording();
        recording.Follow(cluster);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        cluster.MustPut(follower, "a", "1");

        var before = NumbersOfReads();
        follower.Kill();
        follower.Start();
        Assert.True(cluster.Converge(Long));
        var after = NumbersOfReads()[before.Count..];

        Assert.NotEmpty(before);
        Assert.NotEmpty(after);
        Assert.Empty(before.Intersect(after));

        List<ulong> NumbersOfReads()
        {
            for (var read = 0; read < 5; read++)
                Assert.Equal("1", cluster.Get(follower, "a"));
            return
            [
                .. recording.Messages.Where(message => message.From == follower.Host && message.Text.StartsWith("ReadIndexRequest", StringComparison.Ordinal))
                    .Select(message => ulong.Parse(message.Text[(message.Text.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture)),
            ];
        }
    }
    [Fact]
    public void C07_a_change_of_members_is_not_called_done_by_what_the_process_before_was_answered()
    {
        var cluster = Started(1, 3);
        var (leader, follower) = (cluster.Leader!, cluster.Nodes.First(node => node != cluster.Leader));
        var raft = leader.Loop!.Replica!.Raft;
        cluster.Network.Isolate(leader.Host);
        MemberChangeOutcome? answer = null;
        follower.Requests.ChangeMembers(new PromoteMember("3"), ended => answer = ended);
        cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(20));

        // The numbers that a process would use if it did not start at a random one.
        var done = new MemberChangeOutcome(null, null, default, false, raft.Leader, raft.ConfigurationIndex, raft.Configuration);
        for (var number = 0ul; number < 100; number++)
            follower.Loop!.Replica!.Receive(raft.Id, new MemberChangeOutcomeFrame(number, done));
        cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(20));
        Assert.Null(answer);
    }
}
