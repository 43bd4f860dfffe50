using Lutra.Storage.Bytes;

namespace Lutra.Storage.Tests.Bytes;

public sealed class ByteReaderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_field_is_read_back(bool isPooled)
    {
        var writer = new ByteWriter(capacityBytes: 1, isPooled);
        writer.Flag(true);
        writer.UInt16(0x1234);
        writer.UInt32(0x12345678);
        writer.UInt64(0x123456789abcdef0);
        writer.UInt128(UInt128.MaxValue - 5);
        writer.Varint(ulong.MaxValue);
        writer.Varint(-1L);
        writer.Varint(300ul);
        writer.Text("Füße");
        writer.Bytes([1, 2, 3]);
        writer.Raw([9]);
        var reader = new ByteReader(writer.Written.ToArray());
        writer.Release();

        Assert.True(reader.Flag());
        Assert.Equal(0x1234, reader.UInt16());
        Assert.Equal(0x12345678u, reader.UInt32());
        Assert.Equal(0x123456789abcdef0ul, reader.UInt64());
        Assert.Equal(UInt128.MaxValue - 5, reader.UInt128());
        Assert.Equal(ulong.MaxValue, reader.Varint());
        Assert.Equal(-1, reader.VarintSigned());
        Assert.Equal(300, reader.VarintInt32(300));
        Assert.Equal("Füße", reader.Text(6));
        Assert.Equal([1, 2, 3], reader.Bytes().ToArray());
        Assert.Equal([9], reader.Rest().ToArray());
        reader.ExpectEnd();
    }

    [Fact]
    public void Values_outside_their_limits_are_refused()
    {
        Refused([2], static (ref ByteReader reader) => reader.Flag());
        Refused([1], static (ref ByteReader reader) => reader.UInt16());
        Refused([0x80, 0], static (ref ByteReader reader) => reader.Varint());
        Refused([5], static (ref ByteReader reader) => reader.VarintInt32(4));
        Refused([3, 1, 1], static (ref ByteReader reader) => reader.Bytes());
        Refused([3, 1, 1, 1], static (ref ByteReader reader) => reader.Count(2));
        Refused([3, 1, 1, 1], static (ref ByteReader reader) => reader.Count(1, max: 2));
        Refused([3, (byte)'a', (byte)'b', (byte)'c'], static (ref ByteReader reader) => reader.Text(2));
        Refused([1, 0xff], static (ref ByteReader reader) => reader.Text(2));
        Refused([1], static (ref ByteReader reader) => reader.ExpectEnd());
    }

    private delegate void Read(ref ByteReader reader);

    private static void Refused(byte[] bytes, Read read) => Assert.Throws<FormatException>(() =>
    {
        var reader = new ByteReader(bytes);
        read(ref reader);
    });
}
