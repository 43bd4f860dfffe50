using System.Buffers.Binary;

namespace Lutra.Storage.Tables.Format;

/// <summary>Collects the entries of one <see cref="Block"/>; reused for the next.</summary>
internal sealed class BlockBuilder
{
    private readonly List<int> places = [];
    private byte[] bytes = new byte[1024];
    private int length;

    public int Count => places.Count;

    public ReadOnlySpan<byte> LastKey =>
        bytes.AsSpan(places[^1] + Block.EntryHeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(places[^1])));

    public ulong LastVersion => BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(places[^1] + 8));

    /// <summary>The size of a block with one entry.</summary>
    public static int SizeOfSingle(int keyBytes, int valueBytes) =>
        Block.EntryHeaderBytes + keyBytes + valueBytes + sizeof(int) + Block.TrailerBytes;

    /// <summary>Fills <paramref name="target"/> with a block of one entry, so that a large value is copied only once.</summary>
    public static void WriteSingle(Span<byte> target, long fileOffset, ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        var rest = target[WriteEntry(target, key, version, value, isReference: false)..];
        BinaryPrimitives.WriteInt32LittleEndian(rest, 0);
        BinaryPrimitives.WriteInt32LittleEndian(rest[sizeof(int)..], 1);
        BlockChecksum.Seal(target, fileOffset);
    }

    /// <summary>A block in memory with one entry, which has no value.</summary>
    public static Block OfKey(ReadOnlySpan<byte> key, ulong version)
    {
        var bytes = new byte[SizeOfSingle(key.Length, 0)];
        WriteSingle(bytes, 0, key, version, []);
        return Block.Parse(bytes, "", 0);
    }

    /// <summary>The size of the block with one more entry.</summary>
    public long SizeWith(int keyBytes, int valueBytes) =>
        (long)length + Block.EntryHeaderBytes + keyBytes + valueBytes + ((Count + 1) * sizeof(int)) + Block.TrailerBytes;

    public void Add(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value, bool isReference = false)
    {
        Reserve(Block.EntryHeaderBytes + key.Length + value.Length);
        places.Add(length);
        length += WriteEntry(bytes.AsSpan(length), key, version, value, isReference);
    }

    /// <summary>The finished block for <paramref name="fileOffset"/>; valid until the next call.</summary>
    public ReadOnlySpan<byte> Finish(long fileOffset)
    {
        Reserve((Count * sizeof(int)) + Block.TrailerBytes);
        foreach (var place in places)
            AppendInt(place);
        AppendInt(Count);
        length += BlockChecksum.SizeBytes;
        BlockChecksum.Seal(bytes.AsSpan(0, length), fileOffset);
        return bytes.AsSpan(0, length);
    }

    public void Clear()
    {
        places.Clear();
        length = 0;
    }

    private static int WriteEntry(Span<byte> target, ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value, bool isReference)
    {
        BinaryPrimitives.WriteInt32LittleEndian(target, key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(target[4..], isReference ? Block.ReferenceMark | value.Length : value.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], version);
        key.CopyTo(target[Block.EntryHeaderBytes..]);
        value.CopyTo(target[(Block.EntryHeaderBytes + key.Length)..]);
        return Block.EntryHeaderBytes + key.Length + value.Length;
    }

    private void AppendInt(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(length), value);
        length += sizeof(int);
    }

    private void Reserve(int more)
    {
        if (bytes.Length - length < more)
            Array.Resize(ref bytes, Math.Max(checked(length + more), bytes.Length * 2));
    }
}
