using Lutra.Abstractions.History;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>Collects one page in slices. A page ends at a number of items, a size, or an amount of scanning, so every request is short.</summary>
internal abstract class PageCursor<T> : ResultCursor
{
    private const int ItemsMax = 1000;
    private const long CostMax = 256 * 1024;

    // Only a page with a single item is larger.
    private const long SizeBytesMax = 256 * 1024;

    private readonly List<T> items = [];
    private readonly int itemsMax;
    private RevertPage reverted = new();
    private long sizeBytes;
    private long cost;

    /// <param name="pageSize">0 for <see cref="ItemsMax"/>.</param>
    protected PageCursor(int pageSize, long floor) => (itemsMax, Floor) = pageSize >= 0
        ? (pageSize is 0 or > ItemsMax ? ItemsMax : pageSize, floor)
        : throw new LutraException(LutraError.InvalidArgument, $"The page size must not be negative, but is {pageSize}.");

    public override long PeakBytes => sizeBytes;

    /// <summary>Where the next slice or page begins; null at the end.</summary>
    private PageToken? Next { get; set; }

    /// <summary>The compacted revision when the read began; -1 if nothing was compacted.</summary>
    protected long Floor { get; }

    protected abstract PageToken Start { get; }

    private bool IsFull { get; set; }

    public HistoryPage<T> ToPage() => new(new Revision(Start.Last), new Revision(Math.Max(Floor, 0)), [.. items], Next?.ToString());

    public sealed override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        var before = budget;
        Next = Scan(view, Next ?? Start, ref budget);
        cost += before - budget;
        IsDone = Next is null || IsFull || cost >= CostMax;
    }

    public override void Rewind()
    {
        items.Clear();
        reverted = new RevertPage();
        (Next, sizeBytes, cost, IsFull, IsDone) = (null, 0, 0, false, false);
    }

    /// <exception cref="LutraException">The revision is negative, compacted or in the future.</exception>
    protected static void CheckRevision(long revision, long current, long floor)
    {
        if (revision < 0)
            throw new LutraException(LutraError.InvalidArgument, $"A revision must not be negative, but is {revision}.");
        if (ReadableRevisions.Check(revision, current, floor) is { } refusal)
            throw new LutraException(refusal.Error, refusal.Message);
    }

    /// <summary>Adds items until the budget is used up or the page is full, and returns the first position that it did not take.</summary>
    protected abstract PageToken? Scan(TableView view, PageToken next, ref long budget);

    /// <summary>What an item of an undo or a revert takes back. Their pages have the limits of a <see cref="RevertPage"/>.</summary>
    protected virtual KeyDifference? RevertedBy(T item) => null;

    /// <param name="keyBytes">The length of the item's key, which it holds twice.</param>
    /// <returns>False if the page is full.</returns>
    protected bool TryAdd(T item, int keyBytes, int valueBytes)
    {
        var itemBytes = (2L * (keyBytes + KeyspaceLimits.KeyValueOverheadBytes)) + valueBytes;
        IsFull = RevertedBy(item) is { } difference
            ? !reverted.TryAdd(difference)
            : items.Count == itemsMax || (items.Count > 0 && sizeBytes + itemBytes > SizeBytesMax);
        if (IsFull)
            return false;
        items.Add(item);
        sizeBytes += itemBytes;
        return true;
    }
}
