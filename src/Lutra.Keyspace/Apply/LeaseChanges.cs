using System.Collections;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Apply;

/// <summary>Changes of leases, in order. An ended lease takes 8 bytes, because one deletion can end every lease of the store.</summary>
internal sealed class LeaseChanges : IReadOnlyCollection<LeaseChange>
{
    private readonly List<long> ended = [];
    private readonly List<(int EndedBefore, LeaseChange Change)> others = [];

    public int Count => ended.Count + others.Count;

    public void Add(in LeaseChange change)
    {
        if (change is { Now: null, ExpiryRefusedInTerm: 0 })
            ended.Add(change.Lease);
        else
            others.Add((ended.Count, change));
    }

    public IEnumerator<LeaseChange> GetEnumerator()
    {
        for (var (end, other) = (0, 0); end + other < Count;)
            yield return other < others.Count && others[other].EndedBefore == end ? others[other++].Change : new LeaseChange(ended[end++], null);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
