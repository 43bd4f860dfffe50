using System.Collections.Concurrent;

namespace Lutra.Node.Admission;

/// <summary>What clients have asked of the node in the last 30 to 60 seconds, in bounded memory. Thread-safe.</summary>
internal sealed class ClientLoads(TimeProvider time)
{
    // Above this many kinds new prefixes are not told apart, and above twice as many nothing is.
    private const int KindsMax = 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<LoadKind, ClientLoad> loads = [];
    private readonly Lock reporting = new();
    private long intervalBegan = time.GetTimestamp();
    private int count;

    public ICollection<ClientLoad> All => loads.Values;

    public ClientLoad Of(LoadKind kind, string address)
    {
        if (count >= KindsMax && !loads.ContainsKey(kind))
            (kind, address) = count < 2 * KindsMax ? (kind with { Prefix = "" }, address) : (new LoadKind("others", null, "any", ""), "others");
        ClientLoad? load;
        while (!loads.TryGetValue(kind, out load))
        {
            if (loads.TryAdd(kind, new ClientLoad(kind, address)))
                Interlocked.Increment(ref count);
        }

        if (load.Address != address)
            load.Address = kind.Host;
        return load;
    }

    /// <summary>All kinds, the heaviest first. The memory of a connection counts for its latest request.</summary>
    public IReadOnlyList<ClientReport> Report(IEnumerable<ClientAccount> open)
    {
        lock (reporting)
        {
            if (time.GetElapsedTime(intervalBegan) >= Interval)
                NextInterval();
        }

        var held = open.Where(static client => client.HeldBytes > 0 || client.IsActive).ToLookup(static client => client.Load, static client => client.HeldBytes);
        return [.. loads.Values.Select(load => new ClientReport(load, held[load].Sum(), held[load].Count())).OrderByDescending(static report => report.Weight)];
    }

    private void NextInterval()
    {
        intervalBegan = time.GetTimestamp();
        foreach (var (kind, load) in loads)
        {
            load.IsRetired = load.IsIdle && loads.TryRemove(kind, out _);
            if (load.IsRetired)
                Interlocked.Decrement(ref count);
            load.NextInterval();
        }
    }
}

/// <param name="Connections">The open connections whose latest request is of this kind.</param>
internal sealed record ClientReport(ClientLoad Load, long HeldBytes, int Connections)
{
    /// <summary>Its cost in small requests, roughly. Durations are left out, because they rise for the victims of an overload.</summary>
    public long Weight { get; } = Load[LoadCount.Requests] + Load[LoadCount.Throttled] + (Load[LoadCount.Events] / 2)
        + (Load[LoadCount.ReservedBytes] / 16_384) + ((Load[LoadCount.SentBytes] + HeldBytes) / 4096)
        + (50 * (Load[LoadCount.Slices] + Load[LoadCount.Dropped])) + Load.Watches + (10 * Load.Leases.Count);
}
