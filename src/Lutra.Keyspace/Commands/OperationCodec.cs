using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// The encoding of an operation: u8 kind, u8 flags, then the fields that the flags announce. Byte strings are a varint length and the
/// bytes, numbers are varints. See <c>docs/formats.md</c>.
/// </summary>
internal static class OperationCodec
{
    private const byte Put = 1, Delete = 2, Range = 3, Transaction = 4;

    // The least sizes of an operation and of a compare: kind, flags and an empty key.
    private const int OperationBytesMin = 3, CompareBytesMin = 4;

    // Lists grow beyond this only as their items are read, because each of many nested lists may announce as many as fit the rest of the
    // bytes.
    private const int ListCapacity = 8;

    [Flags]
    private enum PutFlags : byte
    {
        Lease = 1,
        ReturnPrevious = 2,
        IgnoreValue = 4,
        IgnoreLease = 8,
        Compressed = 16,
        All = 31,
    }

    [Flags]
    private enum DeleteFlags : byte
    {
        End = 1,
        ReturnPrevious = 2,
        All = 3,
    }

    public static int PutSizeBytes(PutOperation put) =>
        2 + BytesSizeBytes(put.Key.Length) + BytesSizeBytes(put.Value.Length) + (put.Lease == 0 ? 0 : VarintBytes((ulong)put.Lease));

    /// <summary>The size of a byte string with its length.</summary>
    public static int BytesSizeBytes(int length) => VarintBytes((ulong)length) + length;

    public static void Write(ByteWriter target, Operation operation, ref CommandValues values, int depth)
    {
        switch (operation)
        {
            case PutOperation put:
                WritePut(target, put, ref values);
                break;
            case DeleteOperation delete:
                target.Byte(Delete);
                target.Byte((byte)(
                    (delete.Range.IsSingleKey ? 0 : DeleteFlags.End) | (delete.ReturnPrevious ? DeleteFlags.ReturnPrevious : 0)));
                WriteRange(target, delete.Range);
                break;
            case RangeOperation range:
                target.Byte(Range);
                RangeCodec.Write(target, range);
                break;
            case TransactionOperation transaction:
                WriteTransaction(target, transaction, ref values, depth);
                break;
            default:
                throw new ArgumentException($"No encoding for {operation?.GetType().Name ?? "null"}.", nameof(operation));
        }
    }

    public static Operation Read(ref ByteReader source, ref CommandValues values, int depth) => source.Byte() switch
    {
        Put => ReadPut(ref source, ref values),
        Delete => ReadDelete(ref source),
        Range => RangeCodec.Read(ref source),
        Transaction => ReadTransaction(ref source, ref values, depth),
        var kind => throw new FormatException($"operation kind {kind} is unknown"),
    };

    public static void WriteRange(ByteWriter target, KeyRange range)
    {
        target.Bytes(range.From.Span);
        if (range.End is { } end)
            target.Bytes(end.Span);
    }

    public static KeyRange ReadRange(ref ByteReader source, bool hasEnd)
    {
        var from = source.Bytes();
        // A bare null would be converted to an empty end, which means the end of the store.
        return hasEnd ? new KeyRange(from, source.Bytes()) : KeyRange.Single(from);
    }

    private static void WritePut(ByteWriter target, PutOperation put, ref CommandValues values)
    {
        target.Byte(Put);
        var flagsAt = target.Length;
        target.Byte((byte)((put.Lease == 0 ? 0 : PutFlags.Lease) | (put.ReturnPrevious ? PutFlags.ReturnPrevious : 0)
            | (put.IgnoreValue ? PutFlags.IgnoreValue : 0) | (put.IgnoreLease ? PutFlags.IgnoreLease : 0)));
        target.Bytes(put.Key.Span);
        if (values.TryWriteCompressed(target, put.Value.Span))
            target.WrittenMutable[flagsAt] |= (byte)PutFlags.Compressed;
        else
            target.Bytes(put.Value.Span);
        if (put.Lease != 0)
            target.Varint(put.Lease);
    }

    private static PutOperation ReadPut(ref ByteReader source, ref CommandValues values)
    {
        var flags = (PutFlags)Known(source.Byte(), (byte)PutFlags.All);
        var key = source.Bytes();
        var value = flags.HasFlag(PutFlags.Compressed) ? values.ReadCompressed(ref source) : source.Bytes();
        long lease = 0;
        if (flags.HasFlag(PutFlags.Lease) && (lease = source.VarintSigned()) == 0)
            throw new FormatException("the lease flag is set, but the lease ID is missing");
        return new PutOperation(
            key,
            value,
            lease,
            flags.HasFlag(PutFlags.ReturnPrevious),
            flags.HasFlag(PutFlags.IgnoreValue),
            flags.HasFlag(PutFlags.IgnoreLease));
    }

    private static DeleteOperation ReadDelete(ref ByteReader source)
    {
        var flags = (DeleteFlags)Known(source.Byte(), (byte)DeleteFlags.All);
        return new DeleteOperation(ReadRange(ref source, flags.HasFlag(DeleteFlags.End)), flags.HasFlag(DeleteFlags.ReturnPrevious));
    }

    private static void WriteTransaction(ByteWriter target, TransactionOperation transaction, ref CommandValues values, int depth)
    {
        if (depth >= KeyspaceLimits.TransactionDepthMax)
            throw new ArgumentException($"Transactions nest deeper than {KeyspaceLimits.TransactionDepthMax}.", nameof(transaction));
        target.Byte(Transaction);
        target.Varint((ulong)transaction.Compares.Length);
        foreach (var compare in transaction.Compares)
            CompareCodec.Write(target, compare);
        WriteBranch(target, transaction.Then, ref values, depth + 1);
        WriteBranch(target, transaction.Else, ref values, depth + 1);
    }

    private static void WriteBranch(ByteWriter target, ImmutableArray<Operation> operations, ref CommandValues values, int depth)
    {
        target.Varint((ulong)operations.Length);
        foreach (var operation in operations)
            Write(target, operation, ref values, depth);
    }

    private static TransactionOperation ReadTransaction(ref ByteReader source, ref CommandValues values, int depth)
    {
        if (depth >= KeyspaceLimits.TransactionDepthMax)
            throw new FormatException($"transactions nest deeper than {KeyspaceLimits.TransactionDepthMax}");
        var count = source.Count(CompareBytesMin);
        var compares = ImmutableArray.CreateBuilder<Compare>(Math.Min(count, ListCapacity));
        for (; count > 0; count--)
            compares.Add(CompareCodec.Read(ref source));
        var then = ReadBranch(ref source, ref values, depth + 1);
        return new TransactionOperation(compares.DrainToImmutable(), then, ReadBranch(ref source, ref values, depth + 1));
    }

    private static ImmutableArray<Operation> ReadBranch(ref ByteReader source, ref CommandValues values, int depth)
    {
        var count = source.Count(OperationBytesMin);
        var operations = ImmutableArray.CreateBuilder<Operation>(Math.Min(count, ListCapacity));
        for (; count > 0; count--)
            operations.Add(Read(ref source, ref values, depth));
        return operations.DrainToImmutable();
    }

    public static byte Known(byte flags, byte all) =>
        (flags & ~all) == 0 ? flags : throw new FormatException($"flags {flags:x2} are unknown");

    private static int VarintBytes(ulong value)
    {
        var bytes = 1;
        for (; value >= 0x80; value >>= 7)
            bytes++;
        return bytes;
    }
}
