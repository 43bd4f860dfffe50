using Lutra.Extensions.Tests.Support;
using Medallion.Threading;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Soak;

/// <summary>A replica of an application that uses the cache, locks, configuration and a leader service on an embedded node.</summary>
internal sealed class SoakReplica : IAsyncDisposable
{
    public const int CacheKeys = 200;

    private const int SetsPerLease = 1000;

    private static readonly byte[] Value = Incompressible.Bytes(1024);

    private readonly IHost host;
    private int setsForADay;

    public SoakReplica(string directory, string[] peers, int index)
    {
        var builder = Hosts.Create(
        [
            ("Lutra:Label", $"{index + 1}"), ("Lutra:Directory", directory), ("Lutra:Address", peers[index]), ("Lutra:HistoryRetention", "00:00:01"),
            ("Lutra:MemoryLimitBytes", $"{256 << 20}"), ("Lutra:MemtableBytes", $"{4 << 20}"), ("Lutra:SegmentSizeBytes", $"{4 << 20}"),
            ("Lutra:RequestTimeout", "00:01:00"), .. peers.Select((peer, at) => ($"Lutra:Peers:{at}", (string?)peer)),
        ]);
        builder.AddLutraNode();
        builder.Services.AddLutraCache().AddLutraDistributedLocks();
        builder.Services.AddLeaderService<ShortTerm>("leaders/soak", options => options.RestartDelay = TimeSpan.FromMilliseconds(50));
        (host, Settings) = (builder.Build(), builder.Configuration);
    }

    public LutraNode Node => host.Services.GetRequiredService<LutraNode>();

    public ConfigurationManager Settings { get; }

    /// <summary>The leases that entries with an absolute expiration share. They expire only after the test.</summary>
    public int SharedLeases => (setsForADay + SetsPerLease - 1) / SetsPerLease;

    public async Task StartAsync()
    {
        await host.StartAsync();
        await Node.WaitUntilReadyAsync();
        Settings.AddLutra(Node, "settings/", optional: true, reloadOnChange: true);
    }

    public Task RunOneAsync(Random random)
    {
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        var key = $"{random.Next(CacheKeys)}";
        return random.Next(100) switch
        {
            < 25 => SetForADayAsync(cache, key),
            < 40 => cache.SetAsync(key, Value, new() { SlidingExpiration = TimeSpan.FromSeconds(random.Next(2) == 0 ? 5 : 1200) }),
            < 45 => cache.SetAsync($"once/{random.NextInt64()}", Value, new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(1) }),
            < 50 => cache.RemoveAsync(key),
            < 55 => LockAsync($"locks/{key}"),
            < 56 => Node.PutAsync($"settings/{random.Next(20)}", key).AsTask(),
            _ => cache.GetAsync(key),
        };
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private Task SetForADayAsync(IDistributedCache cache, string key)
    {
        Interlocked.Increment(ref setsForADay);
        return cache.SetAsync(key, Value, new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromDays(1) });
    }

    private async Task LockAsync(string name) => await (await host.Services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync(name)).DisposeAsync();

    private sealed class ShortTerm(ILutraClient store) : ILeaderService
    {
        public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            await store.Transaction().If(leadership.IsHeld).Then(Do.Put("terms", "")).RunAsync(cancellationToken: cancellationToken);
            await Task.Delay(50, cancellationToken);
        }
    }
}
