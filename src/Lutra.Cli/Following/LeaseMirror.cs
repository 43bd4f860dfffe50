using Lutra.Keyspace;
using Lutra.Keyspace.Following;

namespace Lutra.Cli.Following;

/// <summary>Makes the leases equal to the source's. Thread-safe.</summary>
internal sealed class LeaseMirror(SourceLink link) : IDisposable
{
    private const int LookupsAtOnce = 32;

    // An older list must not be written after a newer one.
    private readonly SemaphoreSlim turn = new(1);

    public async Task SyncAsync(CancellationToken stop)
    {
        await turn.WaitAsync(stop);
        try
        {
            // etcd lists the leases that the member has applied.
            await link.RevisionAsync(stop);
            var missing = (await link.Member.LeasesAsync(stop)).Leases.Select(lease => lease.ID).ToHashSet();
            var ended = new List<(long, long)>();
            foreach (var lease in OwnLeases())
            {
                if (!missing.Contains(lease.Lease))
                    ended.Add((lease.Lease, 0));
                else if (!IsProvisional(lease))
                    missing.Remove(lease.Lease);
            }

            foreach (var some in ended.Chunk(FollowRules.ItemsMax))
                await link.Context.WriteAsync(new LeasesCommand(link.Session, [.. some]), stop);
            foreach (var some in missing.Chunk(FollowRules.ItemsMax))
                await link.Context.WriteAsync(new LeasesCommand(link.Session, [.. await LookUpAsync(some, stop)]), stop);
        }
        finally
        {
            turn.Release();
        }
    }

    public void Dispose() => turn.Dispose();

    /// <inheritdoc cref="FollowApplier.ProvisionalTtlSeconds"/>
    private static bool IsProvisional(GrantedLease lease) => lease.RemainingSeconds != 0;

    private IEnumerable<GrantedLease> OwnLeases()
    {
        using var view = link.Context.Keyspace.Pin();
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
