using System.Text;
using Lutra.Recipes.Views;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>
/// Follows the feed of a cache, and ends the proofs that depend on an announced name. A name has a stamp for as long as a proof refers to
/// it, so memory is proportional to the cached entries. Thread-safe.
/// </summary>
internal sealed class Invalidations : IAsyncDisposable
{
    public const string Everything = "*";

    private const int Slots = 16 * 1024;
    private const int SweepCountMin = 1024;

    private readonly Lock gate = new();
    private readonly Dictionary<string, WeakReference<Proof.Stamp>> stamps = [];

    // The latest revision for each hash of a name. A new stamp begins there, because an entry's tags are known only after it was read.
    private readonly long[] recent = new long[Slots];
    private readonly TimeSpan maxStaleness;
    private readonly RangeFollower follower;
    private volatile KeyValue? latest;
    private int sweepCount = SweepCountMin;

    public Invalidations(ILutraClient store, CacheKeys keys, TimeSpan maxStaleness)
    {
        this.maxStaleness = maxStaleness;
        follower = new RangeFollower(store, keys.Feed, "A cache's list of invalidations", isAwaited: false, Apply);
    }

    public bool HasFeed => latest is not null;

    /// <summary>Whether proofs can be trusted.</summary>
    public bool IsFresh => HasFeed && follower.Staleness <= maxStaleness;

    public static string OfKey(string key) => AsAnnounced($"k{key}");

    public static string OfTag(string tag) => AsAnnounced($"t{tag}");

    /// <summary>Records an announcement. This process records its own at once, so that it reads its own writes.</summary>
    public void Announced(string name, Revision revision)
    {
        lock (gate)
        {
            RecentOf(name) = Math.Max(RecentOf(name), revision.Value);
            Find(name)?.Raise(revision.Value);
        }
    }

    /// <summary>Ends all present proofs that depend on a name, for a change that has no revision yet.</summary>
    public void Revoke(string name)
    {
        lock (gate)
        {
            Find(name)?.Raise(long.MaxValue);
            stamps.Remove(name);
        }
    }

    /// <summary>A proof that begins now, for a value that is about to be read or computed.</summary>
    public Proof Begin(string key, IEnumerable<string> tags)
    {
        string[] names = [Everything, OfKey(key), .. tags.Select(OfTag)];
        lock (gate)
        {
            var found = Array.ConvertAll(names, StampOf);
            return new Proof(found, found.Max(stamp => stamp.ChangedAt));
        }
    }

    /// <summary>
    /// A proof for a value that the store had at <paramref name="revision"/>, which was read after <paramref name="begun"/>.
    /// </summary>
    public Proof At(Proof begun, Revision revision, IEnumerable<string> tags)
    {
        lock (gate)
            return new Proof([.. begun.Stamps.AsSpan(0, 2), .. tags.Select(OfTag).Select(StampOf)], revision.Value);
    }

    /// <summary>Extends a proof past its holder's own announcement, if that is its only change. The watch must have reached it.</summary>
    public Proof Past(Proof proof, Revision own)
    {
        lock (gate)
        {
            var isOnlyChange = proof.Stamps.All(stamp => stamp.ChangedAtExcept(own.Value) <= proof.Revision);
            return isOnlyChange ? proof with { Revision = own.Value } : proof;
        }
    }

    public ValueTask DisposeAsync() => follower.DisposeAsync();

    // UTF-8 replaces unpaired surrogates.
    private static string AsAnnounced(string name) => Ascii.IsValid(name) ? name : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name));

    private ref long RecentOf(string name) => ref recent[name.GetHashCode(StringComparison.Ordinal) & (Slots - 1)];

    private Proof.Stamp? Find(string name) => stamps.TryGetValue(name, out var weak) && weak.TryGetTarget(out var stamp) ? stamp : null;

    private Proof.Stamp StampOf(string name)
    {
        if (Find(name) is { } known)
            return known;
        if (stamps.Count >= sweepCount)
        {
            foreach (var (unused, _) in stamps.Where(pair => !pair.Value.TryGetTarget(out _)))
                stamps.Remove(unused);
            sweepCount = SweepCountMin + (2 * stamps.Count);
        }

        var stamp = new Proof.Stamp(RecentOf(name));
        stamps[name] = new(stamp);
        return stamp;
    }

    private void Reset(Revision since)
    {
        lock (gate)
        {
            Revoke(Everything);
            stamps.Clear();
            Array.Fill(recent, since.Value);
        }
    }

    private void Apply(WatchBatch batch, bool isList)
    {
        // A list follows a compaction or a replaced store. What was missed is unknown, so nothing is believed.
        if (isList)
        {
            Reset(batch.Revision);
            if (batch.Events is [var listed])
                latest = listed.IsDelete ? null : listed.Current;
            return;
        }

        foreach (var change in batch.Events)
        {
            // The same holds after a time without the feed, and after a gap in its versions, as in a restored store.
            var current = change.Current;
            var follows = !change.IsDelete && latest is { } previous && current.Version == previous.Version + 1
                && current.CreateRevision == previous.CreateRevision && current.ModRevision > previous.ModRevision;
            if (follows)
                Announced(current.Text(), current.ModRevision);
            else
                Reset(current.ModRevision);
            latest = change.IsDelete ? null : current;
        }
    }
}
