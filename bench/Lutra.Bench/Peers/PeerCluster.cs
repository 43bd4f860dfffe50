using System.Text.Json;
using Lutra.Bench.Compare;

namespace Lutra.Bench.Peers;

/// <summary>Three nodes of one store, driven by the program in <c>bench/peers</c>.</summary>
internal sealed class PeerCluster : IDisposable
{
    public const int Nodes = 3;

    /// <summary><c>bench/run</c> builds it here.</summary>
    private static readonly string Generator = Path.Combine(AppContext.BaseDirectory, "peers-load");

    private readonly DataDirectory data = new();
    private readonly PeerNode[] nodes;
    private readonly List<LutraProcess> processes = [];

    public PeerCluster(PeerStore store)
    {
        Store = store;
        nodes = [.. Enumerable.Range(1, Nodes).Select(id => new PeerNode(id, Directory.CreateDirectory($"{data.Path}/{id}").FullName))];
    }

    public PeerStore Store { get; }

    /// <summary>That of the largest node.</summary>
    public long ResidentBytes => processes.Max(node => node.Usage.WorkingSet64);

    /// <inheritdoc cref="ResidentBytes"/>
    public long AnonymousBytes => processes.Max(node => node.AnonymousBytes);

    /// <inheritdoc cref="ResidentBytes"/>
    public long PeakBytes => processes.Max(node => node.Usage.PeakWorkingSet64);

    /// <summary>Returns when each node has acknowledged a write.</summary>
    public async Task StartAsync()
    {
        foreach (var node in nodes)
            processes.Add(LutraProcess.Run(Store.Configure(node, nodes)));
        await GenerateAsync("ready", seconds: 90);
    }

    /// <summary>The share of a core that a node uses without load.</summary>
    public async Task<double> IdleCoresAsync(int seconds) => (await GenerateAsync("idle", seconds)).Figure("cpu") / 1e6 / Nodes;

    public Task<JsonElement> RunAsync(PeerWorkload workload, int seconds)
    {
        var (_, operation, callers, connections) = workload;
        return GenerateAsync(operation, seconds, $"-clients={callers}", $"-conns={connections}", $"-ledger={data.Path}/ledger");
    }

    public void Dispose()
    {
        processes.ForEach(process => process.Dispose());
        data.Dispose();
    }

    private async Task<JsonElement> GenerateAsync(string operation, int seconds, params string[] more)
    {
        string[] arguments =
        [
            $"-protocol={Store.Protocol}", $"-op={operation}", $"-time={seconds}s",
            $"-ports={string.Join(',', nodes.Select(node => node.ClientPort))}",
            $"-pids={string.Join(',', processes.Select(process => process.Id))}", .. more,
        ];
        try
        {
            return JsonElement.Parse(await Programs.RunAsync(Generator, arguments));
        }
        catch (InvalidOperationException failure)
        {
            throw new InvalidOperationException($"{Store.Name} failed. Its first node printed:\n{processes[0].Tail(20)}", failure);
        }
    }
}
