using System.Globalization;
using Lutra.Node.Admission;

namespace Lutra.Server.Metrics;

/// <summary>The memory that clients hold, and which of them are the heaviest.</summary>
internal static class ClientMetrics
{
    /// <summary>How many of the heaviest clients are named.</summary>
    public const int ClientsMax = 5;

    /// <param name="showsPrefixes">False if keys are confidential, because anybody may read the metrics.</param>
    public static void Write(MetricsText text, ClientAccounts accounts, int? connectionsMax, bool showsPrefixes)
    {
        text.One("lutra_client_connections", MetricKind.Gauge, "Open client connections.", accounts.Connections);
        text.One("lutra_client_connections_limit", MetricKind.Gauge, "The number of connections beyond which new ones are closed.", connectionsMax);
        text.One(
            "lutra_client_connections_refused_total", MetricKind.Counter, "Connections closed at the connection limit or the memory limit.",
            accounts.RefusedConnections.Value);
        (string Name, ReservationPool Pool)[] pools =
            [("requests", accounts.Requests), ("writes", accounts.Writes.Pool), ("work", accounts.Work), ("responses", accounts.Responses), ("snapshots", accounts.Snapshots)];
        WritePools("lutra_client_memory_bytes", MetricKind.Gauge, "Memory that is reserved for or charged to clients.", pool => pool.UsedBytes);
        text.Sample(Math.Max(0, accounts.Streams.UsedBytes), "pool", "streams");
        WritePools("lutra_client_memory_limit_bytes", MetricKind.Gauge, "The part of the memory limit that each pool has.", pool => pool.CapacityBytes);
        text.Sample(accounts.Streams.CapacityBytes, "pool", "streams");
        WritePools("lutra_client_throttled_total", MetricKind.Counter, "Reservations that had to wait for memory.", pool => pool.Throttled.Value);
        text.One("lutra_client_refused_total", MetricKind.Counter, "Requests that were refused for lack of memory.", accounts.Refused.Value);
        text.One("lutra_client_dropped_total", MetricKind.Counter, "Times that running calls were aborted to free memory.", accounts.Dropped.Value);
        text.Family("lutra_client_load", MetricKind.Gauge, "The cost of the heaviest clients in the last minute, in small requests.");
        foreach (var (rank, client) in accounts.Report().Take(ClientsMax).Index())
        {
            var kind = client.Load.Kind;
            text.Sample(
                client.Weight, "rank", (rank + 1).ToString(CultureInfo.InvariantCulture), "host", kind.Host, "request", kind.Request, "prefix", showsPrefixes ? kind.Prefix : "");
        }

        void WritePools(string family, MetricKind kind, string help, Func<ReservationPool, long> value)
        {
            text.Family(family, kind, help);
            foreach (var (name, pool) in pools)
                text.Sample(value(pool), "pool", name);
        }
    }
}
