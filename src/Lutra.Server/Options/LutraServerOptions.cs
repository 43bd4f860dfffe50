using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Auth;
using Lutra.Server.Diagnostics;
using Lutra.Server.Etcd;
using Lutra.Server.Options;
using Lutra.Server.Rest;
using Lutra.Server.Tls;
using Microsoft.Extensions.Logging;

namespace Lutra.Server;

public sealed record LutraServerOptions
{
    /// <summary>etcd's port, where its clients connect by default.</summary>
    public const int PortDefault = 2379;

    /// <summary><c>host:port</c>, as <see cref="Port.ListenAddress"/> parses it. Port 0 means any free port.</summary>
    public string Address { get; init; } = OptionTable.Addr.Default!;

    /// <summary>More addresses for clients. One that begins with <c>http://</c> has no TLS and asks for no certificate.</summary>
    public IReadOnlyList<string> MoreAddresses { get; init; } = [];

    /// <summary>Like <see cref="MoreAddresses"/>, but bound only once the cluster accepts writes and they are free.</summary>
    internal IReadOnlyList<string> TakeoverAddresses { get; init; } = [];

    /// <summary>Addresses that serve only metrics and health checks, without TLS unless they begin with <c>https://</c>.</summary>
    public IReadOnlyList<string> MetricsAddresses { get; init; } = [];

    /// <summary>Unix sockets for clients.</summary>
    internal IReadOnlyList<HttpUrl> Sockets { get; init; } = [];

    /// <summary>Clients are served only at <see cref="Sockets"/>, and <see cref="Address"/> is not bound.</summary>
    internal bool HasOnlySockets { get; init; }

    /// <summary>
    /// Allows other machines to connect without TLS or credentials. Without users, anyone on the network can read and write everything.
    /// </summary>
    public bool InsecureListen { get; init; }

    /// <summary>
    /// Host names that browsers may use without TLS, besides localhost, IP addresses and the node's advertised names. <c>*</c> allows any
    /// name, and with it DNS rebinding. Other programs are not restricted.
    /// </summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>Null: cleartext.</summary>
    public ServerTlsOptions? Tls { get; init; }

    /// <summary>
    /// The maximum number of open connections. Null: 20,000, or fewer if the system's limit of open files requires it.
    /// </summary>
    public int? ConnectionsMax { get; init; }

    /// <summary>The memory limit of the process, if it runs nothing but the node.</summary>
    internal long? ProcessBytesMax { get; init; }

    internal int EffectiveConnectionsMax => ConnectionsMax ?? OpenFileLimit.ConnectionsFor(OpenFileLimit.Current());

    /// <summary>
    /// The maximum number of open peer streams. A cluster has few peers, so more are broken streams that were not noticed yet.
    /// </summary>
    public int PeerConnectionsMax { get; init; } = 256;

    /// <summary>
    /// Takes the sockets of peers before Kestrel reads them. Requires that <see cref="RestFaceOptions.PeerDoor"/> passes its stream
    /// unchanged to <see cref="LutraNode.AcceptPeerAsync"/>.
    /// </summary>
    internal bool DetachesPeers { get; init; }

    /// <summary>
    /// HTTP/2 connections wait for this task. gRPC clients send calls as soon as a server has responded, and a node that is still opening
    /// its data would fail them.
    /// </summary>
    internal Task NodeStarted { get; init; } = Task.CompletedTask;

    /// <summary>How long a new connection may stay silent.</summary>
    public TimeSpan ClassifyTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of connections that have not sent anything yet. By default only <see cref="ConnectionsMax"/> applies.</summary>
    public int UnclassifiedMax { get; init; } = int.MaxValue;

    /// <summary>How long requests may take to finish when the server stops; then their connections are closed.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Null: logs go to standard error, in the format of <see cref="LogFormat"/>.</summary>
    public ILoggerFactory? Logging { get; init; }

    public LogFormat LogFormat { get; init; } = LogFormat.Plain;

    public RestFaceOptions Rest { get; init; } = new();

    /// <summary>
    /// Whether browsers get a console at <c>/console</c>. Where other machines can connect, it needs TLS and authentication.
    /// </summary>
    public bool Console { get; init; } = OptionTable.Console.Default;

    /// <summary>The folder of the lab, which <c>./pack lab</c> makes, to serve at <c>/lab</c> wherever the console is open. Null: none.</summary>
    public string? LabDirectory { get; init; }

    /// <summary>How callers authenticate while the store requires it.</summary>
    public AuthOptions Auth { get; init; } = new();

    public EtcdFaceOptions Etcd { get; init; } = new();

    /// <summary>The options that are rows of <see cref="OptionTable"/> and depend on no others.</summary>
    internal static LutraServerOptions Of(OptionValues values) => new()
    {
        MoreAddresses = values.Get(OptionTable.ListenMore),
        TakeoverAddresses = values.Get(OptionTable.TakeoverListen),
        MetricsAddresses = values.Get(OptionTable.ListenMetrics),
        InsecureListen = values.Get(OptionTable.InsecureListen),
        AllowedHosts = values.Get(OptionTable.AllowedHosts),
        Console = values.Get(OptionTable.Console),
        Etcd = new()
        {
            WatchProgressInterval = values.Get(OptionTable.WatchProgressInterval),
            KeepAliveInterval = values.Get(OptionTable.GrpcKeepaliveInterval),
            KeepAliveTimeout = values.Get(OptionTable.GrpcKeepaliveTimeout),
        },
    };
}
