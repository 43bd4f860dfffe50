using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;

namespace Lutra.Storage.Tests.Log;

/// <summary>A log opens in spite of damage only if the tables contain what was damaged.</summary>
public sealed class ContainedDamageTests
{
    // 23 records fit into a segment.
    private const int RecordBytes = 152, PerSegment = 23, Count = 30;

    [Theory]
    [InlineData(10, 1)]
    [InlineData(23, 1)]
    [InlineData(26, 5)]
    [InlineData(Count, 5)]
    public void Damage_is_skipped_up_to_the_position_of_the_tables_and_refused_after_it(int contained, int batchEntries)
    {
        for (var entry = 1; entry <= Count; entry++)
        {
            foreach (var isInHeader in (bool[])[false, true])
            {
                var fixture = Filled(contained, batchEntries);
                var offset = SegmentHeader.SizeBytes + ((entry - 1) % PerSegment * RecordBytes) + (isInHeader ? 25 : 100);
                fixture.Disk.Corrupt(SegmentName.PathOf(entry > PerSegment ? 2UL : 1), offset, 1);

                // Without its header, nothing proves which entry was the last one.
                if (entry > contained || (entry == Count && isInHeader))
                    Assert.Throws<DamagedFileException>(fixture.Restart);
                else
                    AssertGoesOn(fixture, contained);
            }
        }
    }

    [Fact]
    public void Unreadable_sectors_cost_neither_later_entries_nor_the_vote()
    {
        var fixture = Filled(contained: 20, batchEntries: 1);
        var vote = new HardState(new Term(1), new NodeId(2));
        fixture.Log.Append(vote, []);
        fixture.Run();
        fixture.Disk.MarkBad(SegmentName.PathOf(1), 1000);
        fixture.Disk.MarkBad("log/hard-state", 0);
        fixture.Disk.MarkBad("log/hard-state", 8192);

        AssertGoesOn(fixture, contained: 20);
        Assert.Equal(vote, fixture.Log.HardState);
    }

    [Fact]
    public void An_entry_of_another_term_is_not_taken_for_the_successor_of_an_unreadable_one()
    {
        var fixture = Filled(contained: 10, batchEntries: 1);
        fixture.Contained = new LogPosition(new LogIndex(10), new Term(2));
        fixture.Disk.Corrupt(SegmentName.PathOf(1), SegmentHeader.SizeBytes + (9 * RecordBytes) + 25, 1);

        Assert.Throws<DamagedFileException>(fixture.Restart);
    }

    private static void AssertGoesOn(LogFixture fixture, int contained)
    {
        Assert.NotNull(fixture.Restart().Damage);
        fixture.AppendAndRun(1, Count + 1, 2);
        foreach (var log in fixture.NowAndAfterRestarts())
            Assert.Equal(LogFixture.Positions(1, contained + 1, Count + 2 - contained), LogFixture.Contents(log));

        fixture.Cut(1, Count + 2);
        fixture.Log.CutAll(fixture.Log.Last);
        fixture.Run();
        Assert.DoesNotContain(SegmentName.PathOf(1), fixture.Disk.Paths);
        Assert.Null(fixture.Restart().Damage);
    }

    private static LogFixture Filled(int contained, int batchEntries)
    {
        var fixture = new LogFixture();
        fixture.Open();
        for (var first = 1; first <= Count; first += batchEntries)
            fixture.AppendAndRun(1, (ulong)first, batchEntries);
        fixture.Contained = new LogPosition(new LogIndex((ulong)contained), new Term(1));
        return fixture;
    }
}
