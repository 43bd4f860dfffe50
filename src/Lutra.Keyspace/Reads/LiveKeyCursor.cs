using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Walks the live keys of a range at one revision, in order. It holds only the current key, so a walk over everything needs no memory.
/// </summary>
internal sealed class LiveKeyCursor
{
    public const int BytesPerCost = 256;

    // One of this many tombstones is checked for whether it was compacted.
    private const int TombstoneSample = 512;

    private readonly TableView view;
    private readonly KeyCursor cursor;
    private readonly byte[] from;
    private readonly ReadOnlyMemory<byte>? end;
    private readonly ReadPoint at;
    private bool hasBegun;
    private long tombstones;

    public LiveKeyCursor(TableView view, KeyRange range, long revision)
        : this(view, range, new ReadPoint(revision))
    {
    }

    public LiveKeyCursor(TableView view, KeyRange range, ReadPoint at)
    {
        this.view = view;
        cursor = view.OpenKeys();
        from = [TableKeys.User, .. range.From.Span];
        end = range.End;
        this.at = at;
    }

    /// <summary>
    /// The work that is left before it pauses. Each key that it visits costs 1, live or not, and so do <see cref="BytesPerCost"/> bytes of
    /// a value.
    /// </summary>
    public long Budget { get; set; } = long.MaxValue;

    /// <summary>Whether the last move ended for lack of budget. <see cref="Key"/> is then where another cursor continues.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => cursor.Key[1..];

    /// <summary>Its value is valid as long as the view.</summary>
    public KeyVersion Version { get; private set; }

    public bool MoveNext(bool withValue = true) => Move(withValue ? ValuePart.All : ValuePart.Head);

    /// <summary>The same without <see cref="Version"/>, so that large values are not read.</summary>
    public bool MoveNextKey() => Move(ValuePart.None);

    /// <summary>Moves to the end and returns the number of keys after the current one.</summary>
    public long CountRest()
    {
        var count = 0L;
        while (MoveNextKey())
            count++;
        return count;
    }

    private bool Move(ValuePart part)
    {
        var isValid = hasBegun ? cursor.Next() : cursor.Seek(from);
        hasBegun = true;
        for (; isValid && IsInRange(cursor.Key); isValid = cursor.SkipDeleted((ulong)at.WholeRevision))
        {
            IsPaused = Budget-- <= 0;
            if (IsPaused)
                return false;
            if (part == ValuePart.None && at.IsWholeRevision && cursor.UnreadBytes((ulong)at.Revision) > KeyVersion.TombstoneBytesMax)
                return true;
            if (TryRead(at.Revision, part) && (!at.Hides(Version) || TryRead(at.Revision - 1, part)) && !Version.IsTombstone)
                return true;
        }

        return false;
    }

    private bool TryRead(long revision, ValuePart part)
    {
        if (!cursor.TryGet((ulong)revision, part == ValuePart.All ? part : ValuePart.Head, out var version, out var value))
            return false;
        Version = KeyVersion.Read(version, value, part);
        Budget -= (part == ValuePart.All ? Version.ValueBytes : value.Length) / BytesPerCost;
        if (Version.IsTombstone && ++tombstones % TombstoneSample == 0 && Version.ModRevision < StateRecord.Load(view).Floor)
            view.ReportSkipped(TombstoneSample);
        return true;
    }

    private bool IsInRange(ReadOnlySpan<byte> tableKey)
    {
        if (tableKey[0] != TableKeys.User)
            return false;
        if (end is not { } last)
            return tableKey.SequenceEqual(from);
        return last.IsEmpty || tableKey[1..].SequenceCompareTo(last.Span) < 0;
    }
}
