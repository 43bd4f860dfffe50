using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class HostedNodeTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-hosted-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task The_node_runs_before_and_after_the_other_services()
    {
        var builder = Hosts.Create(("Lutra:Directory", folder));
        var log = new ListLoggerProvider();
        builder.Logging.AddProvider(log);
        builder.Services.AddHostedService<Visitor>();
        builder.AddLutraNode(settings => settings.SegmentSizeBytes = 4 * 1024 * 1024);
        builder.Services.AddHealthChecks().AddLutra();
        using var host = builder.Build();
        await host.StartAsync();

        var node = host.Services.GetRequiredService<LutraNode>();
        Assert.Same(node, host.Services.GetRequiredService<ILutraClient>());
        Assert.Equal("started", (await node.GetAsync("visitor"))!.Text());
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        await host.StopAsync();
        Assert.True(node.Stopped.IsCompletedSuccessfully);
        Assert.Contains(log.Lines, line => line.StartsWith("Lutra.Node: ", StringComparison.Ordinal));

        await using var again = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder });
        await again.WaitUntilReadyAsync();
        Assert.Equal("stopped", (await again.GetAsync("visitor"))!.Text());
    }

    [Fact]
    public async Task Replicas_of_a_program_are_the_cluster()
    {
        using var replicas = new Replicas(3);
        var hosts = await replicas.StartAsync();
        await Task.WhenAll(hosts.Select(host => host.Services.GetRequiredService<LutraNode>().WaitUntilReadyAsync()));

        await hosts[0].Services.GetRequiredService<ILutraClient>().PutAsync("name", "otter");
        await hosts[0].StopAsync();
        Assert.Equal("otter", (await hosts[1].Services.GetRequiredService<ILutraClient>().GetAsync("name"))!.Text());
    }

    [Fact]
    public async Task The_program_ends_with_an_error_when_its_node_fails()
    {
        using var replicas = new Replicas(2);
        var hosts = await replicas.StartAsync();
        var remaining = hosts[0].Services.GetRequiredService<LutraNode>();
        await remaining.WaitUntilReadyAsync();
        var running = hosts[1].WaitForShutdownAsync();

        // A removed node stops by itself.
        await remaining.ChangeMembersAsync(new RemoveMember("2"));
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => running.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("was removed", failure.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_says_that_a_new_node_refuses_its_clients_for_want_of_users()
    {
        using var replicas = new Replicas(1);
        var services = (await replicas.StartAsync())[0].Services;
        var node = services.GetRequiredService<LutraNode>();
        await node.WaitUntilReadyAsync();
        node.Lifecycle.Users.Require(new("The store is mounted", "do not mount it"));

        var health = Assert.Single((await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries).Value;
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("authentication is not enabled", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_of_a_replica_that_restarts_without_a_majority_says_so()
    {
        using var replicas = new Replicas(2);
        var hosts = await replicas.StartAsync();
        await Task.WhenAll(hosts.Select(host => host.Services.GetRequiredService<LutraNode>().WaitUntilReadyAsync()));
        await Task.WhenAll(hosts.Select(host => host.StopAsync()));

        var alone = replicas.Build(0, builder => builder.AddLutraNode(settings => settings.AutoMembership = true));
        await alone.StartAsync();
        var health = Assert.Single((await alone.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries).Value;
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("a majority of the members", health.Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Lutra:Address", "nowhere", "Address is \"nowhere\"")]
    [InlineData("Lutra:HeartbeatInterval", "00:00:00.001", "HeartbeatInterval is 1")]
    [InlineData("Lutra:HistoryRetention", "10", "10 days")]
    [InlineData("Lutra:HistoryRetention", "24:00:00", "24 days")]
    [InlineData("Lutra:Backup:Destination", "s3://bucket", "add the package Lutra.Backup.S3")]
    [InlineData("Lutra:Backup:KeyFile", "backup.key", "need Backup.Destination")]
    [InlineData("Lutra:Backup:VerifyInterval", "24:00:00", "24 days")]
    [InlineData("Lutra:Backup:To", "backup", "'To'")]
    [InlineData("Lutra:Backup", "backup", "Set Backup:Destination")]
    [InlineData("Lutra:Follow", "localhost:1", "Set Follow:Endpoints")]
    [InlineData("Lutra:Follow:Endpoints", "ftp://localhost:1", "Follow.Endpoints: 'ftp")]
    [InlineData("Lutra:Follow:User", "root", "Follow.User and Follow.Password")]
    [InlineData("Lutra:Follow:CaFile", "ca.pem", "Follow.CaFile needs Follow.Endpoints")]
    [InlineData("Lutra:Follow:CompareInterval", "1ms", "from 1s to 30d")]
    [InlineData("Lutra:Follow:TakeoverAddresses", "localhost:1", "needs ClientAddress")]
    [InlineData("Lutra:InitialRootPassword", "", "InitialRootPassword has 0 bytes")]
    [InlineData("Lutra:Peer", "db1:7101", "'Peer'")]
    [InlineData("Lutra:Peers", "db1:7101,db2:7101", "Label is not set")]
    [InlineData("Lutra:PeerKeyFile", "peer.pem", "TLS needs all of")]
    [InlineData("Lutra:PeerCaFile", "peer.pem", "TLS needs all of")]
    [InlineData("Lutra:ClientAddress", "nowhere", "ClientAddress is \"nowhere\"")]
    [InlineData("Lutra:ClientAddress", "0.0.0.0:2379", "set InsecureListen")]
    [InlineData("Lutra:ClientAddress", "app1:2379", "without TLS")]
    [InlineData("Lutra:InsecureListen", "true", "ClientAddress, which is not set")]
    [InlineData("Lutra:AllowedHosts:0", "app1", "AllowedHosts applies to ClientAddress")]
    [InlineData("Lutra:AllowedHosts", "app1, app2:80", "AllowedHosts has \"app2:80\"")]
    [InlineData("Lutra:KeyFile", "key.pem", "both CertFile and KeyFile")]
    [InlineData("Lutra:Timeout", "5s", "'Timeout'")]
    [InlineData("Lutra:RequestTimeout", "7", "reads as 7 days")]
    [InlineData("Lutra:ClientCertAuth", "true", "needs TrustedCaFile")]
    public async Task Invalid_settings_stop_the_host_at_its_start(string setting, string value, string told)
    {
        var builder = Hosts.Create(("Lutra:Directory", folder), (setting, value));
        builder.AddLutraNode();
        using var host = builder.Build();
        var refused = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());
        Assert.Contains(told, refused.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder));
    }

    [Fact]
    public void Sizes_and_durations_take_units_and_a_client_shares_the_section()
    {
        var builder = Hosts.Create(
            ("Lutra:MemoryLimitBytes", "512MiB"), ("Lutra:HistoryRetention", "7d"), ("Lutra:RequestTimeout", "1m30s"),
            ("Lutra:Endpoints", "db1:2379"), ("Lutra:Timeout", "500ms"));
        builder.AddLutraNode().AddKeyedLutraClient("lutra");
        using var host = builder.Build();

        var node = host.Services.GetRequiredService<IOptions<LutraNodeSettings>>().Value;
        Assert.Equal((512L << 20, TimeSpan.FromDays(7), 90), (node.MemoryLimitBytes, node.HistoryRetention, node.RequestTimeout.TotalSeconds));
        var client = host.Services.GetRequiredService<IOptionsMonitor<LutraClientSettings>>().Get("lutra");
        Assert.Equal(("db1:2379", TimeSpan.FromMilliseconds(500)), (Assert.Single(client.Endpoints), client.Timeout));
    }

    [Fact]
    public void Every_option_of_a_node_has_a_setting_with_the_same_default()
    {
        var (settings, defaults) = (new LutraNodeSettings(), new LutraNodeOptions());
        Assert.Equal((defaults with { Peers = settings.ToOptions().Peers }).ToString(), settings.ToOptions().ToString());
        string[] renamed = [nameof(LutraNodeOptions.PeerTls)];
        var options = typeof(LutraNodeOptions).GetProperties().Where(option => option.SetMethod?.IsPublic == true).Select(option => option.Name);
        Assert.Empty(options.Except(renamed).Except(typeof(LutraNodeSettings).GetProperties().Select(setting => setting.Name)));
    }

    private sealed class Visitor(ILutraClient store) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken) => await store.PutAsync("visitor", "started", cancellationToken: cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken) => await store.PutAsync("visitor", "stopped", cancellationToken: cancellationToken);
    }
}
