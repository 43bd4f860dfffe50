using Lutra.Keyspace.Layout;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Walks versions in the order of their revisions, like etcd stores them: first the older ones that compaction kept, then every change. The
/// index by revision covers only
/// changes above the compacted revision; the older versions are sorted here, in several passes of bounded memory.
/// </summary>
internal sealed class RevisionOrder : IDisposable
{
    private const int SliceKeys = 4096;

    // The memory of a key beside its own bytes.
    private const int SortedOverheadBytes = 80;

    private readonly TableView tables;
    private readonly long sortedBytesMax;
    private readonly long keptAt;
    private readonly long changesFrom;
    private readonly long upTo;
    private readonly long floor;
    private readonly ByteWriter tableKey = new();
    private readonly IEnumerator<Place?> older;
    private ChangeReader? changes;

    /// <param name="keptAt">The older versions are those visible at this revision; 0 for none.</param>
    /// <param name="changesFrom">The first revision of which every change is returned, at or above the floor.</param>
    /// <param name="upTo">The last revision.</param>
    /// <param name="floor">The compacted revision.</param>
    /// <param name="sortedBytesMax">The memory of one pass; each pass reads all keys.</param>
    public RevisionOrder(TableView tables, long keptAt, long changesFrom, long upTo, long floor, long sortedBytesMax)
    {
        (this.tables, this.keptAt, this.changesFrom, this.upTo, this.floor) = (tables, keptAt, changesFrom, upTo, floor);
        this.sortedBytesMax = sortedBytesMax;
        older = Older().GetEnumerator();
    }

    /// <summary>The versions that the last compaction kept, and all changes since.</summary>
    public static RevisionOrder OfAll(TableView tables, in StateRecord state, long sortedBytesMax) =>
        new(tables, Math.Max(0, state.Floor), Math.Max(1, state.Floor), state.Revision, state.Floor, sortedBytesMax);

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => tableKey.Written[1..];

    /// <summary>Its value is valid as long as the view.</summary>
    public KeyVersion Version { get; private set; }

    /// <summary>The last move did a slice of the sorting and has no version.</summary>
    public bool IsSorting { get; private set; }

    public bool MoveNext()
    {
        if (changes is null)
        {
            if (older.MoveNext())
            {
                IsSorting = older.Current is null;
                if (older.Current is { } place)
                    Find(place.Key, place.Revision);
                return true;
            }

            IsSorting = false;
            changes = new ChangeReader(tables, new ChangePosition(changesFrom), upTo, floor);
        }
        else
        {
            changes.Next();
        }
        if (changes.Revision.Value == 0)
            return false;
        Find(changes.Key.Span, changes.Revision.Value);
        return true;
    }

    public void Dispose()
    {
        older.Dispose();
        changes?.Dispose();
    }

    /// <summary>The older versions in order, and null after each slice of sorting.</summary>
    private IEnumerable<Place?> Older()
    {
        for (Place? from = keptAt > 0 ? new Place(0, 0, []) : null; from is not null;)
        {
            var pass = new Pass(from.Value, sortedBytesMax);
            for (byte[]? next = []; next is not null; next = Scan(pass, next))
                yield return null;
            var sorted = new Stack<Place>(pass.Earliest.Count);
            while (pass.Earliest.TryDequeue(out var key, out var negated))
            {
                sorted.Push(new Place(-negated.Revision, (uint)-negated.Sub, key));
                if (sorted.Count % SliceKeys == 0)
                    yield return null;
            }

            while (sorted.TryPop(out var place))
                yield return place;
            from = pass.FirstOmitted;
        }
    }

    /// <summary>Returns the key at which the next slice begins; null at the end.</summary>
    private byte[]? Scan(Pass pass, byte[] from)
    {
        var walk = new LiveKeyCursor(tables, KeyRange.All with { From = from }, keptAt) { Budget = SliceKeys };
        while (walk.MoveNext(withValue: false))
        {
            if (walk.Version.ModRevision < changesFrom)
                pass.Offer(walk.Key, new Place(walk.Version.ModRevision, walk.Version.Sub, []));
        }

        return walk.IsPaused ? walk.Key.ToArray() : null;
    }

    private void Find(ReadOnlySpan<byte> key, long revision)
    {
        tableKey.Clear();
        tableKey.Byte(TableKeys.User);
        tableKey.Raw(key);
        if (!tables.TryGet(tableKey.Written, (ulong)revision, out var version, out var bytes) || version != (ulong)revision)
            throw new InvalidOperationException($"The key version at revision {revision} is indexed but missing.");
        Version = KeyVersion.Read(version, bytes);
    }

    /// <summary>The earliest versions from a position on that fit in memory, at least one.</summary>
    private sealed class Pass(Place from, long bytesMax)
    {
        private long bytes;

        /// <summary>Keys by their negated position, so the latest is on top.</summary>
        public PriorityQueue<byte[], (long Revision, long Sub)> Earliest { get; } = new();

        public Place? FirstOmitted { get; private set; }

        public void Offer(ReadOnlySpan<byte> key, Place place)
        {
            if (place.CompareTo(from) < 0 || FirstOmitted?.CompareTo(place) < 0)
                return;
            Earliest.Enqueue(key.ToArray(), (-place.Revision, -place.Sub));
            bytes += key.Length + SortedOverheadBytes;
            while (bytes > bytesMax && Earliest.Count > 1 && Earliest.TryDequeue(out var latest, out var negated))
            {
                bytes -= latest.Length + SortedOverheadBytes;
                FirstOmitted = new Place(-negated.Revision, (uint)-negated.Sub, []);
            }
        }
    }

    private readonly record struct Place(long Revision, uint Sub, byte[] Key) : IComparable<Place>
    {
        public int CompareTo(Place other) => Revision != other.Revision ? Revision.CompareTo(other.Revision) : Sub.CompareTo(other.Sub);
    }
}
