using System.Net;
using System.Net.Http.Headers;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>What an embedded cluster shares with <c>lutra serve</c> beyond the node.</summary>
public sealed class HostFeatureTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-host-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task A_standby_copies_a_source_with_an_initial_password_and_takes_over_its_address()
    {
        var (from, to) = ($"localhost:{LoopbackPorts.Next()}", $"localhost:{LoopbackPorts.Next()}");
        using var source = await StartAsync("source", ("ClientAddress", from), ("InitialRootPassword", "a:b"));
        await NodeOf(source).PutAsync("name", "otter");
        using var http = new HttpClient();
        await Poll.UntilAsync(async () => (await http.GetAsync($"http://{from}/key/name")).StatusCode == HttpStatusCode.Unauthorized);

        using var standby = await StartAsync(
            "standby", ("ClientAddress", to), ("Follow:Endpoints", from), ("Follow:User", "root"), ("Follow:Password", "a:b"),
            ("Follow:TakeoverAddresses", from));
        var node = NodeOf(standby);
        await Poll.UntilAsync(() => node.Revision == NodeOf(source).Revision);
        Assert.Equal("otter", (await node.GetAsync("name"))?.Text());
        Assert.Equal(LutraError.ReadOnly, (await Assert.ThrowsAsync<LutraException>(() => node.PutAsync("name", "x").AsTask())).Error);

        await source.StopAsync();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("root:a:b"u8));
        await Poll.UntilAsync(async () => (await http.PostAsync($"http://{to}/follow/force", null)).IsSuccessStatusCode);
        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync($"http://{from}/key/name")) is null);
        await node.PutAsync("name", "beaver");
    }

    [Fact]
    public async Task Requests_to_the_client_address_reach_the_access_log()
    {
        var (address, log) = ($"localhost:{LoopbackPorts.Next()}", Path.Combine(folder, "access.log"));
        using var host = await StartAsync("logged", ("ClientAddress", address), ("AccessLog", log), ("AccessLogPrefixes", "a/,b/"));
        await NodeOf(host).PutAsync("b/inside", "v");
        using var http = new HttpClient();
        await http.GetAsync($"http://{address}/key/c/other");
        await http.GetAsync($"http://{address}/key/b/remote");
        await Poll.UntilAsync(() => File.ReadAllText(log).Contains("b/remote", StringComparison.Ordinal));
        Assert.Single(await File.ReadAllLinesAsync(log));
    }

    [Fact]
    public Task A_needed_replica_stops_when_the_shutdown_times_out() => StopNeededReplicaAsync(comesBack: false);

    [Fact]
    [FullTier]
    public Task A_needed_replica_stops_when_another_is_back() => StopNeededReplicaAsync(comesBack: true);

    /// <summary>The web server uses up the timeout if a stream is open.</summary>
    [Fact]
    [CheckTier]
    public async Task A_needed_replica_waits_although_other_services_have_used_up_the_timeout()
    {
        using var replicas = new Replicas(3);
        var hosts = await StartTwoOfThreeAsync(replicas);
        await hosts[1].StopAsync(new CancellationToken(canceled: true));
        await Poll.UntilAsync(() => replicas.Log.Lines.Any(line => line.Contains("Not stopping yet", StringComparison.Ordinal)));
        await NodeOf(hosts[1]).Stopped;
    }

    private static async Task<IHost[]> StartTwoOfThreeAsync(Replicas replicas)
    {
        var hosts = await replicas.StartAsync((_, builder) =>
        {
            builder.Configuration["Lutra:KeepMajority"] = "true";
            builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMinutes(2));
        });
        await Task.WhenAll(hosts.Select(host => NodeOf(host).WaitUntilReadyAsync()));
        await hosts[2].StopAsync();
        await Poll.UntilAsync(async () =>
            (await NodeOf(hosts[1]).StatusAsync()).Warnings.Any(warning => warning.Contains("is unreachable", StringComparison.Ordinal)));
        replicas.Log.Lines.Clear();
        return hosts;
    }

    private static async Task StopNeededReplicaAsync(bool comesBack)
    {
        using var replicas = new Replicas(3);
        var hosts = await StartTwoOfThreeAsync(replicas);
        using var timeout = new CancellationTokenSource();
        var stopping = hosts[1].StopAsync(timeout.Token);
        await Poll.UntilAsync(() => replicas.Log.Lines.Any(line => line.Contains("Not stopping yet", StringComparison.Ordinal)));
        await NodeOf(hosts[0]).PutAsync("name", "otter");
        Assert.False(stopping.IsCompleted);

        await (comesBack ? replicas.Build(2).StartAsync() : timeout.CancelAsync());
        await stopping.WaitAsync(TimeSpan.FromMinutes(1));
        await NodeOf(hosts[1]).Stopped.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task The_log_can_have_its_own_directory()
    {
        using var host = await StartAsync("1", ("LogDirectory", $"{folder}/fast"));
        await NodeOf(host).PutAsync("name", "otter");
        Assert.NotEmpty(Directory.GetFiles($"{folder}/fast"));
    }

    [Fact]
    public async Task A_node_in_memory_follows_nothing_and_creates_no_directory()
    {
        using var host = await StartAsync(
            "1", ("InMemory", "true"), ("LogDirectory", $"{folder}/fast"), ("Follow:Endpoints", $"localhost:{LoopbackPorts.Next()}"));
        await NodeOf(host).PutAsync("name", "otter");
        Assert.Empty(Directory.GetFileSystemEntries(folder));
    }

    [Fact]
    public async Task The_default_memtable_shrinks_with_the_memory_limit()
    {
        using var host = await StartAsync("1", ("InMemory", "true"), ("MemoryLimitBytes", "256MiB"));
        Assert.Equal(8 << 20, NodeOf(host).Options.MemtableBytes);
    }

    private static LutraNode NodeOf(IHost host) => host.Services.GetRequiredService<LutraNode>();

    private async Task<IHost> StartAsync(string label, params (string Name, string Value)[] settings)
    {
        settings = [("Directory", folder), ("Label", label), ("BcryptCost", "4"), ("SegmentSizeBytes", "4MiB"), .. settings];
        var builder = Hosts.Create([.. settings.Select(setting => ($"Lutra:{setting.Name}", setting.Value))]);
        builder.AddLutraNode();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
