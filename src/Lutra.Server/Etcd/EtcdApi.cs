using System.Collections.Frozen;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Auth;
using Lutra.Server.Etcd.Cluster;
using Lutra.Server.Etcd.Health;
using Lutra.Server.Etcd.Kv;
using Lutra.Server.Etcd.Leases;
using Lutra.Server.Etcd.Locks;
using Lutra.Server.Etcd.Maintenance;
using Lutra.Server.Etcd.Reflection;
using Lutra.Server.Etcd.Watches;
using Lutra.Server.Logging;
using Lutra.Server.Metrics;

namespace Lutra.Server.Etcd;

/// <summary>etcd's v3 API over a node: all served methods by their path.</summary>
internal sealed class EtcdApi
{
    /// <param name="authenticator">Shared with the REST API.</param>
    /// <param name="hasTls">Whether clients use TLS; assumed to be the same on every node.</param>
    /// <param name="stopping">Cancelled when the host begins to stop; it ends long-running calls.</param>
    public EtcdApi(LutraNode node, Authenticator authenticator, EtcdFaceOptions options, bool hasTls, CancellationToken stopping)
    {
        HasTls = hasTls;
        Node = node;
        Authenticator = authenticator;
        Accounts = new ConnectionAccounts(node);
        Options = options;
        Stopping = stopping;
        Methods = AllMethods().ToFrozenDictionary(method => method.Path, StringComparer.Ordinal);
        Counters = new GrpcCounters(Methods.Values.Select(method => (method.Path, method is StreamingMethod)), options.Time);
        Services = Counters.InOrder.Select(method => method.Service).ToFrozenSet(StringComparer.Ordinal);
    }

    public Authenticator Authenticator { get; }

    public EtcdFaceOptions Options { get; }

    /// <summary>Whether clients of members without recorded URLs use TLS.</summary>
    public bool HasTls { get; }

    public ConnectionAccounts Accounts { get; }

    public SlowRequestLog? SlowRequests { get; init; }

    /// <summary>Cancelled when the host begins to stop; it ends long-running calls.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Cancelled before <see cref="Stopping"/>, when clients are told to leave. Calls are still served.</summary>
    public CancellationToken Draining { get; init; }

    public FrozenDictionary<string, EtcdMethod> Methods { get; }

    /// <summary>Counts the calls of each method.</summary>
    public GrpcCounters Counters { get; }

    /// <summary>The full names of the services in <see cref="Methods"/>.</summary>
    public FrozenSet<string> Services { get; }

    public LutraNode Node { get; }

    /// <summary>The longest that a request waits, apart from long-running ones.</summary>
    public TimeSpan RequestTimeout => TimeSpan.FromMilliseconds(Node.Options.RequestTimeoutMillis);

    private static IEnumerable<EtcdMethod> AllMethods() =>
    [
        .. KvService.Methods,
        .. WatchService.Methods,
        .. LeaseService.Methods,
        .. ClusterService.Methods,
        .. MaintenanceService.Methods,
        .. AuthService.Methods,
        .. LockService.Methods,
        .. ElectionService.Methods,
        .. HealthService.Methods,
        .. ReflectionService.Methods,
    ];
}
