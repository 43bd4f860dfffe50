using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class HostedStateMachineTests(RunningStore running) : JournalTest(running)
{
    [Fact]
    public async Task A_host_loads_its_state_machines_and_reports_their_problems()
    {
        var (builder, log) = (Hosts.Create(("Lutra:InMemory", "true")), new ListLoggerProvider());
        builder.Logging.AddProvider(log);
        builder.AddLutraNode();
        builder.Services.AddStateMachine<Journal, string, int>(Prefix, options => options.SnapshotAfter = Timeout.InfiniteTimeSpan);
        builder.Services.AddStateMachine<Journal, string, int>("second/", JournalJson.Default);
        builder.Services.AddHealthChecks().AddLutra();
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<ILutraClient>();
        await Poll.UntilAsync(async () => await store.ExistsAsync("second/log/head"));
        await Poll.UntilAsync(async () => (await HealthAsync()).Status == HealthStatus.Healthy);

        var copy = host.Services.GetRequiredService<Replicated<Journal, string, int>>();
        await using var senior = await OpenAsync(store, Often);
        await senior.SubmitAsync(".");
        await copy.SubmitAsync("random");
        Assert.Equal("", await EntriesAsync(host.Services.GetRequiredKeyedService<Replicated<Journal, string, int>>("second/")));
        await SnapshotAsync(senior, store);
        await Poll.UntilAsync(async () => (await HealthAsync()).Status == HealthStatus.Degraded);
        Assert.Contains("has diverged", (await HealthAsync()).Description);
        await Poll.UntilAsync(() => log.Lines.Any(line => line.Contains("has diverged", StringComparison.Ordinal)));

        await store.DeletePrefixAsync("second/");
        await Poll.UntilAsync(async () => (await HealthAsync()).Status == HealthStatus.Unhealthy);
        Assert.Contains("'second/' cannot go on", (await HealthAsync()).Description);
        await host.StopAsync();

        async Task<HealthReportEntry> HealthAsync() =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"];
    }
}
