using System.Collections.Concurrent;

namespace Lutra.Node.Admission;

/// <summary>What clients have asked of the node in the last 30 to 60 seconds, in bounded memory. Thread-safe.</summary>
internal sealed class ClientLoads(TimeProvider time)
{
    // As the table fills, new kinds are told apart less: first not by prefix, then not by request, and at last not by client.
    private const int WithPrefixMax = 1024;
    private const int WithRequestMax = 2048;
    private const int WithClientMax = 8192;

    // A client with this many kinds gets no further prefixes.
    private const int KindsPerClientMax = 128;

    private const string AnyRequest = "any";

    private static readonly LoadKind Others = new("others", null, AnyRequest, "");
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<LoadKind, ClientLoad> loads = [];
    private readonly ConcurrentDictionary<(string Host, string? User), int> kindsOfClients = [];
    private readonly Lock changing = new();
    private long intervalBegan = time.GetTimestamp();
    private int count;

    public ICollection<ClientLoad> All => loads.Values;

    public ClientLoad Of(LoadKind kind, string address)
    {
        if (!loads.TryGetValue(kind, out var load))
        {
            kind = Fitting(kind);
            load = loads.TryGetValue(kind, out var known) ? known : Add(kind, address);
        }

        if (load.Address != address)
            load.Address = kind.Host;
        return load;
    }

    /// <summary>All kinds, the heaviest first. The memory of a connection counts for its latest request.</summary>
    public IReadOnlyList<ClientReport> Report(IEnumerable<ClientAccount> open)
    {
        lock (changing)
        {
            if (time.GetElapsedTime(intervalBegan) >= Interval)
                NextInterval();
        }

        var held = open.Where(static client => client.HeldBytes > 0 || client.IsActive).ToLookup(static client => client.Load, static client => client.HeldBytes);
        return [.. loads.Values.Select(load => new ClientReport(load, held[load].Sum(), held[load].Count())).OrderByDescending(static report => report.Weight)];
    }

    /// <summary>The most exact form of a new kind that the table has, or has room for.</summary>
    private LoadKind Fitting(LoadKind kind)
    {
        // The last room for prefixes goes to the clients that have the fewest.
        var room = WithPrefixMax - count;
        if (room > 0 && kindsOfClients.GetValueOrDefault((kind.Host, kind.User)) < Math.Min(KindsPerClientMax, room))
            return kind;
        var ofRequest = kind with { Prefix = "" };
        if (count < WithRequestMax || loads.ContainsKey(ofRequest))
            return ofRequest;
        var ofClient = ofRequest with { Request = AnyRequest };
        return count < WithClientMax || loads.ContainsKey(ofClient) ? ofClient : Others;
    }

    private ClientLoad Add(LoadKind kind, string address)
    {
        lock (changing)
        {
            if (loads.TryGetValue(kind, out var load))
                return load;
            CountKinds(kind, 1);
            return loads[kind] = new ClientLoad(kind, address);
        }
    }

    private void CountKinds(LoadKind kind, int more)
    {
        count += more;
        var client = (kind.Host, kind.User);
        if ((kindsOfClients[client] = kindsOfClients.GetValueOrDefault(client) + more) == 0)
            kindsOfClients.TryRemove(client, out _);
    }

    private void NextInterval()
    {
        intervalBegan = time.GetTimestamp();
        foreach (var (kind, load) in loads)
        {
            load.IsRetired = load.IsIdle && loads.TryRemove(kind, out _);
            if (load.IsRetired)
                CountKinds(kind, -1);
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
