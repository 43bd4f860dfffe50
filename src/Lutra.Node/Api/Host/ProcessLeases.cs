using System.Diagnostics.CodeAnalysis;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Platform;
using Lutra.Recipes.Stores;

namespace Lutra.Node.Api.Host;

/// <summary>
/// The leases behind the locks and elections of the embedding program. Their ids name the node and its start, so the next process on the
/// directory can revoke them: it holds the directory's lock, which proves that their holder is gone. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A token source without timer or link holds nothing to dispose of.")]
internal sealed class ProcessLeases(NodeLifecycle node, ILutraClient store)
{
    // From the top: a marker above all ids that nodes draw, 26 bits of the node id, 2 of the boot count, and a counter.
    // The ids stay below 2^53, which JSON readers keep exact.
    private const long Marker = 1L << 52;
    private const int NodeBits = 26;
    private const int BootBits = 2;
    private const int CounterBits = 24;

    private readonly CancellationTokenSource ending = new();
    private NodeIdentity? first;
    private int granted;

    /// <inheritdoc cref="IEmbeddedStore.Ending"/>
    public CancellationToken Ending => ending.Token;

    // A repair opens the directory again, but the process stays the same.
    private long Owner => OwnerOf(first ??= node.Host.Identity);

    public async ValueTask<GrantLeaseResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
    {
        await node.Startup.WaitAsync(StartupStage.Running, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            var lease = (Owner << CounterBits) | (Interlocked.Increment(ref granted) & ((1L << CounterBits) - 1));
            try
            {
                return await store.GrantLeaseAsync(ttlSeconds, lease, cancellationToken).ConfigureAwait(false);
            }
            catch (LutraException taken) when (taken.Error == LutraError.LeaseExists)
            {
                // The counter or the boot count has wrapped around.
            }
        }
    }

    /// <summary>Tells the holders that their leases are lost. Must precede the release of the directory.</summary>
    public void End() => ending.Cancel();

    /// <summary>Revokes the leases of earlier processes as soon as the cluster allows. Ends with the node at the latest.</summary>
    public async Task RevokeEarlierAsync()
    {
        await node.StartedOrStopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (node.Running is not { Identity.Boots: > 1 })
            return;
        for (var own = Owner; !node.IsEnding; await Polling.DelayAsync(CancellationToken.None).ConfigureAwait(false))
        {
            try
            {
                var all = await store.LeasesAsync().ConfigureAwait(false);
                foreach (var lease in all.Where(lease => lease >> CounterBits is var owner && owner != own && IsSameNode(owner, own)))
                    await store.RevokeLeaseAsync(lease).ConfigureAwait(false);
                return;
            }
            catch (LutraException failure)
            {
                // After any other refusal the leases expire as usual.
                if (failure.Error is not (LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.LeaseNotFound))
                    return;
            }
        }
    }

    private static bool IsSameNode(long owner, long other) => owner >> BootBits == other >> BootBits;

    private static long OwnerOf(NodeIdentity identity) => (Marker >> CounterBits)
        | ((long)(identity.Node.Value % (1UL << NodeBits)) << BootBits) | (long)(identity.Boots % (1UL << BootBits));
}
