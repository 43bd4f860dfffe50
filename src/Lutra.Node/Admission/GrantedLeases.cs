using Lutra.Storage.Tables.Reading;

namespace Lutra.Node.Admission;

/// <summary>Counts the leases that a client was granted and that still exist. Of many it keeps a weighted sample. Thread-safe.</summary>
internal sealed class GrantedLeases
{
    private const int KeptMax = 512;

    private readonly Lock gate = new();
    private List<(long Lease, double Weight)> kept = [];

    public long Count
    {
        get
        {
            lock (gate)
                return (long)Math.Round(kept.Sum(one => one.Weight));
        }
    }

    public void Add(long lease)
    {
        lock (gate)
        {
            if (kept.Count == KeptMax)
            {
                var sample = SizeSampling.Choose(kept, one => one.Weight, KeptMax / 2);
                kept = [.. sample.Select(chosen => (chosen.Item.Lease, chosen.Item.Weight * chosen.Factor))];
            }
            kept.Add((lease, 1));
        }
    }

    /// <summary>The leases for which the caller should find out whether they have ended.</summary>
    public long[] Sample()
    {
        lock (gate)
            return [.. kept.Select(one => one.Lease)];
    }

    public void Forget(HashSet<long> ended)
    {
        lock (gate)
            kept.RemoveAll(one => ended.Contains(one.Lease));
    }
}
