using System.Collections.Immutable;
using System.Text;
using Lutra.Keyspace.Model;
using Lutra.Storage.Measures;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>Counts the bytes that are written under each quota's prefix. Nothing that is applied depends on them. Applier only.</summary>
internal sealed class PrefixWrites
{
    private readonly Dictionary<Counter, long> unpublished = [];
    private ImmutableSortedDictionary<string, PrefixQuota>? quotas;
    private CountedPrefix[] prefixes = [];

    /// <summary>Counts a version or a tombstone, with the size that an estimate would give it.</summary>
    public void Add(ReadOnlySpan<byte> tableKey, int recordBytes)
    {
        if (CountedPrefix.IndexOf(prefixes, tableKey[1..]) is not { } at)
            return;
        var written = prefixes[at].Written;
        unpublished[written] = unpublished.GetValueOrDefault(written) + SampledEntry.OverheadBytes + tableKey.Length + recordBytes;
    }

    /// <summary>The keys were replaced without being counted, so all prefixes get new counters.</summary>
    public void Reset()
    {
        quotas = null;
        prefixes = [];
    }

    /// <summary>Call it after the tables have published a batch. It returns the same array until a quota or counter is replaced.</summary>
    public CountedPrefix[] Publish(ImmutableSortedDictionary<string, PrefixQuota> current)
    {
        foreach (var (written, bytes) in unpublished)
            written.Add(bytes);
        unpublished.Clear();
        if (current != quotas)
            Adopt(current);
        return prefixes;
    }

    private void Adopt(ImmutableSortedDictionary<string, PrefixQuota> current)
    {
        var known = prefixes.ToDictionary(prefix => prefix.Quota.Prefix, prefix => prefix.Written);
        prefixes = [.. current.Values.Select(quota => new CountedPrefix(quota, known.GetValueOrDefault(quota.Prefix) ?? new()))];
        quotas = current;
    }
}

/// <param name="Written">In bytes. It counts a write after views can see it, and before the applied position includes it.</param>
internal sealed record CountedPrefix(PrefixQuota Quota, Counter Written)
{
    private readonly byte[] prefix = Encoding.UTF8.GetBytes(Quota.Prefix);

    /// <summary>Finds the prefix of a key among sorted ones, none of which contains another.</summary>
    public static int? IndexOf(CountedPrefix[] sorted, ReadOnlySpan<byte> key)
    {
        for (var (low, high) = (0, sorted.Length - 1); low <= high;)
        {
            var middle = (low + high) / 2;
            if (key.StartsWith(sorted[middle].prefix))
                return middle;
            if (key.SequenceCompareTo(sorted[middle].prefix) < 0)
                high = middle - 1;
            else
                low = middle + 1;
        }

        return null;
    }
}
