using System.Diagnostics;
using Lutra.Client;

namespace Lutra.Acceptance.Links;

/// <summary>
/// Real nodes in their own processes, which know each other by the addresses of proxies, so that each direction of each link has its own
/// state. Clients connect directly or through the same proxies.
/// </summary>
internal sealed class LinkedCluster : RealCluster
{
    private readonly LinkProxy[] proxies;

    public LinkedCluster(ClusterOptions options)
        : base(options with { CallTimeout = TimeSpan.FromSeconds(4), WaitTimeout = Patience })
    {
        Weather = new Weather(Nodes);
        proxies = new LinkProxy[Nodes];
        foreach (var node in All)
            proxies[node] = new LinkProxy(node, Url(node).Port, Weather, port => Array.FindIndex(proxies, proxy => proxy?.Port == port));
    }

    /// <summary>
    /// How long writes may be impossible. Generous, because slow machines cannot meet promise P3; the value is only recorded.
    /// </summary>
    public static TimeSpan Patience => TimeSpan.FromSeconds(90);

    public Weather Weather { get; }

    /// <summary>Runs each node in its own network namespace without proxies; null: all on the loopback address, with proxies.</summary>
    public NamespaceNetwork? Network { get; init; }

    /// <summary>Whether requests of clients go through the proxies too.</summary>
    public bool ClientsThroughProxies { get; init; }

    public IReadOnlyList<LutraClient> Clients => field ??= [.. All.Select(ClientOf)];

    public static new Task<LinkedCluster> StartAsync(int nodes, params string[] more) =>
        StartAsync(new ClusterOptions(nodes) { More = more });

    public static Task<LinkedCluster> StartAsync(ClusterOptions options) => new LinkedCluster(options).StartedAsync();

    public override string Address(int node) => Network is null ? base.Address(node) : $"{Network.HostOf(node)}:{NamespaceNetwork.Port}";

    public override string PeerAddress(int node) => Network is null ? $"localhost:{proxies[node].Port}" : Address(node);

    public override Uri Url(int node) => ClientsThroughProxies ? new($"http://{PeerAddress(node)}") : base.Url(node);

    public override string FolderOf(int node) => Options.FolderOf?.Invoke(node) ?? Path.Combine(Folder, $"{node + 1}");

    /// <param name="wrapper">A program with options that runs the node, such as strace.</param>
    public void StartUnder(int node, params string[] wrapper) => StartCommand(node, [.. wrapper, .. CommandOf(node)]);

    /// <summary>
    /// Waits until the node answers a linearizable read or ends. False if it ended, which requires the right exit code and no stack trace.
    /// </summary>
    public async Task<bool> StartsAsync(int node)
    {
        if (await this.ReadyOrExitedAsync(node))
            return true;
        await Process(node).ExitedAsync(Patience);
        Assert.NotEqual(0, Process(node).ExitCode);
        Assert.DoesNotContain("   at ", Process(node).Output, StringComparison.Ordinal);
        return false;
    }

    /// <summary>The time until a write is acknowledged by any of <paramref name="nodes"/> (default: all).</summary>
    public async Task<TimeSpan> WritableAsync(params int[] nodes)
    {
        var started = Stopwatch.GetTimestamp();
        using var done = new CancellationTokenSource(Patience);
        var tries = (nodes.Length > 0 ? nodes : All).Select(async node =>
        {
            while (!done.IsCancellationRequested)
            {
                try
                {
                    using var soon = CancellationTokenSource.CreateLinkedTokenSource(done.Token);
                    soon.CancelAfter(TimeSpan.FromSeconds(1));
                    await ClientOf(node).PutAsync("writable?", "yes", cancellationToken: soon.Token);
                    return true;
                }
                catch (Exception notYet) when (notYet is LutraException or OperationCanceledException)
                {
                    await Task.Delay(10, CancellationToken.None);
                }
            }

            return false;
        }).ToArray();
        var first = await Task.WhenAny(tries);
        var took = Stopwatch.GetElapsedTime(started);
        await done.CancelAsync();
        await Task.WhenAll(tries);
        Assert.True(await first, $"No write was acknowledged within {Patience}:\n{Output}");
        return took;
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Array.ForEach(proxies, proxy => proxy.Dispose());
    }

    protected override string[] CommandOf(int node) =>
    [
        .. Network?.EnterOf(node) ?? [], .. base.CommandOf(node), $"--listen={Address(node)}",
        $"--insecure-listen={(Network is null ? "false" : "true")}",
    ];
}
