using Lutra.Node.Replica.Latency;
using Lutra.Raft;

namespace Lutra.Node.Replica.Placement;

/// <summary>Decides whether a leader transfers leadership, and to whom (docs/design/decisions/leadership.md). A pure function.</summary>
internal static class LeadershipPolicy
{
    /// <summary>The successor of a leader that cannot do its work; null if nobody would do better.</summary>
    public static Succession? Replace(Impairment impairment, IEnumerable<Candidate> voters)
    {
        var (able, reason) = impairment switch
        {
            Impairment.Stopping => (voters, "this node is stopping"),
            Impairment.StuckDisk => (voters.Where(voter => !voter.IsLate), "the disk of this node does not respond"),
            Impairment.BadData => (voters, "the data of this node must be replaced"),
            Impairment.FullDisk => (voters.Where(voter => voter.HasRoom), "this node has no disk space"),
            Impairment.StalledApplier => (voters.Where(voter => voter.HasAppliedMore), "this node has stopped applying entries"),
            Impairment.SlowDisk => (voters.Where(voter => !voter.IsSlow), "the disk of this node cannot keep up"),
            _ => throw new ArgumentOutOfRangeException(nameof(impairment)),
        };
        return BestOf(able) is { } best ? new Succession(best.Node, $"because {reason}") : null;
    }

    /// <summary>A voter that is clearly better placed than a working leader, or else has a higher priority; null: none.</summary>
    /// <param name="own">Null if unknown: only priorities count then.</param>
    public static Succession? Improve(int priority, Position? own, IEnumerable<Candidate> voters)
    {
        Candidate[] stable = [.. voters.Where(voter => voter is { IsStable: true, HasRoom: true })];
        if (own is not null && BestPlaced(own, stable) is { } better)
        {
            return new Succession(
                better.Node,
                $"which reaches {better.Position!.Reach} of its peers, and a majority in {better.Position.Millis} ms. "
                + $"This node reaches {own.Reach}, and a majority in {own.Millis} ms");
        }

        var healthy = stable.Where(voter => !voter.IsSlow && (own is null || voter.Position?.IsWorseThan(own) != true));
        return BestOf(healthy.Where(voter => voter.IsCaughtUp && voter.Priority > priority)) is { } preferred
            ? new Succession(preferred.Node, "which has a higher leader priority")
            : null;
    }

    // A voter that is only less slow than the leader would have to hand over again.
    private static Candidate? BestPlaced(Position own, Candidate[] voters)
    {
        var better = voters.Where(voter => voter.Position?.IsClearlyBetterThan(own) == true);
        var best = better.Select(voter => voter.Position!).MaxBy(position => (position.Reach, -position.Millis));
        return BestOf(better.Where(voter => voter is { HasBeenBetter: true, IsCaughtUp: true } && !voter.Position!.IsWorseThan(best!)));
    }

    private static Candidate? BestOf(IEnumerable<Candidate> voters) =>
        voters.MaxBy(voter => (voter.IsCaughtUp, voter.HasRoom, !voter.IsSlow, voter.Priority, voter.Position?.Reach, voter.Matched.Value));
}

/// <summary>Why a node should not lead, whatever its priority and position.</summary>
internal enum Impairment
{
    Stopping,
    StuckDisk,
    BadData,
    FullDisk,
    StalledApplier,
    SlowDisk,
}

/// <summary>A voter that responds to the leader and is not stopping.</summary>
internal sealed record Candidate(NodeId Node, int Priority, LogIndex Matched)
{
    public bool IsCaughtUp { get; init; }

    /// <summary>It has been connected for long enough, and keeps up with applying.</summary>
    public bool IsStable { get; init; }

    /// <summary>It has recently needed over half an election timeout to store an entry. An election takes two such writes.</summary>
    public bool IsLate { get; init; }

    public bool HasRoom { get; init; }

    public bool HasAppliedMore { get; init; }

    public bool IsSlow { get; init; }

    /// <inheritdoc cref="LatencyMonitor.HasBeenBetter"/>
    public bool HasBeenBetter { get; init; }

    public Position? Position { get; init; }
}

/// <param name="Reason">Ends the sentence "Transferring leadership to node 2, ".</param>
internal sealed record Succession(NodeId To, string Reason);
