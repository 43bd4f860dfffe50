using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Simulation.Workloads.Backups;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// I25: what a node derives from its tables agrees with them. A restart derives all of it anew, so a check at the end of a run would come
/// too late. Each method returns the difference, or null.
/// </summary>
internal static class DerivedStateCheck
{
    private const int ListedLeasesMax = 8;

    /// <summary>The state that a keyspace keeps in memory.</summary>
    /// <param name="view">A view of the last published state of <paramref name="keyspace"/>.</param>
    public static string? OfMemory(KeyspaceStore keyspace, KeyspaceView view)
    {
        var remembered = (keyspace.Revision, keyspace.CompactRevision, keyspace.Counts, keyspace.FeatureLevel);
        var stored = (view.Revision, view.CompactRevision, (view.State.Keys, view.State.Leases), view.State.FeatureLevel);
        if (remembered != stored)
            return $"has the revisions, counts and level {remembered} in memory, and {stored} in its tables";
        if (!keyspace.Configuration.Encode().AsSpan().SequenceEqual(view.ConfigurationAt(view.Applied.Index).Encode()))
            return "has other members in memory than in its tables";
        if (!keyspace.Alarms.All.SequenceEqual(view.Alarms.All))
            return "has other alarms in memory than in its tables";
        return StateSummary.AreSame(keyspace.Auth, view.Auth) ? null : "has other users or roles in memory than in its tables";
    }

    /// <summary>The numbers of all keys and leases, on which limits, quotas and restores rely. It reads every key.</summary>
    public static string? OfTotals(KeyspaceView view)
    {
        var keys = KeysOf(view, KeyRange.All).Count;
        var leases = view.Leases(0, int.MaxValue).Count;
        return (keys, leases) == (view.State.Keys, view.State.Leases)
            ? null
            : $"has {keys} keys and {leases} leases, but its state says {view.State.Keys} and {view.State.Leases}";
    }

    /// <summary>The counts of a range and of its parts, which come from buckets and caches, and the order that relies on them.</summary>
    /// <param name="keys">All keys of <paramref name="range"/>.</param>
    public static string? OfCounts(KeyspaceView view, KeyRange range, IReadOnlyList<KeyValue> keys, Random random)
    {
        var counted = view.Range(new RangeOperation(range, CountOnly: true)).Count;
        if (counted != keys.Count)
            return $"counts {counted} keys in a range that has {keys.Count}";
        if (keys.Count == 0)
            return null;

        var skipped = random.Next(keys.Count);
        var rest = range with { From = keys[skipped].Key };
        var page = view.Range(new RangeOperation(rest, Limit: 1, KeysOnly: true, Descending: random.Next(2) == 0));
        return page.Count == keys.Count - skipped ? null : $"counts {page.Count} keys for a page of {keys.Count - skipped}";
    }

    /// <summary>The index from leases to their keys, by which a lease deletes them when it ends.</summary>
    /// <param name="keys">All keys of <paramref name="range"/>.</param>
    public static string? OfLeases(KeyspaceView view, KeyRange range, IReadOnlyList<KeyValue> keys, Random random)
    {
        var byLease = keys.Where(key => key.Lease != 0).ToLookup(key => key.Lease, key => Convert.ToHexString(key.Key.Span));
        var leases = view.Leases(0, int.MaxValue).Select(granted => granted.Lease).ToArray();
        if (byLease.Select(attached => attached.Key).Except(leases).FirstOrDefault() is not 0 and var missing)
            return $"has keys of lease {missing}, which does not exist";
        random.Shuffle(leases);
        foreach (var lease in leases.Take(ListedLeasesMax))
        {
            var indexed = view.KeysOfLease(lease).Where(key => range.Contains(key)).Select(Convert.ToHexString);
            if (!indexed.SequenceEqual(byLease[lease]))
                return $"lists other keys for lease {lease} than those that have it";
        }

        return null;
    }

    /// <summary>Reads the keys one by one, without any count.</summary>
    public static IReadOnlyList<KeyValue> KeysOf(KeyspaceView view, KeyRange range) =>
        view.Range(new RangeOperation(range, KeysOnly: true), responseBytesMax: long.MaxValue).KeyValues;
}
