using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Latency;

/// <summary>Compares the latest measurements of the members. A pure function of its arguments.</summary>
/// <param name="reports">Silent members have none.</param>
internal sealed class LatencyTable(IReadOnlySet<NodeId> voters, IReadOnlyDictionary<NodeId, LatencyFrame> reports)
{
    /// <summary>Smaller differences are normal between zones and on busy machines, whatever their ratio.</summary>
    public const int NoiseMillis = 15;

    // A ping and its response pass a node's queues up to this often.
    private const int WaitsPerRoundTrip = 4;

    public static bool IsMuchSlower(int millis, int thanMillis) => millis > (3 * thanMillis) + NoiseMillis;

    /// <summary>Null if the member has no report, or reaches no majority.</summary>
    public Position? PositionOf(NodeId node)
    {
        if (!reports.TryGetValue(node, out var report) || ToMajority(node, countsPauses: true) is not { } millis)
            return null;
        var reach = report.RoundTrips.Count(link => Between(node, link.Peer) is not null);
        return new Position(reach, report.PauseMillis + millis, Math.Min(millis, WaitsPerRoundTrip * report.QueueMillis))
        {
            Pauses = Diagnose(node, name: "") is { Cause: SlowMember.Pauses },
        };
    }

    /// <summary>Why a member is much slower than the median voter; null if it is not.</summary>
    public SlowMember? Diagnose(NodeId node, string name)
    {
        if (!reports.TryGetValue(node, out var report))
            return null;
        var waitMillis = WaitsPerRoundTrip * (report.PauseMillis + report.QueueMillis);
        return Compare(SlowMember.Pauses, each => reports[each].PauseMillis, explainedMillis: 0)
            ?? Compare(SlowMember.Link, each => ToMajority(each, countsPauses: false), waitMillis)
            ?? Compare(SlowMember.Disk, each => reports[each].SyncMillis, waitMillis);

        SlowMember? Compare(string cause, Func<NodeId, int?> measure, int explainedMillis)
        {
            if (measure(node) is not (> NoiseMillis and var millis))
                return null;
            int[] all = [.. voters.Where(reports.ContainsKey).Select(measure).OfType<int>().Order()];
            var usual = all.Length > 0 ? all[(all.Length - 1) / 2] : millis;
            return IsMuchSlower(millis - explainedMillis, usual) ? new SlowMember(name, cause, millis, usual) : null;
        }
    }

    private int? ToMajority(NodeId node, bool countsPauses) => voters
        .Select(voter => voter == node ? 0 : Between(node, voter) + (countsPauses ? reports.GetValueOrDefault(voter)?.PauseMillis ?? 0 : 0))
        .Where(millis => millis is not null).Order().ElementAtOrDefault(voters.Count / 2);

    // Both ends must hear each other. Noise only adds to a round trip, so the shorter measurement is the better one.
    private int? Between(NodeId node, NodeId peer)
    {
        var there = reports[node].MillisTo(peer);
        var back = reports.TryGetValue(peer, out var other) ? other.MillisTo(node) : there;
        return there is null || back is null ? null : Math.Min(there.Value, back.Value);
    }
}

/// <summary>How well a member is placed to lead.</summary>
/// <param name="Reach">The number of other members that it reaches.</param>
/// <param name="Millis">Its round trip to a majority, with the pauses at both ends.</param>
/// <param name="LoadMillis">The part of that which its load may explain. The load of a leader would move to the next one.</param>
internal sealed record Position(int Reach, int Millis, int LoadMillis)
{
    /// <summary>It pauses much more than the median voter.</summary>
    public bool Pauses { get; init; }

    public bool IsClearlyBetterThan(Position leader) => !IsWorseThan(leader)
        && (Reach > leader.Reach
            || LatencyTable.IsMuchSlower(leader.Millis - leader.LoadMillis, Millis)
            || (leader.Pauses && !Pauses && Millis < leader.Millis));

    /// <summary>Holds well before the leader is clearly better, so that leadership never goes to a member that would return it.</summary>
    public bool IsWorseThan(Position leader) => Reach < leader.Reach
        || Millis > (2 * leader.Millis) + (LatencyTable.NoiseMillis * 2 / 3)
        || (Pauses && !leader.Pauses && Reach == leader.Reach && Millis > leader.Millis);
}
