using Lutra.Client;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The code of the README and the guides, so that it compiles. <see cref="DotnetPageTests"/> compares the two.</summary>
internal static class DotnetPage
{
    public static async Task SingleNodeAsync()
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = "data" });
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
    }

    public static async Task NodeAsync()
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = "1",
            Directory = "data",
            Address = "db1:7101",
            Peers = ["1=db1:7101", "2=db2:7101", "3=db3:7101"],
            ListenForPeers = true,
        });
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
    }

    public static async Task ClientAsync()
    {
        await using var client = LutraClient.Connect("db1:2379,db2:2379,db3:2379");
        await client.PutAsync("name", "otter");
        var found = await client.GetAsync("name");
        Console.WriteLine(found?.Text());

        // Atomic: the first one gets the job.
        var claim = await client.Transaction().If(When.Missing("jobs/7")).Then(Do.Put("jobs/7", "ann")).Else(Do.Get("jobs/7")).RunAsync();

        // A lock. Lost is cancelled as soon as the lock may be lost, and IsHeld makes a write that comes too late fail.
        await using (var held = await client.Locks.AcquireAsync("front door"))
            await client.Transaction().If(held.IsHeld).Then(Do.Put("doors/front", "open")).RunAsync(cancellationToken: held.Lost);

        // Every change once and in order, across restarts and failures of servers.
        await foreach (var batch in client.WatchAsync("doors/"))
            Console.WriteLine($"revision {batch.Revision}: {batch.Events.Length} changes");
    }

    public static void Register(WebApplicationBuilder builder)
    {
        builder.AddLutraNode();
        builder.Services.AddHealthChecks().AddLutra();
        builder.AddLutraClient("lutra");
        builder.AddKeyedLutraClient("stock", settings => settings.Timeout = TimeSpan.FromSeconds(3));
        builder.Services.AddLeaderService<Cleanup>("cleanup");
        builder.Services.AddLutraDistributedLocks();
        builder.Configuration.AddLutra("db1:2379,db2:2379", "shop/", reloadOnChange: true);
        builder.Services.AddLutraCache();
        builder.Services.AddDataProtection().PersistKeysToLutra();
        builder.UseOrleans(silo => silo.UseLutraClustering());
        builder.Services.AddOpenTelemetry()
            .WithTracing(tracing => tracing.AddSource("Lutra.Client", "Lutra.Node"))
            .WithMetrics(metrics => metrics.AddMeter("Lutra.Client", "Lutra.Node"));
    }

    public static async Task LockAsync(IDistributedLockProvider locks, CancellationToken cancellationToken)
    {
        await using (var handle = await locks.AcquireLockAsync("invoices/2026", cancellationToken: cancellationToken))
            await WriteInvoicesAsync(handle.HandleLostToken);
    }

    private static Task WriteInvoicesAsync(CancellationToken cancellationToken) => Task.Delay(1, cancellationToken);
}

internal sealed class Cleanup(ILutraClient store) : ILeaderService
{
    public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        while (true)
        {
            await store.Transaction().If(leadership.IsHeld).Then(Do.DeletePrefix("drafts/")).RunAsync(cancellationToken: cancellationToken);
            await Task.Delay(TimeSpan.FromDays(1), cancellationToken);
        }
    }
}
