using Lutra.Server.Rest.Backup;
using Lutra.Server.Rest.Cluster;
using Lutra.Server.Rest.Config;
using Lutra.Server.Rest.Following;
using Lutra.Server.Rest.Health;
using Lutra.Server.Rest.History;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Kv;
using Lutra.Server.Rest.Leases;
using Lutra.Server.Rest.Locks;
using Lutra.Server.Rest.Metrics;
using Lutra.Server.Rest.OpenApi;
using Lutra.Server.Rest.Peers;
using Lutra.Server.Rest.Snapshots;
using Lutra.Server.Rest.Transactions;
using Lutra.Server.Rest.Users;
using Lutra.Server.Rest.Watches;

namespace Lutra.Server.Rest;

/// <summary>Every route of the REST API. openapi.json must describe the same ones, which a test checks.</summary>
internal static class RestRoutes
{
    public static IReadOnlyList<RestRoute> All { get; } =
    [
        .. KeyRoutes.All,
        .. KeyListRoutes.All,
        .. ConfigRoutes.All,
        .. LockRoutes.All,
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

    public static RouteTable Table { get; } = new(All);
}
