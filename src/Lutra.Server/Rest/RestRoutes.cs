using System.Collections.Frozen;
using Lutra.Server.Rest.Backup;
using Lutra.Server.Rest.Cluster;
using Lutra.Server.Rest.Following;
using Lutra.Server.Rest.Health;
using Lutra.Server.Rest.History;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Leases;
using Lutra.Server.Rest.Metrics;
using Lutra.Server.Rest.OlderClients;
using Lutra.Server.Rest.OpenApi;
using Lutra.Server.Rest.Peers;
using Lutra.Server.Rest.Requests;
using Lutra.Server.Rest.Snapshots;
using Lutra.Server.Rest.Transactions;
using Lutra.Server.Rest.Users;
using Lutra.Server.Rest.Watches;

namespace Lutra.Server.Rest;

/// <summary>Every route of the REST API. openapi.json must describe the same ones, which a test checks.</summary>
internal static class RestRoutes
{
    private static readonly RestRoute[] All =
    [
        .. KeyRoutes.All,
        .. KeyListRoutes.All,
        .. KvRoutes.All,
        .. TransactionRoutes.All,
        .. WatchRoutes.All,
        .. HistoryRoutes.All,
        .. LeaseRoutes.All,
        .. SnapshotRoutes.All,
        .. BackupRoutes.All,
        .. FollowRoutes.All,
        .. StatusRoutes.All,
        .. MemberRoutes.All,
        .. AuthRoutes.All,
        .. UserRoutes.All,
        .. RoleRoutes.All,
        .. MetricsRoutes.All,
        .. OpenApiRoutes.All,
        .. HealthRoutes.All,
        .. PeerRoutes.All,
    ];

    private static readonly FrozenDictionary<string, RestPath[]> byFirstSegment;

    static RestRoutes()
    {
        Paths = [.. All.GroupBy(route => route.Template).Select(routes => new RestPath(routes.Key, [.. routes]))];
        byFirstSegment = Paths.GroupBy(path => path.FirstSegment).ToFrozenDictionary(paths => paths.Key, paths => paths.ToArray(), StringComparer.Ordinal);
    }

    public static IReadOnlyList<RestPath> Paths { get; }

    /// <returns>Null if there is no such path.</returns>
    public static RestPath? Find(in RequestTarget target, out PathValues values)
    {
        values = default;
        if (!byFirstSegment.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(target.FirstSegment.Span, out var paths))
            return null;
        foreach (var path in paths)
        {
            if (path.TryMatch(target.Subpath, out values))
                return path;
        }

        return null;
    }
}
