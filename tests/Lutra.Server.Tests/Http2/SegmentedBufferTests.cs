using System.Buffers;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Tests.Http2;

public sealed class SegmentedBufferTests
{
    /// <summary>Two buffers do what two lists do, whatever is written, moved and read.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Returns_what_was_written_in_order(int seed)
    {
        var random = new Random(Seeded.Seed(seed));
        var (buffer, moved) = (new SegmentedBuffer(), new SegmentedBuffer());
        var (bufferBytes, movedBytes) = (new List<byte>(), new List<byte>());
        for (var step = 0; step < 1000; step++)
        {
            switch (random.Next(8))
            {
                case 0:
                    var written = Some(random, 100_000);
                    buffer.Write(written);
                    bufferBytes.AddRange(written);
                    break;
                case 1:
                    var room = buffer.GetSpan(random.Next(70_000));
                    var used = Some(random, Math.Min(room.Length, 100));
                    used.CopyTo(room);
                    buffer.Advance(used.Length);
                    bufferBytes.AddRange(used);
                    break;
                case 2:
                    buffer.MoveTo(moved);
                    movedBytes.AddRange(bufferBytes);
                    bufferBytes.Clear();
                    break;
                case 3:
                    byte[] shared = [1, 2, .. Some(random, 100_000)];
                    buffer.Share(shared, copiedBytes: random.Next(1, Math.Min(shared.Length, 5000)));
                    bufferBytes.AddRange(shared);
                    break;
                case 4:
                    var added = Some(random, 100_000);
                    buffer.Add(new(added));
                    bufferBytes.AddRange(added);
                    break;
                default:
                    var read = new byte[random.Next(Math.Min(movedBytes.Count, 150_000) + 1)];
                    moved.Read(read);
                    Assert.True(movedBytes.Take(read.Length).SequenceEqual(read));
                    movedBytes.RemoveRange(0, read.Length);
                    break;
            }

            Assert.Equal((bufferBytes.Count, movedBytes.Count), (buffer.Length, moved.Length));
        }
    }

    [Fact]
    public void Moves_to_any_writer()
    {
        var buffer = new SegmentedBuffer();
        var bytes = Some(new Random(1), 200_000);
        buffer.Write(bytes);
        var target = new ArrayBufferWriter<byte>();
        buffer.MoveTo(target);
        Assert.Equal(bytes, target.WrittenSpan);
        Assert.Equal(0, buffer.Length);
    }

    [Fact]
    public void Shared_bytes_are_not_copied_except_for_their_end()
    {
        var buffer = new SegmentedBuffer();
        byte[] shared = [1, 2, 3, 4, 5];
        buffer.Share(shared, copiedBytes: 2);
        Array.Clear(shared);
        var read = new byte[5];
        buffer.Read(read);
        Assert.Equal([0, 0, 0, 4, 5], read);
    }

    /// <summary>At the lowest memory limit, a request that waits holds these two frames.</summary>
    [Fact]
    public void Added_bytes_take_no_more_memory_than_their_length()
    {
        var buffer = new SegmentedBuffer();
        buffer.Add(new(new byte[16 * 1024]));
        buffer.Add(new(new byte[(4 * 1024) - 1]));
        Assert.Equal(1, buffer.GetSpan().Length);
    }

    /// <summary>The pool would keep large arrays.</summary>
    [Fact]
    public void Takes_small_arrays_only()
    {
        var buffer = new SegmentedBuffer();
        for (var written = 0; written < 4 * 1024 * 1024; written += 1000)
        {
            var room = buffer.GetSpan(1000);
            Assert.InRange(room.Length, 1000, SegmentedBuffer.SegmentBytesMax);
            buffer.Advance(1000);
        }
    }

    private static byte[] Some(Random random, int countMax)
    {
        var bytes = new byte[random.Next(countMax)];
        random.NextBytes(bytes);
        return bytes;
    }
}
