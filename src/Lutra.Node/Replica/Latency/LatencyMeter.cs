using Lutra.Node.Model;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Latency;

/// <summary>Takes this node's own measurements (<see cref="LatencyFrame"/>). Loop only, except <see cref="Step"/>.</summary>
internal sealed class LatencyMeter(ReplicaContext context, PauseMeter pauses) : IStage
{
    private const int SilenceMillisMax = 2000;
    private const int BusyBytesPerMillisecond = 4000;

    private readonly NodeClock clock = context.Node.Clock;
    private readonly RecentDelays syncs = new(() => context.Node.Clock.NowMillis);
    private readonly RecentDelays queueing = new(() => context.Node.Clock.NowMillis);
    private Dictionary<NodeId, (int Millis, long Bytes)> links = [];
    private DurationCounts synced = context.Metrics.Log.Sync.Read();
    private long measuredMillis;
    private long? probedMillis;

    public string Name => "queue probe";

    public StageKind Kind => StageKind.Prompt;

    /// <summary>Sends a probe through the thread pool and the loop, unless all round trips are short and need no explanation.</summary>
    public void Tick(long nowMillis)
    {
        if (probedMillis is { } since)
            queueing.Add(nowMillis - since);
        else if (links.Values.Any(link => link.Millis > LatencyTable.NoiseMillis))
        {
            probedMillis = nowMillis;
            context.Node.Scheduler.Ready(this);
        }
    }

    public bool Step()
    {
        context.OnLoop(() =>
        {
            queueing.Add(clock.NowMillis - probedMillis ?? 0);
            probedMillis = null;
        });
        return false;
    }

    /// <param name="syncWaitMillis">For how long the log has been waiting for the disk.</param>
    public LatencyFrame Measure(Configuration members, long syncWaitMillis)
    {
        var earlier = synced;
        synced = context.Metrics.Log.Sync.Read();
        if (synced.Count > earlier.Count)
            syncs.Add((long)(1000 * (synced.SumSeconds - earlier.SumSeconds) / (synced.Count - earlier.Count)));
        else if (syncWaitMillis > context.Options.HeartbeatIntervalMillis)
            syncs.Add(syncWaitMillis);

        links = context.Peers.Status
            .Where(peer => peer is { RoundTripMs: not null, SilentMs: < SilenceMillisMax } && members.MemberOf(peer.Node) is not null)
            .ToDictionary(peer => peer.Node, MeasureLink);
        measuredMillis = clock.NowMillis;
        RoundTrip[] roundTrips = [.. links.Select(link => new RoundTrip(link.Key, link.Value.Millis))];
        return new LatencyFrame(pauses.Millis, queueing.Mean() ?? 0, syncs.Mean(), roundTrips);
    }

    // On a busy link a ping waits behind the cluster's own data, as it would under any other leader.
    private (int Millis, long Bytes) MeasureLink(PeerStatus peer)
    {
        var bytes = peer.BytesSent + peer.BytesReceived;
        var isBusy = links.TryGetValue(peer.Node, out var earlier)
            && bytes - earlier.Bytes > BusyBytesPerMillisecond * (clock.NowMillis - measuredMillis);
        return ((int)Math.Min(peer.RoundTripMs!.Value, isBusy ? earlier.Millis : LatencyFrame.MillisMax), bytes);
    }
}
