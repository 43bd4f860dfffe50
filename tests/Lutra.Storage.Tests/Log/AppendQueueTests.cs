using Lutra.Raft;
using Lutra.Storage.Log.Writing;

namespace Lutra.Storage.Tests.Log;

/// <summary>The simulator runs a step of the writer in one piece. On real threads, the loop can add work between any two calls.</summary>
public sealed class AppendQueueTests
{
    [Fact]
    public void After_a_reset_the_writer_gets_exactly_the_entries_that_followed_it()
    {
        var random = new Random(Seeded.Seed());
        var queue = new AppendQueue();

        // The term of an entry is the number of resets before it.
        var (resets, takenResets) = (0, 0);
        var (added, written) = (0ul, 0ul);
        for (var step = 0; step < 10_000; step++)
        {
            switch (random.Next(10))
            {
                case 0:
                    queue.AddReset(LogPosition.Zero, ++resets, []);
                    added = 0;
                    break;
                case 1 or 2 when queue.TakeReset() is { } reset:
                    (takenResets, written) = (reset.Epoch, 0);
                    break;
                case 3 or 4 or 5:
                    queue.Add(null, [new Entry(new LogIndex(++added), new Term((ulong)resets), default, default)], recordBytes: 1);
                    break;
                default:
                    WriteOne();
                    break;
            }
        }

        void WriteOne()
        {
            if (!queue.TryPeek(out var entry))
            {
                Assert.True(takenResets < resets || written == added, "An entry was lost.");
                return;
            }

            Assert.Equal(new LogPosition(new LogIndex(++written), new Term((ulong)takenResets)), entry.Position);
            queue.RemovePeeked(recordBytes: 1);
        }
    }
}
