using System.Collections.Concurrent;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Commands.Transfer.FromEtcd;

/// <summary>Copies etcd's leases with their ids. Keeps them alive during the copy, because their holders still talk to etcd.</summary>
internal sealed class LeaseCopier(ILutraClient source, ILutraClient target, TimeProvider time) : IAsyncDisposable
{
    private const int TriesMax = 10;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    // The granted seconds by lease id; 0 if etcd no longer has the lease.
    private readonly ConcurrentDictionary<long, long> grantedSeconds = new();
    private readonly ConcurrentDictionary<long, DateTimeOffset> due = new();
    private readonly CancellationTokenSource stop = new();
    private Task keeping = Task.CompletedTask;

    /// <summary>The number of existing leases.</summary>
    public int Count => grantedSeconds.Values.Count(seconds => seconds > 0);

    /// <summary>Copies all leases and starts to keep them alive.</summary>
    public async Task CopyAllAsync(bool all, CancellationToken cancellationToken)
    {
        keeping = KeepAliveAsync(stop.Token);
        if (!all)
            return;
        var leases = await source.LeasesAsync(cancellationToken);
        await Parallel.ForEachAsync(leases, LeaseCalls.Parallel(cancellationToken), async (lease, ending) => await CopyAsync(lease, ending));
    }

    /// <summary>Copies a lease unless it was copied before. Returns false if it no longer exists in etcd.</summary>
    public async Task<bool> CopyAsync(long lease, CancellationToken cancellationToken)
    {
        if (grantedSeconds.TryGetValue(lease, out var known))
            return known > 0;
        LeaseStatus found;
        try
        {
            found = await source.LeaseAsync(lease, false, cancellationToken);
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            grantedSeconds[lease] = 0;
            return false;
        }

        // Outside the try block: errors of the target say nothing about etcd's lease.
        await GrantAsync(lease, found.GrantedTtlSeconds, cancellationToken);
        return true;
    }

    /// <summary>Grants leases again that expired in the target because it was unavailable for too long.</summary>
    public async Task GrantAgainAsync(IReadOnlyList<long> leases, CancellationToken cancellationToken)
    {
        foreach (var lease in leases)
            await GrantAsync(lease, grantedSeconds[lease], cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    private async Task GrantAsync(long lease, long seconds, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await target.GrantLeaseAsync(seconds, lease, cancellationToken);
                break;
            }
            catch (LutraException there) when (there.Error == LutraError.LeaseExists)
            {
                // Left over from an earlier attempt; it may expire at any moment.
                if (await IsAliveAsync(lease, tries, cancellationToken))
                    break;
            }
        }

        grantedSeconds[lease] = seconds;
        due[lease] = NextTime(seconds);
    }

    private async Task<bool> IsAliveAsync(long lease, int tries, CancellationToken cancellationToken)
    {
        try
        {
            await target.KeepAliveAsync(lease, cancellationToken);
            return true;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound && tries < TriesMax)
        {
            return false;
        }
    }

    private DateTimeOffset NextTime(long seconds) => time.GetUtcNow() + TimeSpan.FromSeconds(Math.Min(seconds, 3600) / 3.0);

    private async Task KeepAliveAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var now = time.GetUtcNow();
            var leases = due.Where(each => each.Value <= now).Select(each => each.Key);
            await Parallel.ForEachAsync(leases, LeaseCalls.Parallel(cancellationToken), async (lease, ending) =>
            {
                try
                {
                    await target.KeepAliveAsync(lease, ending);
                }
                catch (LutraException)
                {
                    // BatchWriter grants an expired lease again. Other errors are retried in the next round.
                }
                due[lease] = NextTime(grantedSeconds[lease]);
            });
            await Task.Delay(BetweenLooks, time, cancellationToken);
        }
    }
}
