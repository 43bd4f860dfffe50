namespace Lutra.Node.Api.Reports;

/// <summary>What a client has asked of a node in the last minute, and what it holds now. Part of a <see cref="MemberReport"/>.</summary>
/// <param name="Address">That of its connection, or only the host if there were several.</param>
/// <param name="Request">The gRPC method or the REST route; empty for the sum of a client's lighter requests.</param>
/// <param name="Cost">In small requests, roughly.</param>
/// <param name="Millis">The sum of the durations of its requests, without those that wait by design.</param>
/// <param name="Events">The changes that its watches were sent.</param>
/// <param name="Leases">Those that it was granted and that still exist.</param>
/// <param name="Scanned">Its share of the changes that were scanned for watches that were behind.</param>
/// <param name="FleetHosts">Only in the sum of a fleet's lightest clients: the hosts of the whole fleet at this node.</param>
internal sealed record ClientUse(
    string Host, string Address, string? User = null, string Request = "", string Prefix = "", long Cost = 0, long Requests = 0,
    double Millis = 0, long SentBytes = 0, long Events = 0, long Watches = 0, long Leases = 0, long Failed = 0,
    string? LastError = null, DateTimeOffset? LastErrorAt = null, long Connections = 0, long Scanned = 0, int? FleetHosts = null)
{
    /// <summary>The member that has reported it. Set by the receiver.</summary>
    internal string Node { get; init; } = "";

    /// <summary>Adds the figures. What the uses do not have in common is left out.</summary>
    public static ClientUse Sum(IReadOnlyCollection<ClientUse> uses)
    {
        var latest = uses.MaxBy(use => use.LastErrorAt)!;
        return uses.Aggregate((sum, use) => sum.Plus(use)) with { LastError = latest.LastError, LastErrorAt = latest.LastErrorAt };
    }

    private ClientUse Plus(ClientUse other) => new(
        Host, Address == other.Address ? Address : Host, User,
        Request == other.Request ? Request : "", Prefix == other.Prefix ? Prefix : "",
        Cost + other.Cost, Requests + other.Requests, Millis + other.Millis, SentBytes + other.SentBytes, Events + other.Events,
        Watches + other.Watches, Leases + other.Leases, Failed + other.Failed,
        Connections: Connections + other.Connections, Scanned: Scanned + other.Scanned);
}
