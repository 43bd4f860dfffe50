using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Checks;

namespace Lutra.Node.Replica.Loop;

/// <summary>Ends the service of a node that is asked to stop, was removed, or yields to another cluster. Loop only.</summary>
internal sealed class Shutdown(NodeContext context, FormationDriver formation, PeerConnections peers, ReplicaOpener opener)
{
    private const long RemovedLingersMillis = 1000;

    private readonly StageOnly loopOnly = new(StageOnly.Loop);

    // Never returns to Serving. Invariant: "drained" is set exactly while Draining.
    private Phase phase;
    private Action? drained;
    private long drainUntilMillis;

    // Whoever waits for a handover. That is no phase, because the node serves during it and afterwards.
    private Action? handedOver;

    // Since when this node has been removed and has not led.
    private long? removedMillis;

    private enum Phase
    {
        Serving,

        /// <summary>New requests are refused, and the host waits for those in progress.</summary>
        Draining,

        /// <summary>
        /// New requests are refused, and each tick ends those that are left. This follows a drain. If the node stops by itself, it also
        /// precedes the drain with which the host responds.
        /// </summary>
        Stopping,
    }

    public bool HasBegun => phase != Phase.Serving;

    private bool IsBusy => opener.Replica is { } replica
        && (replica.Requests.HasWrites || replica.Raft.IsTransferring || replica.AutoMembership is { DelaysShutdown: true });

    /// <summary>Transfers leadership, and calls <paramref name="done"/> once neither a transfer nor a write is in progress.</summary>
    public void HandOver(Action done)
    {
        loopOnly.Check();
        handedOver = done;
        Announce();
    }

    /// <summary>
    /// Accepts no more requests, hands leadership over, and calls <paramref name="done"/> when all requests have ended, after <paramref
    /// name="timeoutMillis"/> at the latest.
    /// </summary>
    public void Drain(long timeoutMillis, Action done)
    {
        loopOnly.Check();
        phase = Phase.Draining;
        drained = done;
        drainUntilMillis = context.Clock.NowMillis + timeoutMillis;
        Announce();
        StopReplicaIfDrained(context.Clock.NowMillis);
    }

    public void Tick(long nowMillis)
    {
        loopOnly.Check();
        Rule.Holds((phase == Phase.Draining) == (drained is not null), "Somebody waits for the drain exactly while Draining.");
        StopIfRemoved(nowMillis);
        StopReplicaIfDrained(nowMillis);
        if (handedOver is { } done && !IsBusy)
        {
            handedOver = null;
            done();
        }
    }

    public void RestartIfYielded()
    {
        if (phase != Phase.Serving || !formation.HasYielded)
            return;
        phase = Phase.Stopping;
        context.Failed(YieldedException.Added());
    }

    private void Announce()
    {
        formation.AnnounceShutdown(peers);
        opener.Replica?.Placement.HandOver();
    }

    /// <summary>A removed node stops once it no longer leads and its last answers had time to go out.</summary>
    private void StopIfRemoved(long nowMillis)
    {
        if (formation.Members.Removed is not { } removed || phase != Phase.Serving)
        {
            removedMillis = null;
            return;
        }

        opener.Replica?.Requests.Removed(removed);
        if (removedMillis is null || opener.Replica?.Raft.Role == RoleName.Leader)
            removedMillis = nowMillis;
        if (nowMillis - removedMillis < RemovedLingersMillis)
            return;
        CoveragePoints.RemovedNodeStops.Hit();
        phase = Phase.Stopping;
        formation.Leave(removed.Message);
    }

    private void StopReplicaIfDrained(long nowMillis)
    {
        if (phase == Phase.Serving || (IsBusy && nowMillis < drainUntilMillis))
            return;
        var done = drained;
        phase = Phase.Stopping;
        drained = null;
        opener.Replica?.Stop();
        done?.Invoke();
    }
}
