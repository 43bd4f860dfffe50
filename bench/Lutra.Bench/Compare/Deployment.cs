namespace Lutra.Bench.Compare;

/// <summary>Starts either store with the same flags of etcd, and mutual TLS for clients and peers.</summary>
/// <param name="RoundTripMillis">The delay that a proxy adds between the nodes; 0 for no proxy.</param>
internal sealed record Deployment(int Nodes, int RoundTripMillis)
{
    public Task<RealCluster> StartEtcdAsync(string folder, params string[] more) => StartAsync([Stores.EtcdProgram], folder, more);

    public Task<RealCluster> StartLutraAsync(string lutra, string folder, params string[] more) =>
        StartAsync([.. LutraProcess.CommandOf(lutra), "etcd"], folder, more);

    public Task<RealCluster> StartAsync(string[] program, string folder, string[] more)
    {
        var options = ClusterOptions.Etcd(Nodes, program) with { Folder = folder, Tls = MutualTls.ClientsAndPeers };
        return new Deployed(options, RoundTripMillis) { More = [.. Stores.EtcdFlags, .. more] }.StartedAsync<RealCluster>();
    }

    private sealed class Deployed : RealCluster
    {
        private readonly string[]? delayed;
        private readonly LutraProcess? proxy;

        public Deployed(ClusterOptions options, int roundTripMillis)
            : base(options)
        {
            if (roundTripMillis == 0)
                return;
            delayed = [.. All.Select(_ => $"{options.Host}:{LoopbackPorts.Next()}")];
            var links = string.Join(',', All.Select(node => $"{delayed[node]}={SecondAddress(node)}"));
            proxy = LoadGenerator.Start(links, $"-op=delay -rtt={roundTripMillis}ms -max-time=15m");
        }

        public override string PeerAddress(int node) => delayed?[node] ?? base.PeerAddress(node);

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            proxy?.Dispose();
        }

        protected override string[] CommandOf(int node) => [.. base.CommandOf(node), .. Stores.HttpPortOf(this)];
    }
}
