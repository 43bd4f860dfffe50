using Lutra.Storage.Files;
using static Lutra.Storage.Tests.Log.LogFixture;

namespace Lutra.Storage.Tests.Log;

/// <summary>Damage is told from a torn write even if a power cut has lost the note that batches 2 and 3 were synced.</summary>
public sealed class LogTailTests
{
    private readonly LogFixture node = new(options: Small with { SpareSegments = 2 });
    private readonly string[] segments;

    public LogTailTests()
    {
        node.Open();
        node.AppendAndRun(1, 1, 1);
        var confirmed = node.Disk.ReadAll("log/confirmed");
        node.AppendAndRun(1, 2, 1);
        node.AppendAndRun(1, 3, 1);
        node.Disk.Plant("log/confirmed", confirmed);
        segments = [.. node.Disk.Paths.Where(path => path.EndsWith(".log", StringComparison.Ordinal))];
    }

    [Fact]
    [Reaches("storage: whole batch fails its checksums")]
    public void A_flipped_bit_in_the_last_batch_is_damage()
    {
        node.Disk.Corrupt(segments[0], PayloadOffsetOf(3), 1);
        Assert.Contains("batch 3, which was written completely", Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    [Reaches("storage: later batch found")]
    public void An_incomplete_batch_before_a_later_one_is_damage()
    {
        node.Disk.Corrupt(segments[0], PayloadOffsetOf(2), 1);
        Assert.Contains("batch 2 is incomplete, but a record of batch 3 follows", Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_that_ends_within_its_last_record_is_damage()
    {
        node.Disk.Plant(segments[0], node.Disk.ReadAll(segments[0]).AsSpan(0, PayloadOffsetOf(3) + 48));
        Assert.Contains(segments[0], Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    [Reaches("storage: spare cleared")]
    public void Stray_bytes_in_spare_segments_are_cleared()
    {
        node.Disk.Corrupt(segments[1], 1000, 1);
        node.Disk.Corrupt(segments[2], 1000, 1);
        Assert.Equal(Positions(1, 1, 3), Contents(node.Restart()));
        Assert.All(segments[1..], spare => Assert.Equal(0, node.Disk.ReadAll(spare)[1000]));
    }

    private int PayloadOffsetOf(ulong index) => node.Disk.ReadAll(segments[0]).AsSpan().IndexOf(EntryAt(1, index).Payload.Span);

    private string Refusal() => Assert.Throws<DamagedFileException>(() => node.Restart()).Message;
}
