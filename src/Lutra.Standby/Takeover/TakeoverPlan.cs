using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using static Lutra.Standby.Takeover.TakeoverStep;

namespace Lutra.Standby.Takeover;

/// <summary>
/// The leader's decisions in the phases of a takeover, without input or output. Each phase is in the log before its first request to the
/// source, and can be run again from its beginning. See <c>docs/design/decisions/following.md</c>.
/// </summary>
/// <param name="current">The state that this node has applied.</param>
internal sealed class TakeoverPlan(ulong session, Func<FollowState> current)
{
    public const string ForeignAlarm =
        "The source has an alarm CORRUPT that this cluster did not raise: it is damaged, or another one has taken over and "
        + "has writes that this cluster lacks.";

    /// <summary>One attempt to end the current phase; no steps unless a takeover is under way.</summary>
    public IEnumerable<TakeoverStep> Advance() => current() switch
    {
        { Phase: FollowPhase.Freezing } state => Freeze(state),
        { Phase: FollowPhase.Thawing } state => Thaw(state.Fence),
        _ => [],
    };

    /// <summary>Ends a takeover that is under way, and lets the source accept writes again.</summary>
    public IEnumerable<TakeoverStep> GiveUp(string reason) =>
        current() is { Phase: FollowPhase.Freezing } state ? GiveUp(state.Fence, reason) : Advance();

    private IEnumerable<TakeoverStep> Freeze(FollowState state)
    {
        yield return new Prepare();
        yield return new CatchUp();
        if (current().Phase != FollowPhase.Freezing)
            yield break;
        yield return new Log($"Freezing {state.Source}.");
        yield return new Raise(state.Fence);

        var (final, rest, listed, write, again) = (new CatchUp(), new CopyRest(), new ListAlarms(), new TryWrite(), new CatchUp());
        yield return final;
        yield return rest;
        yield return listed;
        if (!listed.Alarms.Contains(state.Fence))
            yield break;
        yield return write;
        yield return again;
        var obstacle = current() switch
        {
            // Of two followers that take over at once, at least one sees the alarm of the other.
            _ when !listed.Alarms.All(state.Owns) => ForeignAlarm,
            _ when !write.IsRefused => "The source accepts changes despite the alarm CORRUPT, probably because of an alarm NOSPACE.",
            _ when rest.AccountsDiffer => "The source's users or roles changed during the takeover. Check them: "
                + "before 3.6, a frozen etcd lets any client change them.",
            { LastComparison.Outcome: ComparisonOutcome.KeysDiffer } => "The keys differ from the source's.",
            _ => null,
        };
        if (obstacle is not null)
        {
            foreach (var step in GiveUp(state.Fence, obstacle))
                yield return step;
        }
        else if (again.Revision == final.Revision)
        {
            // The session ends as soon as the cluster has taken over, so the line comes first.
            yield return new Log($"The source is frozen at revision {final.Revision}. Taking over.");
            yield return new Propose(new PromoteCommand(session, state.Fence, final.Revision));
        }
    }

    private IEnumerable<TakeoverStep> GiveUp(ulong fence, string reason) =>
    [
        new Propose(new GiveUpCommand(session, fence, reason)),
        new Log($"The takeover was given up. {reason}", IsWarning: true),
        .. Thaw(fence),
    ];

    private IEnumerable<TakeoverStep> Thaw(ulong fence) =>
    [
        new Disarm(fence),
        new Propose(new ThawedCommand(session, fence)),
        new Log("The takeover is aborted, and its alarm in the source is disarmed."),
    ];
}
