using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace;

/// <summary>
/// Walks versions in the order of their revisions, like etcd stores them: first the older ones that compaction kept, then every change. The
/// index by revision covers only
/// changes above the compacted revision; the older versions are sorted here, in several passes of bounded memory.
/// </summary>
internal sealed class RevisionOrder : IDisposable
{
    /// <summary>The memory of one pass; each pass reads all keys.</summary>
    private const int SortedBytesMax = 48 * 1024 * 1024;

    // The memory of a key beside its own bytes.
    private const int SortedOverheadBytes = 64;

    private readonly TableView tables;
    private readonly int sortedBytesMax;
    private readonly long keptAt;
    private readonly long changesFrom;
    private readonly long upTo;
    private readonly long floor;
    private readonly List<Place> sorted = [];
    private readonly ByteWriter tableKey = new();
    private int next;
    private Place last;
    private ChangeReader? changes;

    /// <param name="keptAt">The older versions are those visible at this revision; 0 for none.</param>
    /// <param name="changesFrom">The first revision of which every change is returned, at or above the floor.</param>
    /// <param name="upTo">The last revision.</param>
    /// <param name="floor">The compacted revision.</param>
    public RevisionOrder(TableView tables, long keptAt, long changesFrom, long upTo, long floor, int sortedBytesMax = SortedBytesMax)
    {
        (this.tables, this.keptAt, this.changesFrom, this.upTo, this.floor) = (tables, keptAt, changesFrom, upTo, floor);
        this.sortedBytesMax = sortedBytesMax;
    }

    /// <summary>The versions that the last compaction kept, and all changes since.</summary>
    public static RevisionOrder OfAll(TableView tables, in StateRecord state) =>
        new(tables, Math.Max(0, state.Floor), Math.Max(1, state.Floor), state.Revision, state.Floor);

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => tableKey.Written[1..];

    /// <summary>Its value is valid as long as the view.</summary>
    public KeyVersion Version { get; private set; }

    public bool MoveNext()
    {
        if (changes is null)
        {
            if (keptAt > 0 && (next < sorted.Count || Sort()))
            {
                last = sorted[next++];
                Find(last.Key, last.Revision);
                return true;
            }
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

    public void Dispose() => changes?.Dispose();

    /// <summary>Collects the next of the older versions, after the last returned one.</summary>
    private bool Sort()
    {
        sorted.Clear();
        next = 0;
        var bytes = 0L;
        var walk = new LiveKeyCursor(tables, KeyRange.All, keptAt);
        while (walk.MoveNext())
        {
            var place = new Place(walk.Version.ModRevision, walk.Version.Sub, []);
            if (place.Revision >= changesFrom || place.CompareTo(last) <= 0)
                continue;
            sorted.Add(place with { Key = walk.Key.ToArray() });
            bytes += walk.Key.Length + SortedOverheadBytes;
            if (bytes >= 2L * sortedBytesMax)
                bytes = Cut();
        }

        Cut();
        return sorted.Count > 0;
    }

    // Keeps the first ones that fit the memory, at least one.
    private long Cut()
    {
        sorted.Sort();
        var (kept, bytes) = (0, 0L);
        while (kept < sorted.Count && bytes < sortedBytesMax)
            bytes += sorted[kept++].Key.Length + SortedOverheadBytes;
        sorted.RemoveRange(kept, sorted.Count - kept);
        return bytes;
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

    private readonly record struct Place(long Revision, uint Sub, byte[] Key) : IComparable<Place>
    {
        public int CompareTo(Place other) => Revision != other.Revision ? Revision.CompareTo(other.Revision) : Sub.CompareTo(other.Sub);
    }
}
