using System.Buffers.Binary;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests;

public sealed class CompressionTests
{
    // The length 400, then an LZ4 block: "a", 394 more from one byte back, and five literals.
    private const string Compressed = "9001" + "1f610100ff78" + "506161616161";

    [Fact]
    public void A_compressed_put_has_fixed_bytes_in_the_log_and_in_the_tables()
    {
        var payload = Convert.FromHexString("01010400" + new string('0', 50) + "0110" + "016b" + "0e" + Compressed);
        using var fixture = new KeyspaceFixture();
        fixture.Append(payload);

        using var view = fixture.Tables.Pin();
        Assert.True(view.TryGet([TableKeys.User, (byte)'k'], ulong.MaxValue, out _, out var record));
        Assert.Equal("0300020100" + Compressed, Convert.ToHexStringLower(record.Span));
        Assert.Equal(Text.Bytes(new string('a', 400)), fixture.Range(Text.Get("k")).KeyValues[0].Value.ToArray());
    }

    [Fact]
    public void A_long_compressed_put_has_fixed_bytes_in_the_log_and_in_the_tables()
    {
        using var fixture = new KeyspaceFixture();
        fixture.Append(Convert.FromHexString("01010500" + new string('0', 50) + "0110" + "016b" + "9102" + LongCompressed("00000100")));

        using var view = fixture.Tables.Pin();
        Assert.True(view.TryGet([TableKeys.User, (byte)'k'], ulong.MaxValue, out _, out var record));
        Assert.Equal("0300020100" + LongCompressed("00000100"), Convert.ToHexStringLower(record.Span));
        Assert.Equal(Text.Bytes(new string('a', 65_536)), fixture.Range(Text.Get("k")).KeyValues[0].Value.ToArray());
    }

    [Theory]
    [InlineData(383, 5, 1)]
    [InlineData(384, 3, 1)]
    [InlineData(384, 4, 4)]
    [InlineData(65_535, 5, 4)]
    [InlineData(65_536, 4, 1)]
    [InlineData(65_536, 5, 5)]
    [InlineData(KeyspaceLimits.LargeRequestBytesMax, 5, 5)]
    public void A_value_is_compressed_only_at_a_feature_level_that_can_read_it(int length, uint clusterLevel, int neededLevel)
    {
        var command = new WriteCommand(Text.Put("k", new string('a', length)));
        var plain = CommandCodec.Encode(default, command);
        var payload = CommandCodec.Encode(default, command, clusterLevel, out var uncompressedBytes);

        Assert.Equal(plain.Length, uncompressedBytes);
        Assert.Equal(neededLevel, BinaryPrimitives.ReadUInt16LittleEndian(payload.AsSpan(2)));
        Assert.Equal(neededLevel > 1, payload.Length < plain.Length);
        Assert.True(plain.AsSpan().SequenceEqual(CommandCodec.Encode(default, CommandCodec.Decode(payload).Command)));
    }

    [Fact]
    public void Applying_a_put_does_not_decompress_its_value()
    {
        const int Length = 8 * 1024 * 1024;
        using var fixture = new KeyspaceFixture();
        var payload = CommandCodec.Encode(default, new WriteCommand(Text.Put("k", new string('a', Length))), clusterLevel: 5, out _);
        var before = GC.GetAllocatedBytesForCurrentThread();
        fixture.Append(payload);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Length / 2);
        Assert.Equal(Length, fixture.Range(Text.Get("k")).KeyValues[0].Value.Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compare_decompresses_only_the_bytes_that_decide_it(bool isRange)
    {
        var value = string.Concat(Enumerable.Repeat("otter", 200_000));
        using var fixture = new KeyspaceFixture { Compresses = true };
        fixture.Do(new WriteCommand(Text.Put("k", value)));
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.All(Enumerable.Range(0, 40), length => Assert.True(Holds(CompareResult.Greater, value[..length])));
        Assert.True(Holds(CompareResult.Less, "ottes"));
        Assert.False(Holds(CompareResult.Equal, value[..1000]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * value.Length);
        Assert.True(Holds(CompareResult.Greater, value[..^2]) && Holds(CompareResult.Greater, value[..^1]));
        Assert.True(Holds(CompareResult.Equal, value) && Holds(CompareResult.Less, value + "o"));

        bool Holds(CompareResult result, string other)
        {
            var range = isRange ? KeyRange.Prefix(Text.Bytes("k")) : KeyRange.Single(Text.Bytes("k"));
            var transaction = new TransactionOperation([new Compare(range, CompareTarget.Value, result, Value: Text.Bytes(other))], [], []);
            return ((TransactionResult)fixture.Do(new WriteCommand(transaction)).Result!).Succeeded;
        }
    }

    [Theory]
    [InlineData("0400", "00000100")]
    [InlineData("0500", "01000100")] // longer than the block
    [InlineData("0500", "ffff0000")] // fits into a u16
    [InlineData("0500", "ffffff7f")]
    [InlineData("0500", "ffffffff")]
    public void An_invalid_long_compressed_value_is_refused(string level, string length) => Assert.Throws<FormatException>(() =>
        CommandCodec.Decode(Convert.FromHexString("0101" + level + new string('0', 50) + "0110016b9102" + LongCompressed(length))));

    [Theory]
    [InlineData(EncodedValue.ShortLengthMax)]
    [InlineData(KeyspaceLimits.LargeCommandBytesMax)]
    public void The_most_compressible_value_is_accepted_but_not_with_half_of_its_block(int length)
    {
        var (zeros, buffer) = (new byte[length], new byte[length / 100]);
        Assert.True(EncodedValue.TryCompress(zeros, buffer, out var sizeBytes));
        Assert.True(EncodedValue.Compressed(buffer.AsMemory(0, sizeBytes)).Decode().Span.SequenceEqual(zeros));
        Assert.Throws<FormatException>(() => EncodedValue.Compressed(buffer.AsMemory(0, sizeBytes / 2)));
    }

    [Fact]
    public void A_value_that_would_shrink_by_less_than_an_eighth_stays_as_it_is()
    {
        var command = new WriteCommand(Text.Put("k", Incompressible.Text(900) + new string('a', 100)));
        Assert.Equal(CommandCodec.Encode(default, command), CommandCodec.Encode(default, command, KeyspaceLimits.FeatureLevel, out _));
    }

    [Theory]
    [InlineData(384)]
    [InlineData(16_384)]
    public void Random_bytes_are_recognised_without_an_attempt(int length)
    {
        var value = new byte[length];
        new Random(length).NextBytes(value);
        Assert.Equal(0, EncodedValue.CompressedBytesMax(value));
        value.AsSpan(length / 2).Clear();
        Assert.NotEqual(0, EncodedValue.CompressedBytesMax(value));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(100_000)]
    public void A_retry_is_recognised_whether_or_not_its_node_compresses(int length)
    {
        using var fixture = new KeyspaceFixture();
        var text = new string('a', length);
        var command = new WriteCommand(Text.Put("k", text));
        var first = fixture.Do(command, key: "once");
        fixture.Compresses = true;

        Assert.Equal(first.Result, fixture.Do(command, key: "once").Result);
        Assert.Equal(LutraError.IdempotencyKeyReused, fixture.Do(new WriteCommand(Text.Put("k", text + "b")), key: "once").Refusal?.Error);
    }

    [Theory]
    [InlineData("0400", "9101" + "1f610100ff78" + "506161616161")] // longer than the block
    [InlineData("0400", "8f01" + "1f610100ff78" + "506161616161")] // shorter than the block
    [InlineData("0400", "9001" + "1f610200ff78" + "506161616161")] // copies from before the value
    [InlineData("0300", Compressed)]
    public void An_invalid_compressed_value_is_refused(string level, string value) => Assert.Throws<FormatException>(
        () => CommandCodec.Decode(Convert.FromHexString("0101" + level + new string('0', 50) + "0110" + "016b" + "0e" + value)));

    [Fact]
    public void A_small_command_cannot_expand_beyond_the_limit_for_commands()
    {
        var puts = Enumerable.Range(0, 250).Select(key => (Operation)new PutOperation(Text.Bytes($"{key}"), new byte[ushort.MaxValue]));
        var command = new WriteCommand(new TransactionOperation([], [.. puts], []));
        var payload = CommandCodec.Encode(default, command, KeyspaceLimits.FeatureLevel, out var uncompressedBytes);

        Assert.NotNull(CommandRules.CheckSize(uncompressedBytes, KeyspaceLimits.CommandBytesMax));
        Assert.Contains("exceed", Assert.Throws<FormatException>(() => CommandCodec.Decode(payload)).Message, StringComparison.Ordinal);
    }

    // A u16 zero, the length, and an LZ4 block of 65,536 times "a".
    private static string LongCompressed(string length) => "0000" + length + "1f610100" + new string('f', 512) + "e7" + "506161616161";
}
