using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Lutra.Bench.Compare;

namespace Lutra.Bench.Slow;

/// <summary>A cluster of either store whose first node can be impaired. Peers connect through proxies. Needs ss.</summary>
internal sealed class ImpairedCluster : RealCluster
{
    private readonly CancellationTokenSource stopping = new();
    private readonly TcpListener[] proxies;
    private readonly int syncMillis;
    private Task starving = Task.CompletedTask;

    /// <param name="syncMillis">Added to each sync of the first node from its start.</param>
    public ImpairedCluster(ClusterOptions options, int syncMillis)
        : base(options with { More = Stores.EtcdFlags })
    {
        this.syncMillis = syncMillis;
        proxies = [.. All.Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        foreach (var node in All)
        {
            proxies[node].Start();
            _ = AcceptAsync(node);
        }
    }

    /// <summary>Added to each direction of the first node's links.</summary>
    public int LinkMillis { get; set; }

    /// <summary>Nothing passes between the first node and this one.</summary>
    public int? CutFrom { get; set; }

    public override string PeerAddress(int node) => $"{proxies[node].LocalEndpoint}";

    /// <summary>From now on the first node stops for this long, runs for a quarter of that, and so on.</summary>
    public void Starve(int millis) => starving = Task.Run(async () =>
    {
        while (!stopping.IsCancellationRequested)
        {
            Process(0).Pause();
            await Task.Delay(millis);
            Process(0).Continue();
            await Task.Delay(millis / 4);
        }
    });

    public override async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await starving;
        await base.DisposeAsync();
        Array.ForEach(proxies, proxy => proxy.Dispose());
        stopping.Dispose();
    }

    protected override string[] CommandOf(int node)
    {
        var wrapper = node == 0 && syncMillis > 0 ? LoadGenerator.SlowSyncs(syncMillis) : [];
        return [.. wrapper, .. base.CommandOf(node), .. Stores.HttpPortOf(this)];
    }

    private async Task AcceptAsync(int node)
    {
        while (true)
            _ = ForwardAsync(await proxies[node].AcceptTcpClientAsync(stopping.Token), node);
    }

    // Any failure just ends the connection, and the node dials again.
    private async Task ForwardAsync(TcpClient accepted, int node)
    {
        using var near = accepted;
        using var far = new TcpClient();
        await far.ConnectAsync(IPEndPoint.Parse(SecondAddress(node)));
        near.NoDelay = far.NoDelay = true;
        var owner = await Programs.RunAsync("ss", "-Htnp", "src", $"{near.Client.RemoteEndPoint}", "dst", PeerAddress(node));

        // Under its wrapper, the first node has an unknown process id.
        int[] ends = [node, All.FirstOrDefault(each => owner.Contains($"pid={Process(each).Id},", StringComparison.Ordinal))];
        await Task.WhenAny(CopyAsync(near.GetStream(), far.GetStream(), ends), CopyAsync(far.GetStream(), near.GetStream(), ends));
    }

    private Task CopyAsync(NetworkStream from, NetworkStream to, int[] ends)
    {
        var isImpaired = ends.Contains(0);
        var inFlight = Channel.CreateUnbounded<(Task Due, byte[] Bytes)>();
        _ = ReceiveAsync();
        return SendAsync();

        async Task ReceiveAsync()
        {
            try
            {
                var buffer = new byte[64 * 1024];
                while (await from.ReadAsync(buffer) is > 0 and var count)
                    inFlight.Writer.TryWrite((Task.Delay(isImpaired ? LinkMillis : 0), buffer[..count]));
            }
            finally
            {
                inFlight.Writer.Complete();
            }
        }

        async Task SendAsync()
        {
            await foreach (var (due, bytes) in inFlight.Reader.ReadAllAsync())
            {
                await due;
                if (!(isImpaired && CutFrom is { } other && ends.Contains(other)))
                    await to.WriteAsync(bytes);
            }
        }
    }
}
