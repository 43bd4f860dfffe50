using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Browser;
using Lutra.Acceptance.Clients;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Proxies;

/// <summary>Runs a client and the manual's page through real proxies.</summary>
[FullTier]
[Collection(NamespaceNetwork.Collection)]
public sealed class LoadBalancerTests : IDisposable
{
    private const string NginxDefaults = """
        upstream lutra { server db1:2379; server db2:2379; server db3:2379; }
        server { listen 8080; location / { proxy_pass http://lutra; } }
        """;

    private const string Incremented = "incremented ";
    private const string Watched = "watched ";

    private const string Counter = $$"""
        import threading
        client = lutra.Client()
        def watch():
            for batch in client.watch("counter"):
                for change in batch.changes:
                    sys.stdout.write(f"{{Watched}}{change.entry.value};\n")
        threading.Thread(target=watch).start()
        while True:
            sys.stdout.write(f"{{Incremented}}{client.update('counter', lambda count: str(int(count or 0) + 1))};\n")
            time.sleep(0.1)
        """;

    private const string Service = """
        client = lutra.Client()
        client.register("services/web/web-1", "web-1")
        for settings in client.settings("shop/", dict):
            print(settings)
        """;

    private const string Standby = "with lutra.Client().lock('scheduler') as lock: print(f'token {lock.token};')";

    private readonly ProcessFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("nginx", null)]
    [InlineData("haproxy", null)]
    [InlineData("nginx", NginxDefaults)]
    public async Task A_client_and_a_page_go_on_while_nodes_restart_and_are_cut_off(string proxy, string? configuration)
    {
        Tools.Require(proxy);
        Tools.Require("chromium");
        LanguageClients.Require();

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
        var counter = StartPython(url, Counter);
        var settings = StartPython(url, Service);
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
            LutraProcess[] standbys = [.. cluster.All.Select(_ => StartPython(url, Standby))];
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

    private static int[] Numbers(string output, string prefix) =>
        [.. Regex.Matches(output, $@"{prefix}(\d+);").Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))];

    private static async Task<IAsyncDisposable> HoldAsync(ILutraClient client) => await client.Locks.AcquireAsync("scheduler");

    private static async Task<int> TokenAsync(LutraProcess standby)
    {
        await standby.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.True(standby.ExitCode == 0, standby.Output);
        return Assert.Single(Numbers(standby.StandardOutput, "token "));
    }

    private Task QueuedAsync(ILutraClient client, int entries) =>
        Poll.UntilAsync(async () => await client.ListAsync("scheduler/").CountAsync() >= entries, () => folder.Story);

    private LutraProcess StartPython(string url, string code) =>
        folder.Add(LutraProcess.Run(["env", $"LUTRA_ENDPOINTS={url}", "LUTRA_TIMEOUT=2m", .. LanguageClients.Python(code)]));
}
