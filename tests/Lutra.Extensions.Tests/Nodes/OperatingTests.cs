using System.Text.Json;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class OperatingTests
{
    [Fact]
    public async Task ClientAddress_serves_clients_backups_the_console_and_the_reports_of_other_replicas()
    {
        using var replicas = new Replicas(3);
        string?[] addresses = [$"localhost:{LoopbackPorts.Next()}", $"localhost:{LoopbackPorts.Next()}", null];
        var hosts = await replicas.StartAsync((at, builder) => builder.Configuration["Lutra:ClientAddress"] = addresses[at]);
        await HealthAsync(hosts[0], HealthStatus.Healthy);

        await using var client = PatientClient.Connect(addresses[0]!);
        await client.PutAsync("name", "otter");
        Assert.NotEqual(0, await client.SnapshotAsync().CountAsync());
        using var http = new HttpClient { BaseAddress = new Uri($"http://{addresses[0]}") };
        Assert.Contains("<html", await http.GetStringAsync("/console"), StringComparison.Ordinal);
        var cluster = await Poll.ValueAsync(
            () => http.GetFromJsonAsync<JsonElement>("/doctor/cluster"),
            report => report.GetProperty("members").EnumerateArray().Count(member => member.TryGetProperty("report", out _)) == 3);

        // The replica without a server reports too.
        Assert.DoesNotContain("did not report", cluster.GetProperty("findings").ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(replicas.Log.Lines, line => line.Contains("Now listening", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Browsers_reach_the_client_address_only_under_allowed_names()
    {
        using var replicas = new Replicas(1);
        var address = $"localhost:{LoopbackPorts.Next()}";
        await replicas.StartAsync((_, builder) =>
        {
            builder.Configuration["Lutra:ClientAddress"] = address;
            builder.Configuration["Lutra:AllowedHosts"] = "app.example";
        });
        using var http = new HttpClient { DefaultRequestHeaders = { { "Sec-Fetch-Site", "none" }, { "Host", "app.example" } } };
        Assert.Contains("<html", await http.GetStringAsync($"http://{address}/console/"), StringComparison.Ordinal);

        http.DefaultRequestHeaders.Host = "site.example";
        using var refused = await http.GetAsync($"http://{address}/console/");
        Assert.Contains("add it to AllowedHosts", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [CheckTier]
    public async Task The_health_check_is_degraded_without_a_voter_and_fails_without_a_majority()
    {
        using var replicas = new Replicas(3);
        var hosts = await replicas.StartAsync();
        foreach (var host in hosts)
            await HealthAsync(host, HealthStatus.Healthy);

        await hosts[2].StopAsync();
        foreach (var host in hosts[..2])
            Assert.Contains($"Voter 3 at {replicas.Addresses[2]} is unreachable", (await HealthAsync(host, HealthStatus.Degraded)).Description, StringComparison.Ordinal);
        await hosts[1].StopAsync();
        await HealthAsync(hosts[0], HealthStatus.Unhealthy);
    }

    private static Task<HealthReportEntry> HealthAsync(IHost host, HealthStatus expected) => Poll.ValueAsync(
        async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"],
        entry => entry.Status == expected);
}
