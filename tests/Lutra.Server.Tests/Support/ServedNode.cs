using Lutra.Server.Auth;
using Lutra.Server.Etcd;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Server.Tests.Support;

/// <summary>A real node with a real server on one port. The address is known before they start, so that peers can be told of it.</summary>
internal sealed class ServedNode(EtcdFaceOptions? etcd = null, AuthOptions? auth = null, ServerTlsOptions? tls = null) : IAsyncDisposable
{
    // Long timeouts, because a busy machine may stand still for seconds.
    private const int PatientMillis = 120_000;

    private LutraNode? node;
    private LutraServer? server;

    public LutraNode Node => node ?? throw new InvalidOperationException("The node has not started.");

    public LutraServer Server => server ?? throw new InvalidOperationException("The server has not started.");

    public int Port { get; } = LoopbackPorts.Next();

    public string Address => $"127.0.0.1:{Port}";

    /// <summary>Starts the node in <paramref name="directory"/>, or restarts it.</summary>
    /// <param name="peerAddress">The address for its peers; null: the address for clients.</param>
    public async Task StartAsync(
        string directory, string label = "1", IReadOnlyList<string>? peers = null, int bcryptCost = 4,
        int requestTimeoutMillis = PatientMillis, string? peerAddress = null, bool join = false, long? requestBytesMax = null,
        PeerTlsOptions? peerTls = null)
    {
        await DisposeAsync();
        node = await LutraNode.StartAsync(new()
        {
            Label = label,
            LabelGiven = peers is not null,
            Directory = directory,
            Address = Address,
            PeerAddress = peerAddress,
            Peers = peers ?? [],
            Join = join,
            PeerTls = peerTls,
            SegmentSizeBytes = 4 * 1024 * 1024,
            BcryptCost = bcryptCost,
            RequestTimeoutMillis = requestTimeoutMillis,
            RequestBytesMax = requestBytesMax ?? new LutraNodeOptions().RequestBytesMax,
        });
        server = await LutraServer.StartAsync(node, new LutraServerOptions
        {
            Address = Address,
            ClassifyTimeout = TimeSpan.FromSeconds(120),
            Etcd = etcd ?? new(),
            Auth = auth ?? new(),
            Tls = tls,
            DetachesPeers = true,
            Rest = new() { PeerDoor = node.AcceptPeerAsync },
        });
    }

    public async ValueTask DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        if (node is not null)
            await node.DisposeAsync();
        (server, node) = (null, null);
    }
}
