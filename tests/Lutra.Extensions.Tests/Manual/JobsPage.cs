using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The code of docs/dotnet/jobs.md, which <see cref="DotnetPageTests"/> runs.</summary>
internal static class JobsPage
{
    public static async Task TestAsync()
    {
        Register(Hosts.Create());
        await CallAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var timeout = limit.Token;
        var time = new FakeTimeProvider();
        var builder = Host.CreateApplicationBuilder(["--Lutra:InMemory=true"]);
        builder.AddLutraNode();
        builder.Services.AddSingleton<TimeProvider>(time);
        builder.Services.AddScheduledJob<Cleanup>("jobs/cleanup", "0 3 * * *");
        using var host = builder.Build();
        await host.StartAsync();

        var store = host.Services.GetRequiredService<ILutraClient>();
        await store.PutAsync("drafts/7", "Dear Ann");
        time.Advance(TimeSpan.FromDays(1));
        while (await store.GetAsync("drafts/7") is not null)
            await Task.Delay(10, timeout);
        await host.StopAsync();
    }

    private static async Task CallAsync()
    {
        await using var store = await LutraNode.StartInMemoryAsync();
        await store.PutAsync("drafts/7", "Dear Ann");
        await new Cleanup(store).RunAsync(new ScheduledRun(DateTimeOffset.UtcNow), CancellationToken.None);
        Assert.Null(await store.GetAsync("drafts/7"));
    }

    private static void Register(HostApplicationBuilder builder)
    {
        builder.Services.AddScheduledJob<Cleanup>("jobs/weekdays", "30 6 * * MON-FRI", options =>
        {
            options.TimeZone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
            options.MaxLateness = TimeSpan.FromHours(2);
        });
        builder.Services.AddScheduledJob<Cleanup>("jobs/frequent", TimeSpan.FromMinutes(10));
    }
}

internal sealed class Cleanup(ILutraClient store) : IScheduledJob
{
    public async Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) =>
        await store.Transaction().If(run.IsHeld).Then(Do.DeletePrefix("drafts/")).RunAsync(cancellationToken);
}
