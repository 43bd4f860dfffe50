using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Browser;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;
using static Lutra.Acceptance.Clients.LanguageExampleTests;

namespace Lutra.Acceptance.Proxies;

/// <summary>Runs the manual's programs through real proxies.</summary>
[FullTier]
[Collection(NamespaceNetwork.Collection)]
public sealed class LoadBalancerTests : IDisposable
{
    private const string NginxDefaults = """
        upstream lutra { server db1:2379; server db2:2379; server db3:2379; }
        server { listen 8080; location / { proxy_pass http://lutra; } }
        """;

    private readonly ProcessFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("nginx", null)]
    [InlineData("haproxy", null)]
    [InlineData("nginx", NginxDefaults)]
    public async Task An_example_the_recipes_and_a_page_go_on_while_nodes_restart_and_are_cut_off(string proxy, string? configuration)
    {
        foreach (var tool in (string[])[proxy, "node", "python3", "chromium"])
            Tools.Require(tool);

        // By default nginx sends the upstream's name as the host, which a node would refuse from a browser.
        await using var cluster = await LinkedCluster.StartAsync(3, configuration is null ? [] : ["--allowed-hosts=lutra"]);
        var url = await LoadBalancer.StartAsync(proxy, configuration, cluster, folder);
        await using var browser = await ConsolePage.OpenAsync(new Uri(url), "");
        await browser.Page.RouteAsync("**/page", route => route.FulfillAsync(new()
        {
            ContentType = "text/html",
            Body = $"<body><script>{LoadBalancer.Block(LoadBalancer.Page, "EventSource")}</script>",
        }));
        await browser.Page.GotoAsync($"{url}/page");
        var counter = Start($"LUTRA_ENDPOINTS={url}", "node", Path.Combine(Repository.Root(), "samples/languages/counter.mjs"));
        var settings = Start("python3", "-c", Recipe("&initial", url, "docs/using/settings.md"));
        Start("node", "--input-type=module", "-e", Recipe("process.argv", url), "register", "web-1");
        await Poll.UntilAsync(async () => await cluster.Client.GetAsync("services/web/web-1") is not null);

        // Every node fails in both ways, so each watch loses the one that it uses.
        foreach (var node in cluster.All)
        {
            await SurviveAsync(node, $"cut-{node}", () => cluster.Weather.Partition((one, other) => one != node && other != node));
            cluster.Weather.Clear();
            await cluster.ReadyAsync(node);
        }

        foreach (var node in cluster.All)
        {
            await SurviveAsync(node, $"killed-{node}", () => cluster.Kill(node));
            cluster.Start(node);
            await cluster.ReadyAsync(node);
        }

        foreach (var numbers in (int[][])[Numbers(counter.StandardOutput, Incremented), Numbers(counter.StandardOutput, Watched)])
            Assert.Equal(Enumerable.Range(numbers[0], numbers.Length), numbers);

        async Task SurviveAsync(int node, string state, Action fail)
        {
            var healthy = cluster.Connect([cluster.Url((node + 1) % 3)], LinkedCluster.Patience);
            var active = await HoldAsync(healthy);
            LutraProcess[] standbys = [.. cluster.All.Select(_ => Start("python3", "-c", Recipe("/locks/", url)))];
            await QueuedAsync(healthy, 4);
            fail();
            await cluster.WritableAsync((node + 1) % 3);
            await healthy.PutAsync("shop/state", state, new WriteOptions(state));
            await active.DisposeAsync();

            var tokens = await Task.WhenAll(standbys.Select(TokenAsync));
            Assert.Distinct(tokens);
            await settings.UntilOutputAsync(state);
            await browser.Text($$"""{"shop/state":"{{state}}"}""").WaitForAsync();
            var count = Numbers(counter.StandardOutput, Incremented).Length + 2;
            await counter.UntilAsync(() => Numbers(counter.StandardOutput, Watched).Any(value => value >= count));
        }
    }

    [Fact]
    public async Task The_lock_recipe_leaves_a_frozen_node()
    {
        Tools.Require("python3");
        await using var cluster = await RealCluster.StartAsync(3);
        var frozen = (await cluster.LeaderAsync() + 1) % 3;
        var other = (frozen + 1) % 3;
        var active = await HoldAsync(cluster.ClientOf(other));
        var standby = Start("python3", "-c", Recipe("/locks/", $"http://{cluster.Address(frozen)}\", \"http://{cluster.Address(other)}"));
        await QueuedAsync(cluster.ClientOf(other), 2);

        cluster.Process(frozen).Pause();
        await active.DisposeAsync();
        await TokenAsync(standby);
        Assert.Empty(await cluster.ClientOf(other).ListAsync("scheduler/").ToListAsync());
    }

    [Fact]
    public async Task Nginx_passes_a_long_token_and_seldom_tries_a_dead_node()
    {
        Tools.Require("nginx");
        await using var cluster = await RealCluster.StartAsync(3);
        var url = $"{await LoadBalancer.StartAsync("nginx", null, cluster, folder)}/version";
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", new string('x', 16_000));
        cluster.Kill(2);
        await cluster.LeaderAsync(except: 2);

        var started = Stopwatch.GetTimestamp();
        for (var request = 0; request < 60; request++)
            await http.GetStringAsync(url);

        var attempts = Regex.Count(folder.Started[^1].Output, $@"connect\(\) failed.*:{cluster.Url(2).Port}/");
        Assert.InRange(attempts, 0, 2 + (Stopwatch.GetElapsedTime(started).TotalSeconds / 10));
    }

    [Fact]
    public async Task A_cache_serves_no_stale_value_and_compression_keeps_compare_and_set_working()
    {
        const string Settings = """
            proxy_cache_path cache keys_zone=all:1m; proxy_cache all; proxy_cache_valid any 1h;
            gzip on; gzip_types application/json; gzip_min_length 0;
            """;
        Tools.Require("nginx");
        await using var cluster = await RealCluster.StartAsync(1);
        var url = $"{await LoadBalancer.StartAsync("nginx", Settings + NginxDefaults, cluster, folder)}/key/a";
        using var http = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip });
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(url)).StatusCode);
        await cluster.Client.PutAsync("a", "first");
        var tag = (await http.GetAsync(url)).EnsureSuccessStatusCode().Headers.ETag!;
        Assert.True(tag.IsWeak);

        http.DefaultRequestHeaders.IfMatch.Add(tag);
        Assert.Equal(HttpStatusCode.OK, (await http.PutAsJsonAsync(url, new { value = "second" })).StatusCode);
        Assert.Equal(HttpStatusCode.PreconditionFailed, (await http.PutAsJsonAsync(url, new { value = "third" })).StatusCode);
        http.DefaultRequestHeaders.IfMatch.Clear();
        Assert.Contains("second", await http.GetStringAsync(url), StringComparison.Ordinal);
    }

    private static string Recipe(string containing, string url, string page = "docs/using/locks.md") =>
        LoadBalancer.Block(page, containing).Replace("http://localhost:2379", url, StringComparison.Ordinal);

    private static async Task<IAsyncDisposable> HoldAsync(ILutraClient client) => await client.Locks.AcquireAsync("scheduler");

    private static async Task<int> TokenAsync(LutraProcess standby)
    {
        await standby.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.True(standby.ExitCode == 0, standby.Output);
        return Assert.Single(Numbers(standby.StandardOutput, "step 2 with token "));
    }

    private Task QueuedAsync(ILutraClient client, int entries) =>
        Poll.UntilAsync(async () => await client.ListAsync("scheduler/").CountAsync() >= entries, () => folder.Story);

    private LutraProcess Start(params string[] command) => folder.Add(LutraProcess.Run(["env", "no_proxy=*", .. command]));
}
