using Lutra.Storage.Files;
using Lutra.Storage.Log.Segments;
using Lutra.Storage.Log.Writing;
using static Lutra.Storage.Tests.Log.LogFixture;

namespace Lutra.Storage.Tests.Log;

/// <summary>Where the log writes zeros, and where it leaves them to the file system.</summary>
public sealed class LogZerosTests : IDisposable
{
    private const int SegmentBytes = 4 * 1024 * 1024;

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-zeros-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void Large_batches_are_written_once() => Assert.Empty(ZerosBefore(Enumerable.Repeat(ZerosAhead.LargeBatchBytes, 100)));

    [Fact]
    public void A_small_batch_among_large_ones_writes_no_zeros() =>
        Assert.Empty(ZerosBefore(Enumerable.Range(1, 50).Select(number => number % 5 == 0 ? 100 : 80_000)));

    [Fact]
    public void Small_batches_share_one_write_of_zeros() =>
        Assert.Equal([0, 249, 498, 747], ZerosBefore(Enumerable.Repeat(1000, 900)));

    [Fact]
    public void Zeros_are_written_again_soon_after_bulk_data() =>
        Assert.InRange(Assert.Single(ZerosBefore([.. Enumerable.Repeat(100_000, 30), .. Enumerable.Repeat(100, 100)])), 30, 50);

    [Fact]
    public void Allocated_zeros_replace_old_data_and_extend_a_real_file()
    {
        using var file = new OsFiles(folder).Create("segment");
        file.Write([.. Enumerable.Repeat((byte)1, 10_000)], 0);
        // Where the file system cannot, the file is as it was.
        var (length, ones) = file.TryAllocateZeros(4096, 100_000) ? (104_096, 4096) : (10_000, 10_000);
        file.Sync();

        var bytes = new byte[200_000];
        Assert.Equal((length, ones), (file.Read(bytes, 0), bytes.AsSpan().Count((byte)1)));
    }

    /// <summary>The numbers of the batches before which zeros were written.</summary>
    private List<int> ZerosBefore(IEnumerable<int> payloadSizes)
    {
        using var file = new OsFiles(folder).Create("segment");
        var (segment, batch, zeros) = (new Segment(1, file, SegmentBytes), new BatchBuffer(Identity), new ZerosAhead());
        var (offset, numbers) = (0, new List<int>());
        foreach (var (number, size) in payloadSizes.Index())
        {
            batch.Begin((ulong)number + 1, segment, offset, link: 0, last: default);
            batch.Add(EntryAt(1, (ulong)number + 1, size));
            var lengthBefore = file.Length;
            zeros.Write(batch);
            offset += batch.Length;
            if (file.Length == lengthBefore)
                continue;
            Assert.Equal(offset + ZerosAhead.AheadBytes, file.Length);
            numbers.Add(number);
        }
        return numbers;
    }
}
