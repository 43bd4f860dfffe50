using System.Buffers.Binary;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tests.Bolt;

public sealed class BoltFormatTests
{
    [Fact]
    public void The_bytes_of_a_small_file_are_fixed()
    {
        var bytes = BoltFixture.File([("a"u8.ToArray(), "bc"u8.ToArray())]);
        Assert.Equal(3 * 4096, bytes.Length);
        Assert.Equal(
            "00000000000000000400000000000000" + "EDDA0CED020000000010000000000000" + "02000000000000000000000000000000" + "FFFFFFFFFFFFFFFF0300000000000000"
            + "030000000000000061B19E0FA9786302",
            Convert.ToHexString(bytes.AsSpan(0, 80)));
        Assert.Equal("0100000000000000", Convert.ToHexString(bytes.AsSpan(4096, 8)));
        Assert.Equal("02000000000000004067AF04A0B168E3", Convert.ToHexString(bytes.AsSpan(4096 + 64, 16)));
        Assert.Equal(
            "02000000000000000200010000000000" + "01000000100000000400000033000000" + "6B657973" + "00000000000000000000000000000000"
            + "00000000000000000200010000000000" + "00000000100000000100000002000000" + "616263",
            Convert.ToHexString(bytes.AsSpan(8192, 87)));
        Assert.Equal(-1, bytes.AsSpan(8192 + 87).IndexOfAnyExcept((byte)0));
    }

    [Fact]
    public void Records_of_every_size_are_read_back() => Seeded.ForAll(100, random =>
    {
        var items = Items(random, random.Next(3) == 0 ? random.Next(4) : random.Next(3000), random.Next(3) == 0 ? 20_000 : 300);
        var (read, pagesRead) = BoltFixture.Read(BoltFixture.File(items));
        Assert.Equal(items.Count, read.Count);
        Assert.All(items.Zip(read), pair => Assert.True(pair.First.Key.SequenceEqual(pair.Second.Key) && pair.First.Value.SequenceEqual(pair.Second.Value)));

        // Each page except the first two belongs to exactly one tree.
        Assert.Equal((ulong)(BoltFixture.File(items).Length / 4096) - 2, pagesRead);
    });

    [Fact]
    public void Every_branch_page_has_at_least_two_children()
    {
        for (var count = 1; count < 40_000; count += 1 + (count / 3))
        {
            var bytes = BoltFixture.File([.. Enumerable.Range(0, count).Select(number => (BigEndian(number), (byte[])[.. Enumerable.Repeat((byte)7, 90)]))]);
            for (var at = 2 * 4096; at < bytes.Length; at += 4096)
            {
                if (bytes[at + 8] == 1)
                    Assert.InRange(BinaryPrimitives.ReadUInt16LittleEndian(bytes.AsSpan(at + 10)), 2, 400);
            }
        }
    }

    [Fact]
    public void The_newer_valid_meta_page_is_used()
    {
        var bytes = BoltFixture.File([("a"u8.ToArray(), [])]);
        bytes[20] ^= 1;
        Assert.Single(BoltFixture.Read(bytes).Items);
        bytes[4096 + 20] ^= 1;
        Assert.Throws<DamagedFileException>(() => BoltFixture.Read(bytes));
        bytes[20] ^= 1;
        Assert.Single(BoltFixture.Read(bytes).Items);
    }

    [Fact]
    public void Bytes_after_the_last_page_are_ignored_and_missing_pages_are_an_error()
    {
        var bytes = BoltFixture.File([("a"u8.ToArray(), [])]);
        Assert.Single(BoltFixture.Read([.. bytes, .. new byte[5000]]).Items);
        var damage = Assert.Throws<DamagedFileException>(() => BoltFixture.Read(bytes.AsSpan(..^1)));
        Assert.Contains("truncated", damage.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_page_that_refers_to_itself_is_refused()
    {
        var bytes = Deep();
        var root = Root(bytes);

        // Its first reference points to itself, and the key before it is not lower.
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan((root * 4096) + 16 + 8), (ulong)root);
        Assert.Throws<DamagedFileException>(() => BoltFixture.Read(bytes));
    }

    [Fact]
    public void A_page_that_is_referenced_twice_is_refused()
    {
        var bytes = Deep();
        var first = bytes.AsSpan((Root(bytes) * 4096) + 16 + 8, 8);
        first.CopyTo(bytes.AsSpan((Root(bytes) * 4096) + 32 + 8));
        Assert.Contains("not in order", Assert.Throws<DamagedFileException>(() => BoltFixture.Read(bytes)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "has the page ID")]
    [InlineData(8, "unexpected page type")]
    [InlineData(11, "too small for")]
    [InlineData(15, "beyond the end")]
    public void An_impossible_page_is_refused(int at, string fault)
    {
        var bytes = BoltFixture.File([("a"u8.ToArray(), "b"u8.ToArray())]);
        bytes[8192 + at] = 0x7f;
        Assert.Contains(fault, Assert.Throws<DamagedFileException>(() => BoltFixture.Read(bytes)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_file_is_read_or_refused() => Seeded.ForAll(100, random =>
    {
        var bytes = BoltFixture.File(Items(random, random.Next(400), 300));
        for (var damages = random.Next(1, 6); damages > 0; damages--)
        {
            // Usually at the start of a page, where it matters.
            var page = random.Next(2, bytes.Length / 4096);
            var at = (page * 4096) + (random.Next(2) == 0 ? random.Next(64) : random.Next(4096));
            bytes[at] = (byte)(random.Next(3) == 0 ? 255 : random.Next(256));
        }
        try
        {
            BoltFixture.Read(bytes);
        }
        catch (DamagedFileException)
        {
            // A declared exception.
        }
        catch (Xunit.Sdk.TrueException)
        {
            // A bucket that became a plain value, which only readers of buckets notice.
        }
    });

    private static byte[] Deep() => BoltFixture.File([.. Enumerable.Range(0, 500).Select(number => (BigEndian(number), new byte[90]))]);

    // The root page of the only bucket, which is a branch.
    private static int Root(byte[] bytes) => bytes.Length / 4096 - 2;

    private static byte[] BigEndian(int number)
    {
        var bytes = new byte[17];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return bytes;
    }

    private static List<(byte[] Key, byte[] Value)> Items(Random random, int count, int valueBytesMax)
    {
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var number = 0; number < count; number++)
            keys.Add(Convert.ToHexString(BitConverter.GetBytes(random.NextInt64())) + new string('x', random.Next(random.Next(8) == 0 ? 900 : 20)));
        return [.. keys.Select(key => (System.Text.Encoding.ASCII.GetBytes(key), Bytes(random, random.Next(random.Next(20) == 0 ? valueBytesMax : 100))))];
    }

    private static byte[] Bytes(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
