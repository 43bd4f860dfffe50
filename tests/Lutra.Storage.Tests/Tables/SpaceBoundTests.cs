using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class SpaceBoundTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_bound_is_never_too_low_and_leaves_out_most_of_the_overlapping_tables(bool withBlobs)
    {
        var random = new Random(1);
        var options = withBlobs ? TableFixture.WithBlobs : TableFixture.Small;
        using var fixture = new TableFixture(options: options with { MemtableBytes = 50_000 });
        fixture.Open();
        var liveBytes = new long[100];
        for (byte batch = 0; batch < 14; batch++)
        {
            for (byte prefix = 0; prefix < liveBytes.Length; prefix++)
            {
                var value = new byte[random.Next(200)];
                fixture.Put([1, prefix, batch], value);
                liveBytes[prefix] += SampledEntry.OverheadBytes + 3 + value.Length;
            }
            fixture.Publish();
            fixture.Settle();
        }

        using var view = fixture.Store.PinDetached();
        var reads = fixture.Disk.Reads;
        Assert.InRange(view.BoundSpace([1], [2], enoughBytes: long.MaxValue), liveBytes.Sum(), view.EstimatedBytes);
        Assert.Equal(reads, fixture.Disk.Reads);
        for (byte prefix = 0; prefix < liveBytes.Length; prefix++)
            Assert.InRange(view.BoundSpace([1, prefix], [1, prefix, 255], enoughBytes: 0), liveBytes[prefix], view.EstimatedBytes / 15);
    }
}
