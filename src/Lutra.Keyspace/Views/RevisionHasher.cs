using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Layout.Etcd;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checksums;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Views;

/// <summary>
/// Computes etcd's HashKV in slices: CRC32C over the word "key", then over key and value of each version as etcd stores them, in the order
/// of revisions. Members with the same revision and compacted revision have the same hash, no matter what merges dropped, and so does etcd
/// with the same history.
/// </summary>
/// <remarks>
/// The index by revision begins at the compacted revision. Older versions are found in passes over all keys. Each pass keeps the checksums
/// of the earliest versions that fit in memory, and then combines them in order.
/// </remarks>
/// <param name="upTo">At or above the floor. Nothing exists up to a negative revision.</param>
/// <param name="floor">-1 if nothing was compacted.</param>
internal sealed class RevisionHasher(long upTo, long floor, long memoryBytes, int sliceBudget = 4096)
{
    private const int EntryBytes = 24;
    private const int LookupCost = 4;

    // Beyond this the heap takes its full size at once, because doubling would exceed it.
    private const int FewEntries = 1024;

    private readonly int entriesMax = (int)Math.Clamp(memoryBytes / EntryBytes, 1, Array.MaxLength);

    // The priority is the negated position, so the latest version is on top.
    private readonly PriorityQueue<(uint Checksum, int Bytes), (long, long)> earliest = new();
    private Phase phase = floor > 0 && upTo > 0 ? Phase.Scan : Phase.Changes;
    private Crc32CSuffix combined = new();
    private byte[] nextKey = [];
    private bool hasLiveKeys;
    private bool needsAnotherPass;

    // The first version that later passes, or the changes, must hash.
    private ChangePosition nextKept;
    private ChangePosition nextChange = new(Math.Max(floor, 0) + 1);

    private enum Phase
    {
        Scan,
        Combine,
        Changes,
    }

    /// <inheritdoc cref="Model.FollowState.RaisedTo"/>
    public long RaisedTo { get; init; }

    /// <summary>The memory that it may hold between slices.</summary>
    public long MemoryBytes => floor > 0 ? memoryBytes : 0;

    /// <summary>Complete once <see cref="Advance"/> has finished.</summary>
    public uint Hash { get; private set; } = Crc32C.Compute("key"u8);

    // Like etcd: it hashes the old versions that a compaction at upTo would keep, or, if no key is alive then, those kept at the floor.
    private bool KeepsAtFloor { get; set; }

    /// <param name="view">Any view that still has the history from the floor on.</param>
    public Work Advance(TableView view)
    {
        if (phase == Phase.Changes)
            return HashChanges(view) ? Work.Finished : Work.Unfinished;
        if (phase == Phase.Scan)
            Scan(view);
        else
            Combine();
        return Work.Unfinished;
    }

    private void Scan(TableView view)
    {
        var record = new ByteWriter();
        var walk = new LiveKeyCursor(view, KeyRange.All with { From = nextKey }, KeepsAtFloor ? floor : upTo) { Budget = sliceBudget };
        while (walk.MoveNext())
        {
            hasLiveKeys = true;
            if (Takes(walk.Version.ModRevision, walk.Version.Sub))
                Add(walk.Version.ModRevision, walk.Version.Sub, Encode(walk.Key, walk.Version, record));
        }

        nextKey = walk.IsPaused ? walk.Key.ToArray() : [];
        if (walk.IsPaused)
            return;

        // To etcd the empty record is a live key.
        hasLiveKeys |= RaisedTo > 0;
        if (RaisedTo > 0 && Takes(RaisedTo, sub: 0))
        {
            record.Clear();
            new EtcdRevision(RaisedTo, Sub: 0, IsTombstone: false).Write(record.Reserved(EtcdRevision.PutSizeBytes));
            Add(RaisedTo, sub: 0, record.Written);
        }

        if (earliest.TryPeek(out _, out var latest))
            nextKept = new ChangePosition(-latest.Item1, (uint)-latest.Item2).Next;
        if (hasLiveKeys || KeepsAtFloor)
            phase = Phase.Combine;
        else
            KeepsAtFloor = true;
    }

    /// <summary>Whether this pass hashes the version. If so, there is room for it.</summary>
    private bool Takes(long revision, uint sub)
    {
        if (revision > floor || new ChangePosition(revision, sub).IsBefore(nextKept))
            return false;
        if (earliest.Count == entriesMax && earliest.TryPeek(out _, out var latest))
        {
            needsAnotherPass = true;
            if ((-revision, -sub).CompareTo(latest) < 0)
                return false;
            earliest.Dequeue();
        }

        if (earliest.Count == FewEntries)
            earliest.EnsureCapacity(entriesMax);
        return true;
    }

    private void Add(long revision, uint sub, ReadOnlySpan<byte> record) =>
        earliest.Enqueue((Crc32C.Compute(record), record.Length), (-revision, -sub));

    private void Combine()
    {
        for (var budget = sliceBudget; budget > 0 && earliest.TryDequeue(out var record, out _); budget -= CostOf(record.Bytes))
            combined.Prepend(record.Checksum, record.Bytes);
        if (earliest.Count > 0)
            return;
        Hash = combined.After(Hash);
        (phase, combined, needsAnotherPass) = (needsAnotherPass ? Phase.Scan : Phase.Changes, new(), false);
    }

    private bool HashChanges(TableView view)
    {
        var record = new ByteWriter();
        using var changes = new ChangeReader(view, nextChange, upTo, floor);
        for (var budget = sliceBudget; budget > 0 && changes.Revision.Value > 0; changes.Next(), budget -= CostOf(record.Length))
            Hash = Crc32C.Extend(Hash, Encode(changes.Key.Span, changes.ReadVersion(), record));
        nextChange = changes.Position;
        return changes.Revision.Value == 0;
    }

    private static int CostOf(int bytes) => LookupCost + (bytes / LiveKeyCursor.BytesPerCost);

    private static ReadOnlySpan<byte> Encode(ReadOnlySpan<byte> key, in KeyVersion version, ByteWriter record)
    {
        record.Clear();
        EtcdRecord.Write(record, record, key, version);
        return record.Written;
    }
}
