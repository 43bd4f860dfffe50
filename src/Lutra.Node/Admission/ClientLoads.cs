using System.Collections.Concurrent;

namespace Lutra.Node.Admission;

/// <summary>What clients have asked of the node in the last 30 to 60 seconds, in bounded memory. Thread-safe.</summary>
internal sealed class ClientLoads(TimeProvider time)
{
    // As the table fills, new kinds are told apart less: not by prefix, then not by request, not by host, and at last not at all.
    private const int WithPrefixMax = 1024;
    private const int WithRequestMax = 2048;
    private const int WithClientMax = 8192;
    private const int WithUserMax = WithClientMax + 1024;

    // A client with this many kinds gets no further prefixes.
    private const int KindsPerClientMax = 128;

    private const string AnyRequest = "any";

    private static readonly LoadKind Others = new(LoadKind.OtherHosts, null, AnyRequest, "");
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

    /// <summary>All kinds, the heaviest first. A connection and its memory count for its latest request.</summary>
    public IReadOnlyList<ClientReport> Report(IEnumerable<ClientAccount> open)
    {
        lock (changing)
        {
            if (time.GetElapsedTime(intervalBegan) >= Interval)
                NextInterval();
        }

        var byActivity = open.ToLookup(static client => client.IsActive);
        var active = byActivity[true].ToLookup(static client => client.Load);

        // Idle connections stay out of the table, where they would take the room of requests for as long as they are open.
        var idle = byActivity[false].Where(static client => client.IsClientConnection).GroupBy(static client => client.IdleKind)
            .Select(same => ReportOf(new ClientLoad(same.Key, same.Count() == 1 ? same.First().Address : same.Key.Host, time), same));
        return [.. loads.Values.Select(load => ReportOf(load, active[load])).Concat(idle).OrderByDescending(static one => one.Weight)];

        static ClientReport ReportOf(ClientLoad load, IEnumerable<ClientAccount> clients) =>
            new(load, clients.Sum(static client => client.HeldBytes), clients.Count(static client => client.IsClientConnection));
    }

    /// <summary>The most exact form of a new kind that the table has, or has room for.</summary>
    private LoadKind Fitting(LoadKind kind)
    {
        // The last room for prefixes goes to the clients that have the fewest. A new client takes an entry in any case.
        var kinds = kindsOfClients.GetValueOrDefault((kind.Host, kind.User));
        if (kinds < Math.Min(KindsPerClientMax, WithPrefixMax - count) || (kinds == 0 && count < WithClientMax))
            return kind;
        var ofRequest = kind with { Prefix = "" };
        if (count < WithRequestMax || loads.ContainsKey(ofRequest))
            return ofRequest;
        var ofClient = ofRequest with { Request = AnyRequest };
        if (count < WithClientMax || loads.ContainsKey(ofClient))
            return ofClient;
        var ofFleet = kind with { Host = LoadKind.OtherHosts, Prefix = kind.User is null ? kind.Prefix : "" };
        return count < WithUserMax || loads.ContainsKey(ofFleet) ? ofFleet : Others;
    }

    private ClientLoad Add(LoadKind kind, string address)
    {
        lock (changing)
        {
            if (loads.TryGetValue(kind, out var load))
                return load;
            CountKinds(kind, 1);
            return loads[kind] = new ClientLoad(kind, address, time);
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
        + (50 * (Load[LoadCount.Slices] + Load[LoadCount.Dropped])) + Load.Watches + (10 * Load.Leases.Count)
        + (Load[LoadCount.Scanned] / 64) + Connections;
}
