using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Layout;

/// <summary>The numbers are stored in the tables.</summary>
internal enum RevisionCause : byte
{
    /// <summary>The revision was written before stamps began, and was current at the time of the stamp.</summary>
    Unknown = 0,
    Write = 1,
    LeaseRevoked = 2,
    LeaseExpired = 3,
}

/// <summary>
/// When, why and by whom revisions were written: u8 cause, varints time and start of the run, text user (empty: none). Stamps are the
/// versions of one table key, and each covers the revisions up to the next.
/// </summary>
/// <param name="TimeMillis">The leader's clock, in Unix milliseconds.</param>
/// <param name="RunStart">The revision since which times have not decreased, so that a run can be bisected.</param>
internal readonly record struct RevisionStamp(RevisionCause Cause, long TimeMillis, long RunStart, string? User)
{
    public DateTimeOffset Time =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(TimeMillis, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <summary>The stamp that covers a revision at or above the compacted one; null if there is none.</summary>
    public static RevisionStamp? Find(TableView tables, long revision) =>
        tables.TryGet(TableKeys.Stamp, (ulong)revision, out _, out var bytes) ? Read(bytes) : null;

    public static bool IsUnknownRecord(ReadOnlySpan<byte> bytes) => bytes is [(byte)RevisionCause.Unknown, ..];

    public void Write(ByteWriter target)
    {
        target.Byte((byte)Cause);
        target.Varint(TimeMillis);
        target.Varint(RunStart);
        target.Text(User ?? "");
    }

    public static RevisionStamp Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        var cause = (RevisionCause)source.Byte();
        if (cause > RevisionCause.LeaseExpired)
            throw new FormatException($"A revision has the unknown cause {(byte)cause}.");
        var stamp = new RevisionStamp(
            cause, source.VarintSigned(), source.VarintSigned(), source.Text(KeyspaceLimits.AuthNameBytesMax) is { Length: > 0 } user ? user : null);
        source.ExpectEnd();
        return stamp;
    }
}
