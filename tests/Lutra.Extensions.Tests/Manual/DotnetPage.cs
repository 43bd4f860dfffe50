using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>
/// The code of the README and docs/dotnet/embedding.md, and the examples of a leader service and of Orleans.
/// <see cref="DotnetPageTests"/> runs it.
/// </summary>
internal static class DotnetPage
{
    public static void WebApp(string[] args, Action<WebApplication> built)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.AddLutraNode();
        builder.Services.AddHealthChecks().AddLutra();
        Register(builder);

        var app = builder.Build();
        built(app);
        app.MapHealthChecks("/ready");
        app.MapPut("/name/{name}", async (string name, ILutraClient store) => (await store.PutAsync("name", name)).Revision.Value);
        app.MapGet("/name", async (ILutraClient store) => (await store.GetAsync("name"))?.Text() ?? "nobody");
        app.Run();
    }

    public static async Task SeedAsync(WebApplication app)
    {
        var node = app.Services.GetRequiredService<LutraNode>();
        await node.WaitUntilReadyAsync().WaitAsync(TimeSpan.FromMinutes(5));
        await node.Transaction().If(When.Missing("name")).Then(Do.Put("name", "otter")).RunAsync();
    }

    public static async Task<RestoredBackup> RestoreAsync(IHost app, DateTimeOffset time)
    {
        var settings = app.Services.GetRequiredService<IOptions<LutraNodeSettings>>().Value;
        var restored = await LutraNode.RestoreBackupAsync(settings.ToOptions(), new() { Time = time });
        return restored;
    }

    public static void Orleans(WebApplicationBuilder builder)
    {
        builder.UseOrleans(silo => silo.UseLutraClustering());
    }

    public static async Task TestAsync()
    {
        var time = new FakeTimeProvider();
        await using var store = await LutraNode.StartInMemoryAsync(time);
        await store.PutAsync("session", "ann", TimeSpan.FromMinutes(20));
        time.Advance(TimeSpan.FromMinutes(20));
        Assert.Null(await store.GetAsync("session"));
    }

    private static void Register(WebApplicationBuilder builder)
    {
        builder.Services.AddLeaderService<Counting>("leaders/counting");
        builder.Services.AddOpenTelemetry()
            .WithTracing(tracing => tracing.AddSource("Lutra.Client", "Lutra.Node"))
            .WithMetrics(metrics => metrics.AddMeter("Lutra.Client", "Lutra.Node"));
    }

    public static async Task NodeAsync(string id, string directory, string address, string[] peers, string secret, Func<Task> waitForOthers)
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = id,
            Directory = directory,
            Address = address,
            Peers = peers, // ["1=db1:7101", "2=db2:7101", "3=db3:7101"]
            ListenForPeers = true,
            PeerSecret = secret,
        });
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
        await waitForOthers();
    }
}

internal sealed class Counting(ILutraClient store) : ILeaderService
{
    public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        await foreach (var _ in store.WatchAsync("orders/", cancellationToken))
        {
            var count = await store.ListAsync("orders/", cancellationToken).CountAsync(cancellationToken);
            await store.Transaction().If(leadership.IsHeld).Then(Do.Put("order-count", $"{count}")).RunAsync(cancellationToken);
        }
    }
}
