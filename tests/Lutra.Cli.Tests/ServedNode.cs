using System.Text.RegularExpressions;
using Lutra.Server;

namespace Lutra.Cli.Tests;

/// <summary>A node with a server on a free port and its own folder.</summary>
internal sealed class ServedNode : IAsyncDisposable
{
    private readonly string folder;
    private readonly LutraServer server;

    private ServedNode(string folder, LutraNode node, LutraServer server) => (this.folder, Node, this.server) = (folder, node, server);

    public LutraNode Node { get; }

    public string Address => $"127.0.0.1:{server.Address.Port}";

    public static async Task<ServedNode> StartAsync(
        Func<LutraNodeOptions, LutraNodeOptions>? configure = null, int transactionOperationsMax = LutraLimits.TransactionOperationsMax)
    {
        var folder = Directory.CreateTempSubdirectory("lutra-served-").FullName;

        // The advertised address must be the real one, because commands such as status connect to it.
        var address = $"127.0.0.1:{LoopbackPorts.Next()}";
        var options = new LutraNodeOptions { Directory = folder, Address = address, BcryptCost = 4 };
        var node = await LutraNode.StartAsync(configure?.Invoke(options) ?? options);
        var server = await LutraServer.StartAsync(node, new LutraServerOptions
        {
            Address = address,
            Etcd = new() { TransactionOperationsMax = transactionOperationsMax },
        });
        await node.WaitUntilReadyAsync();
        return new ServedNode(folder, node, server);
    }

    /// <summary>How often a gRPC method, such as Range, has been called. Needs a store without users.</summary>
    public Task<int> CountCallsAsync(string method) => MetricAsync("grpc_server_started_total", $"grpc_method=\"{method}\"");

    /// <summary>The first series of a metric that has the label. Needs a store without users.</summary>
    public async Task<int> MetricAsync(string name, string label)
    {
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(new Uri($"http://{Address}/metrics"));
        return int.Parse(Regex.Match(metrics, $@"{name}\{{.*{label}.*\}} (\d+)").Groups[1].Value);
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await Node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
