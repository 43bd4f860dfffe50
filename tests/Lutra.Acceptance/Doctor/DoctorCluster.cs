using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Acceptance.Doctor;

/// <summary>A finding as <c>lutra doctor</c> gets it.</summary>
internal sealed record Finding(string Level, string Text, string Advice, string? Command);

/// <summary>A cluster as its operator sees it, with nodes numbered from 1. A test breaks it, and cures it as doctor advises.</summary>
internal sealed partial class DoctorCluster : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ProcessFolder folder = new();
    private readonly RealCluster cluster;
    private HttpClient? http;

    public DoctorCluster(int nodes = 3)
    {
        Nodes = [.. Enumerable.Range(1, nodes)];
        cluster = new RealCluster(new ClusterOptions(nodes) { Folder = folder.Path, Host = "127.0.0.1", CallTimeout = Timeout });
        CommandOf = node => ["serve", $"--id={node}", $"--addr={Address(node)}", $"--dir={DirectoryOf(node)}", Peers(Address)];
    }

    public IReadOnlyList<int> Nodes { get; }

    /// <summary>The arguments that start a node.</summary>
    public Func<int, string[]> CommandOf { get; set; }

    /// <summary>How clients connect; null: in cleartext.</summary>
    public ClientTlsOptions? Tls { get => cluster.Tls; set => cluster.Tls = value; }

    public LutraProcess this[int node] => cluster.Process(node - 1);

    /// <summary>Starts a healthy cluster that node 1 leads.</summary>
    public static async Task<DoctorCluster> StartAsync(int nodes = 3, params string[] options)
    {
        var cluster = new DoctorCluster(nodes);
        try
        {
            await cluster.StartAllAsync(options);
            await cluster.LeadWithFirstAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public string PathOf(string name) => Path.Combine(folder.Path, name);

    public string DirectoryOf(int node) => PathOf($"data{node}");

    public string Address(int node) => cluster.Address(node - 1);

    /// <summary>For layouts in which peers have a port of their own.</summary>
    public string PeerAddress(int node) => cluster.SecondAddress(node - 1);

    public void SeparatePeerPorts() => CommandOf = node =>
    [
        "serve", $"--id={node}", $"--addr={Address(node)}", $"--dir={DirectoryOf(node)}", $"--peer-addr={PeerAddress(node)}",
        Peers(PeerAddress),
    ];

    public void AddOptions(Func<int, string[]> options)
    {
        var command = CommandOf;
        CommandOf = node => [.. command(node), .. options(node)];
    }

    public Uri Url(int node) => cluster.Url(node - 1);

    public LutraClient Client(int node) => cluster.ClientOf(node - 1);

    public LutraProcess Start(int node, params string[] options) => StartUnder([], node, options);

    /// <summary>Kills the node's previous process, if there is one.</summary>
    public LutraProcess StartUnder(string[] wrapper, int node, params string[] options) =>
        cluster.StartCommand(node - 1, [.. wrapper, .. LutraProcess.Program, .. CommandOf(node), .. options]);

    /// <summary>Starts a node with another program, such as an earlier release.</summary>
    public void StartWith(string[] program, int node) => cluster.StartCommand(node - 1, [.. program, .. CommandOf(node)]);

    /// <summary>Starts a process that is not one of the nodes.</summary>
    public LutraProcess Run(string[] wrapper, string[] arguments) => folder.Add(LutraProcess.Under(wrapper, arguments));

    public async Task StartAllAsync(params string[] options)
    {
        foreach (var node in Nodes)
            Start(node, options);
        await HealthyAsync();
    }

    /// <summary>Makes node 1 the leader, so that a test can choose the role of its victim.</summary>
    public async Task LeadWithFirstAsync()
    {
        if ((await Client(1).StatusAsync()).Role != NodeRole.Leader)
            await Client(1).MoveLeaderAsync("1");
    }

    /// <summary>The findings of one run, without those about the disk of this machine and the backup that tests do not make.</summary>
    public async Task<Finding[]> FindingsAsync(int at = 1)
    {
        var reply = await Http().GetFromJsonAsync<Reply>(new Uri(Url(at), "/doctor"));
        return [.. reply!.Findings.Where(finding => !AboutTheSetup().IsMatch(finding.Text))];
    }

    /// <summary>Waits for a finding whose text and advice match the patterns.</summary>
    public async Task<Finding> FindsAsync(string text, string advice = "", int at = 1)
    {
        return (await UntilAsync(at, $"'{text}' with '{advice}'", findings => findings.Any(Matches))).First(Matches);

        bool Matches(Finding finding) => Regex.IsMatch(finding.Text, text) && Regex.IsMatch(finding.Advice, advice);
    }

    /// <summary>Waits until no node has a finding, and each accepts a write.</summary>
    public async Task HealthyAsync()
    {
        foreach (var node in Nodes)
            await UntilAsync(node, "no findings", findings => findings.Length == 0);
        foreach (var node in Nodes)
            await Client(node).PutAsync("healthy", "yes");
    }

    /// <summary>Runs a printed command in a shell. Only the address of the cluster is added, as an operator's environment would.</summary>
    public Task RunAsPrintedAsync(string? command) => LutraProcess.SucceedAsync(InShell(command));

    /// <summary>The same for a command that starts a node.</summary>
    public void StartAsPrinted(int node, string? command) => cluster.StartCommand(node - 1, InShell(command));

    public HttpClient Http() =>
        http ??= new HttpClient(new SocketsHttpHandler { SslOptions = (Tls ?? new()).Load(), UseProxy = false }) { Timeout = Timeout };

    public async ValueTask DisposeAsync()
    {
        http?.Dispose();
        await cluster.DisposeAsync();
        folder.Dispose();
    }

    private string[] InShell(string? command)
    {
        Assert.NotNull(command);
        var program = string.Join(' ', LutraProcess.Program.Select(word => $"'{word}'"));
        var endpoints = $"export LUTRA_ENDPOINTS={Url(1)} ETCDCTL_ENDPOINTS={Url(1)}";
        return ["sh", "-c", $"cd '{folder.Path}'; lutra() {{ {program} \"$@\"; }}; {endpoints}; {command}"];
    }

    private string Peers(Func<int, string> address) => $"--peers={string.Join(',', Nodes.Select(node => $"{node}={address(node)}"))}";

    private async Task<Finding[]> UntilAsync(int at, string wanted, Func<Finding[], bool> holds)
    {
        using var limit = new CancellationTokenSource(Timeout);
        while (true)
        {
            string seen;
            try
            {
                var findings = await FindingsAsync(at);
                if (holds(findings))
                    return findings;
                seen = string.Join('\n', findings.AsEnumerable());
            }
            catch (HttpRequestException starting)
            {
                seen = starting.Message;
            }

            Assert.False(
                limit.IsCancellationRequested || this[at].HasExited,
                $"Wanted {wanted} at node {at}, but got:\n{seen}\n{cluster.Output}\n{folder.Story}");
            await Task.Delay(100);
        }
    }

    [GeneratedRegex(@"^The disk of node \S+ (is slow|is nearly full|will be full)|^The cluster has no backup")]
    private static partial Regex AboutTheSetup();

    private sealed record Reply(Finding[] Findings);
}
