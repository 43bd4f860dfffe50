using System.Diagnostics;
using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;

namespace Lutra.Standby;

/// <summary>Makes the leases equal to the source's. Thread-safe.</summary>
internal sealed class LeaseMirror(SourceLink link) : IDisposable
{
    private const int LookupsAtOnce = 32;

    // A takeover does not keep the source frozen for longer to look up leases that it has just looked up.
    private static readonly TimeSpan FrozenLookupsMax = TimeSpan.FromSeconds(1);

    // An older list must not be written after a newer one.
    private readonly SemaphoreSlim turn = new(1);

    /// <summary>Copies which leases exist, and the time to live of new ones.</summary>
    public Task SyncAsync(CancellationToken stop) => SyncAsync(TimeSpan.Zero, stop);

    /// <summary>Also looks up all known leases, because one may have been revoked and granted again between two lists.</summary>
    public Task RefreshAsync(CancellationToken stop) => SyncAsync(TimeSpan.MaxValue, stop);

    /// <summary>The same for as many as the pause of a takeover allows.</summary>
    public Task RefreshBrieflyAsync(CancellationToken stop) => SyncAsync(FrozenLookupsMax, stop);

    public void Dispose() => turn.Dispose();

    /// <inheritdoc cref="FollowApplier.ProvisionalTtlSeconds"/>
    private static bool IsProvisional(GrantedLease lease) => lease.RemainingSeconds != 0;

    /// <param name="refreshMax">For how long known leases are looked up again.</param>
    private async Task SyncAsync(TimeSpan refreshMax, CancellationToken stop)
    {
        await turn.WaitAsync(stop);
        try
        {
            // etcd lists the leases that the member has applied.
            await link.RevisionAsync(stop);
            var missing = (await link.Member.LeasesAsync(stop)).Leases.Select(lease => lease.ID).ToHashSet();
            var (ended, known) = (new List<(long, long)>(), new List<(long Lease, long TtlSeconds)>());
            foreach (var lease in OwnLeases())
            {
                if (!missing.Contains(lease.Lease))
                    ended.Add((lease.Lease, 0));
                else if (!IsProvisional(lease) && missing.Remove(lease.Lease) && refreshMax > TimeSpan.Zero)
                    known.Add((lease.Lease, lease.TtlSeconds));
            }

            foreach (var some in ended.Chunk(FollowRules.ItemsMax))
                await link.Context.WriteAsync(new LeasesCommand(link.Session, [.. some]), stop);
            foreach (var some in missing.Chunk(FollowRules.ItemsMax))
                await link.Context.WriteAsync(new LeasesCommand(link.Session, [.. await LookUpAsync(some, stop)]), stop);
            var began = Stopwatch.GetTimestamp();
            foreach (var some in known.Chunk(FollowRules.ItemsMax).TakeWhile(_ => Stopwatch.GetElapsedTime(began) < refreshMax))
            {
                if ((await LookUpAsync([.. some.Select(one => one.Lease)], stop)).Except(some).ToArray() is [_, ..] changed)
                    await link.Context.WriteAsync(new LeasesCommand(link.Session, [.. changed]), stop);
            }
        }
        finally
        {
            turn.Release();
        }
    }

    private IEnumerable<GrantedLease> OwnLeases()
    {
        using var view = link.Context.Keyspace.PinDetached();
        for (var after = 0L; view.Leases(after, FollowRules.ItemsMax) is [.., var last] page; after = last.Lease)
        {
            foreach (var lease in page)
                yield return lease;
        }
    }

    private async Task<(long, long)[]> LookUpAsync(long[] leases, CancellationToken stop)
    {
        var found = new (long, long)[leases.Length];
        await Parallel.ForAsync(
            0, leases.Length, new ParallelOptions { MaxDegreeOfParallelism = LookupsAtOnce, CancellationToken = stop },
            async (at, token) => found[at] = (leases[at], await link.Member.GrantedTtlAsync(leases[at], token)));
        return found;
    }
}
