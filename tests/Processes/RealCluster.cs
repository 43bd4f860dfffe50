using System.Collections.Concurrent;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Testing;

/// <summary>
/// The processes of one cluster of Lutra or etcd, for tests and benchmarks. Nodes are numbered from 0. A subclass may put links between
/// them by overriding their addresses.
/// </summary>
internal class RealCluster : IAsyncDisposable
{
    private readonly (int Client, int Peer)[] ports;
    private readonly LutraProcess?[] processes;
    private readonly ConcurrentDictionary<int, LutraClient> nodeClients = [];
    private readonly ConcurrentBag<LutraClient> clients = [];

    /// <summary>Reserves ports and a folder, and starts nothing.</summary>
    public RealCluster(ClusterOptions options)
    {
        (Options, Program, More) = (options, options.Program, options.More);
        Folder = options.Folder ?? Directory.CreateTempSubdirectory("lutra-cluster-").FullName;
        processes = new LutraProcess?[options.Nodes];
        ports = [.. All.Select(_ => (LoopbackPorts.Next(), LoopbackPorts.Next()))];
        if (options.Tls != MutualTls.None)
            Tls = new ClientTlsOptions { Files = ClusterCertificates.Write(Folder) };
    }

    public ClusterOptions Options { get; }

    /// <summary>The program of the nodes that start next.</summary>
    public string[] Program { get; set; }

    /// <summary>The additional options of the nodes that start next.</summary>
    public string[] More { get; set; }

    /// <summary>How clients connect; null: in cleartext.</summary>
    public ClientTlsOptions? Tls { get; set; }

    public string Folder { get; }

    public int Nodes => processes.Length;

    public IEnumerable<int> All => Enumerable.Range(0, Nodes);

    public IReadOnlyList<string> Addresses => [.. All.Select(Address)];

    public IReadOnlyList<Uri> Urls => [.. All.Select(Url)];

    /// <summary>The value of <c>--endpoints</c>.</summary>
    public string Endpoints => string.Join(',', Urls.Select(url => url.GetLeftPart(UriPartial.Authority)));

    /// <summary>The option that lists all nodes.</summary>
    public string Peers => Options.HasEtcdFlags
        ? $"--initial-cluster={string.Join(',', All.Select(node => $"{Options.NameOf(node)}={PeerScheme}://{PeerAddress(node)}"))}"
        : $"--peers={string.Join(',', All.Select(node => $"{Options.NameOf(node)}={PeerAddress(node)}"))}";

    /// <summary>A client of all nodes.</summary>
    public virtual LutraClient Client => field ??= Connect(Urls, TimeSpan.FromMinutes(2));

    public IReadOnlyList<LutraProcess> Processes => [.. processes.OfType<LutraProcess>()];

    public string Output => string.Join("\n\n", All.Select(node => $"Node {Options.NameOf(node)}:\n{processes[node]?.Output}"));

    private string PeerScheme => Options.Tls == MutualTls.ClientsAndPeers ? "https" : "http";

    public static Task<RealCluster> StartAsync(int nodes, params string[] more) => StartAsync(nodes, LutraProcess.Program, more);

    public static Task<RealCluster> StartAsync(int nodes, string[] program, params string[] more) =>
        new RealCluster(new(nodes) { Program = program, More = more }).StartedAsync();

    /// <summary>Where a node listens for clients.</summary>
    public virtual string Address(int node) => $"{Options.Host}:{ports[node].Client}";

    /// <summary>Where a node listens for peers if they have a port of their own, as with etcd's flags.</summary>
    public string SecondAddress(int node) => $"{Options.Host}:{ports[node].Peer}";

    /// <summary>What the other nodes dial.</summary>
    public virtual string PeerAddress(int node) => Options.HasEtcdFlags ? SecondAddress(node) : Address(node);

    /// <summary>What clients dial.</summary>
    public virtual Uri Url(int node) => new($"{(Tls is null ? "http" : "https")}://{Address(node)}");

    /// <summary>The folder that contains a node's data directory.</summary>
    public virtual string FolderOf(int node) => Options.FolderOf?.Invoke(node) ?? Folder;

    public string DataDirectory(int node) => Path.Combine(FolderOf(node), Options.NameOf(node));

    public LutraProcess Process(int node) => processes[node] ?? throw new InvalidOperationException($"Node {node + 1} was never started.");

    public bool IsRunning(int node) => processes[node] is { HasExited: false };

    /// <summary>A client of only this node.</summary>
    public LutraClient ClientOf(int node) => nodeClients.GetOrAdd(node, _ => Connect([Url(node)], Options.CallTimeout));

    /// <summary>A client that ends with the cluster.</summary>
    public LutraClient Connect(IReadOnlyList<Uri> urls, TimeSpan timeout, ClientCredentials? credentials = null)
    {
        var client = new LutraClient(new LutraClientOptions { Endpoints = urls, Tls = Tls, Timeout = timeout, Credentials = credentials });
        clients.Add(client);
        return client;
    }

    /// <summary>Starts a node, and kills its previous process.</summary>
    public LutraProcess Start(int node, params string[] more) => StartCommand(node, [.. CommandOf(node), .. more]);

    /// <inheritdoc cref="Start"/>
    public LutraProcess StartCommand(int node, string[] command)
    {
        processes[node]?.Dispose();
        return processes[node] = LutraProcess.Run(command);
    }

    public void StartAll()
    {
        foreach (var node in All)
            Start(node);
    }

    public void Kill(int node) => processes[node]?.Kill();

    public void KillAll() => Array.ForEach(processes, process => process?.Kill());

    /// <summary>Waits until every node answers a linearizable read.</summary>
    public virtual Task ReadyAsync() => Task.WhenAll(All.Select(node => this.ReadyAsync(node)));

    /// <summary>Sends JSON to the first node, as curl does, and returns the response.</summary>
    public async Task<string> PostAsync(string path, string body)
    {
        using var http = new HttpClient { BaseAddress = Url(0), Timeout = Options.WaitTimeout };
        using var content = new StringContent(body, new System.Net.Http.Headers.MediaTypeHeaderValue("application/json"));
        using var response = await http.PostAsync(path, content);
        return await response.Content.ReadAsStringAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        Array.ForEach(processes, process => process?.Dispose());
        foreach (var client in clients)
            await client.DisposeAsync();
        if (Options.Folder is null)
            Directory.Delete(Folder, recursive: true);
    }

    protected virtual string[] CommandOf(int node) =>
        [.. Program, .. Options.HasEtcdFlags ? EtcdFlags(node) : ServeFlags(node), .. TlsFlags(), .. More];

    private string[] ServeFlags(int node) =>
    [
        "serve", $"--id={Options.NameOf(node)}", $"--addr={PeerAddress(node)}", $"--dir={FolderOf(node)}",
        .. Nodes == 1 ? Array.Empty<string>() : [Peers],
    ];

    private string[] EtcdFlags(int node)
    {
        var url = Url(node).GetLeftPart(UriPartial.Authority);
        return
        [
            $"--name={Options.NameOf(node)}", $"--data-dir={DataDirectory(node)}", Peers,
            $"--listen-client-urls={url}", $"--advertise-client-urls={url}",
            $"--listen-peer-urls={PeerScheme}://{SecondAddress(node)}", $"--initial-advertise-peer-urls={PeerScheme}://{PeerAddress(node)}",
        ];
    }

    private string[] TlsFlags()
    {
        return Options.Tls switch
        {
            MutualTls.None => [],
            MutualTls.Clients => Flags("--", Tls!.Files!),
            _ => [.. Flags("--", Tls!.Files!), .. Flags("--peer-", Tls.Files!)],
        };

        static string[] Flags(string prefix, TlsFiles files) =>
        [
            $"{prefix}cert-file={files.CertificateFile}", $"{prefix}key-file={files.KeyFile}",
            $"{prefix}trusted-ca-file={files.TrustedCaFile}", $"{prefix}client-cert-auth=true",
        ];
    }
}
