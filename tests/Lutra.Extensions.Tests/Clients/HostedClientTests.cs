using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Clients;

public sealed class HostedClientTests(RunningStore store)
{
    [Theory]
    [InlineData("lutra:Endpoints")]
    [InlineData("lutra:Endpoints:0")]
    [InlineData("ConnectionStrings:lutra")]
    public async Task A_client_finds_its_servers_in_the_configuration(string setting)
    {
        var builder = Hosts.Create((setting, store.Address), ("lutra:Timeout", "00:00:20"));
        builder.AddLutraClient("lutra");
        using var host = builder.Build();
        await host.StartAsync();

        var client = host.Services.GetRequiredService<ILutraClient>();
        await client.PutAsync("hosted/client", setting);
        Assert.Equal(setting, (await store.Node.GetAsync("hosted/client"))!.Text());
        Assert.Equal(TimeSpan.FromSeconds(20), host.Services.GetRequiredService<IOptionsMonitor<LutraClientSettings>>().Get("lutra").Timeout);
        await host.StopAsync();
    }

    [Fact]
    public async Task Several_stores_are_told_apart_by_their_keys()
    {
        var builder = Hosts.Create(("orders:Endpoints", store.Address), ("stock:Endpoints", store.Address), ("stock:Transport", "Rest"));
        builder.AddKeyedLutraClient("orders").AddKeyedLutraClient("stock", settings => settings.AddIdempotencyKeys = true);
        using var host = builder.Build();
        await host.StartAsync();

        var (orders, stock) = (host.Services.GetRequiredKeyedService<ILutraClient>("orders"), host.Services.GetRequiredKeyedService<ILutraClient>("stock"));
        Assert.NotSame(orders, stock);
        await orders.PutAsync("hosted/orders", "7");
        Assert.Equal("7", (await stock.GetAsync("hosted/orders"))!.Text());
        Assert.Null(host.Services.GetService<ILutraClient>());
    }

    [Theory]
    [InlineData("lutra:Timeout", "00:00:05", "Endpoints is empty")]
    [InlineData("lutra:Endpoints", "no port:", "is not a valid endpoint")]
    [InlineData("lutra:Timeout", "10", "reads as 10 days")]
    [InlineData("lutra:Endpoint", "localhost:1", "'Endpoint'")]
    public async Task Invalid_settings_stop_the_host_at_its_start(string setting, string value, string told)
    {
        var builder = Hosts.Create((setting, value));
        builder.AddLutraClient("lutra");
        using var host = builder.Build();
        var refused = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());
        Assert.Contains(told, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other", null)]
    [InlineData("lutra:Endpoints", "https://db1.example.org:2379")]
    [InlineData("ConnectionStrings:lutra", "db1.example.org:2379")]
    public async Task A_test_can_replace_the_client_by_a_node_in_memory(string setting, string? value)
    {
        (string, string?)[] login = value is null ? [] : [("lutra:User", "shop"), ("lutra:CaFile", "missing.crt")];
        var builder = Hosts.Create([(setting, value), .. login]);
        builder.AddLutraClient("lutra");
        builder.Services.AddLutraNode(settings => settings.InMemory = true);
        using var host = builder.Build();
        await host.StartAsync();

        var client = Assert.IsType<LutraNode>(host.Services.GetRequiredService<ILutraClient>());
        Assert.Equal(1, await client.IncrementAsync("visits"));
        await host.StopAsync();
    }

    [Fact]
    public async Task Invalid_settings_stop_the_host_also_if_the_client_is_decorated()
    {
        var builder = Hosts.Create();
        builder.AddLutraClient("lutra");
        var create = builder.Services.Last(service => service.ServiceType == typeof(ILutraClient)).ImplementationFactory!;
        builder.Services.AddSingleton<ILutraClient>(provider => new OlderClient((ILutraClient)create(provider)));
        using var host = builder.Build();
        await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
    }

    [Fact]
    public void TLS_settings_mean_TLS()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-ca-");
        var file = Path.Combine(folder.FullName, "ca.crt");
        using var key = ECDsa.Create();
        using var ca = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(file, ca.ExportCertificatePem());

        var options = new LutraClientSettings { Endpoints = ["db1:2379"], CaFile = file }.ToOptions();
        Assert.Equal(new Uri("https://db1:2379"), Assert.Single(options.Endpoints));
        var plain = new LutraClientSettings { Endpoints = ["db1:2379", "http://db2:2379"], CaFile = file };
        Assert.Contains("Write https://db2:2379, or remove CaFile", Assert.Throws<LutraException>(plain.ToOptions).Message);
        var inCode = new LutraClientOptions { Endpoints = Endpoints.ParseList("db1:2379"), Tls = options.Tls };
        Assert.Contains("Write https://db1:2379, or remove Tls", Assert.Throws<LutraException>(inCode.Validate).Message);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_health_check_tells_whether_the_store_answers()
    {
        var builder = Hosts.Create(("lutra:Endpoints", store.Address), ("gone:Endpoints", $"localhost:{LoopbackPorts.Next()}"));
        builder.AddLutraClient("lutra").AddKeyedLutraClient("gone", settings => settings.ConnectTimeout = TimeSpan.Zero);
        builder.Services.AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1)).AddLutra("gone", timeout: TimeSpan.FromMinutes(1));
        using var host = builder.Build();

        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, report.Entries["lutra"].Status);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["gone"].Status);
        Assert.Contains("cannot be reached", report.Entries["gone"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_fails_for_a_stalled_disk_although_reads_succeed()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(new StalledDisk(node)).AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        using var host = builder.Build();

        var entry = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"];
        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        Assert.EndsWith(": stalled.", entry.Description, StringComparison.Ordinal);
    }

    private sealed class StalledDisk(ILutraClient node) : OlderClient(node), ILutraClient
    {
        async ValueTask<NodeStatus> ILutraClient.StatusAsync(CancellationToken cancellationToken) =>
            await StatusAsync(cancellationToken) with { IsDiskStalled = true, Health = "stalled" };
    }
}
