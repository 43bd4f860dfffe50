using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Requests;
using Lutra.Raft;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A node's reads, when their read indexes arrive in any order. Ordered connections make that rare in the simulator.</summary>
public sealed class ReadOrderTests
{
    [Fact]
    public void A_read_sees_all_that_was_committed_when_it_began()
    {
        var random = new Random(Seeded.Seed());
        var cluster = Started(seed: 1, nodes: 3);
        cluster.MustPut(cluster.Leader!, "name", "otter");
        Assert.True(cluster.Converge(Long));
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        var (raft, numbers) = (follower.Loop!.Replica!.Raft, new RequestNumbers(ulong.MaxValue - 100));
        var reads = new Reads(raft, new NodeClock(cluster.Scheduler.Time), follower.Options, numbers);
        var (committed, applied) = (raft.Commit.Value, raft.Commit.Value);
        var lastNumber = numbers.Next();
        List<ReadAnswer> answers = [];
        var served = 0;

        for (var step = 0; step < 5000; step++)
        {
            switch (random.Next(7))
            {
                case 0:
                    committed++;
                    break;
                case 1 when applied < committed:
                    reads.Applied(new LogIndex(++applied));
                    break;
                case 2:
                    Submit(needed: committed);
                    break;
                case 3:
                    reads.Tick(nowMillis: 0);
                    break;
                case > 3 when answers.Count > 0:
                    var answer = answers[random.Next(answers.Count)];
                    answers.Remove(answer);
                    reads.Answer(answer);
                    break;
            }

            // The numbers that were drawn in this step are those of new requests. An index may be that of an entry that is only offered.
            var next = numbers.Next();
            while (unchecked(++lastNumber) != next)
                answers.Add(new ReadAnswer(lastNumber, new LogIndex(committed + (ulong)random.Next(2))));
        }

        Assert.InRange(served, 300, 5000);

        void Submit(ulong needed)
        {
            reads.Submit(new Read(() =>
            {
                Assert.True(applied >= needed, $"A read that began at {needed} was served at {applied}.");
                served++;
            }));
            reads.Flush();
        }
    }

    private sealed class Read : ClientRead
    {
        private readonly Action ready;

        public Read(Action ready) => (this.ready, DeadlineMillis) = (ready, long.MaxValue);

        public override void Ready() => ready();

        public override void Failed(LutraError error, string message) => Assert.Fail(message);
    }
}
