using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Applies <see cref="FollowCommand"/>s: the source's revisions, and the changes of phase that <c>docs/design/decisions/following.md</c>
/// lists.
/// </summary>
/// <param name="historyBroken">Called before the revision moves past changes that the tables lack.</param>
internal sealed class FollowApplier(
    TableStore tables, LeaseTable leases, AuthApplier auth, StampTable stamps, KeyCounter counter, RecentKeys recent, PrefixWrites writes,
    Action historyBroken)
{
    /// <summary>
    /// A put may name a lease before the source was asked for its time to live. Until then the lease has this time, also as its remaining
    /// time, which no other lease of a follower has.
    /// </summary>
    public const long ProvisionalTtlSeconds = 60;

    private readonly ForeignKeys keys = new(tables, leases, writes);
    private readonly ByteWriter record = new();

    // Set while a forced takeover needs more slices.
    private StagedRollback? rollback;

    /// <summary>Null if the cluster has never followed a source.</summary>
    public FollowState? State { get; private set; }

    /// <summary>Sets the state that was loaded from the tables.</summary>
    public void Begin(FollowState? state) => State = state;

    /// <summary>Null unless the cluster is read-only, and the command would change what it copies from its source.</summary>
    public Refusal? CheckWritable(Command command) =>
        State is { IsReadOnly: true } && CommandTraits.Of(command).IsRefusedOnStandby ? FollowState.RefusalOfWrites(State.Source) : null;

    /// <returns>Null if the slice is full: call it again with the same command.</returns>
    public Outcome? Apply(FollowCommand command, ref StateRecord state, ulong index)
    {
        var before = State;
        var refusal = command switch
        {
            AttachCommand attach => Attach(attach, state, index),
            _ when State is null => Refused("This cluster does not follow another store."),
            RequestComparisonCommand => Set(State with { ComparisonRequest = index }),
            ComparedCommand compared => Compared(State, compared.Comparison with { TimeMillis = state.TimeMillis }),
            TakeoverCommand takeover => Takeover(State, takeover.Action, ref state, index),
            SessionCommand session when session.Session == State.Session && State.IsReadOnly =>
                Apply(State, session, ref state, index),
            _ => Refused("The session with the source has ended."),
        };
        if (rollback is not null)
            return null;
        if (!ReferenceEquals(before, State))
        {
            record.Clear();
            FollowRecord.Write(record, State!);
            tables.Put(TableKeys.Following, index, record.Written);
        }

        return refusal is null ? new Outcome(new FollowResult(new Revision(state.Revision), State!), null) : new Outcome(null, refusal);
    }

    private Refusal? Attach(AttachCommand command, in StateRecord state, ulong index)
    {
        if (State is { IsReadOnly: false })
            return Refused("This cluster has taken over from its source, and cannot follow again.");
        if (State is null && state.Revision > 1)
            return Refused("This cluster has data of its own. Only an empty cluster can follow a source.");
        var following = State ?? new FollowState(FollowPhase.Copying, "", SourceCluster: 0, (ulong)command.FenceOwner << 32);
        return Set(following with { Source = command.Source, Session = index });
    }

    private Refusal? Compared(FollowState following, SourceComparison comparison) => Set(following with
    {
        LastComparison = comparison,
        LastEqual = comparison.Outcome == ComparisonOutcome.Equal ? comparison : following.LastEqual,
    });

    private Refusal? Takeover(FollowState following, TakeoverAction step, ref StateRecord state, ulong at) => (step, following.Phase) switch
    {
        (TakeoverAction.Abort, FollowPhase.TakenOver) => Refused("The takeover is complete, and this cluster may have accepted writes."),
        (TakeoverAction.Abort, FollowPhase.Freezing) => Set(following with { Phase = FollowPhase.Thawing, Reason = "It was aborted." }),
        (TakeoverAction.Abort, _) or (_, FollowPhase.TakenOver) or (TakeoverAction.Begin, FollowPhase.Freezing) => null,
        (TakeoverAction.Force, _) => Force(following, ref state, at),
        (_, FollowPhase.Copying) => Refused("The copy of the source is not complete yet."),
        (_, FollowPhase.Diverged) => Refused($"The source has diverged. {following.Reason}"),
        (_, FollowPhase.Thawing) => Refused("The last takeover is still being aborted."),
        _ when following.LastComparison is null => Refused("The copy has not been compared with the source yet."),
        _ when following.LastComparison is { Outcome: ComparisonOutcome.KeysDiffer } => Refused("The keys differ from the source's."),
        _ => Set(following with { Phase = FollowPhase.Freezing, Fence = following.Fence + 1, Reason = "" }),
    };

    // The source may have used later revisions, so these are skipped, as after a restore.
    private Refusal? Force(FollowState following, ref StateRecord state, ulong index)
    {
        if (!following.HasCopy)
            return Refused("The copy of the source is incomplete, so this cluster cannot take over. Restore a backup instead.");

        // A part of the revision after the complete one may be staged, and the rollback needs one more.
        var used = following.Staged?.Complete + 2 ?? state.Revision;
        var first = state.FeatureLevel >= KeyspaceLimits.ShortRevisionsFeatureLevel
            ? RevisionClock.FirstRevision(state.TimeMillis, used)
            : RevisionClock.FirstRevisionInMicroseconds(state.TimeMillis, used);
        if (following.Staged is not null)
        {
            leases.BeginRequest();
            rollback ??= new StagedRollback(tables, keys, state.Revision, first - 1);
            if (rollback.Advance(index) == Work.Unfinished)
                return null;
            rollback = null;
            counter.Invalidate(index);
        }

        Set(following with
        {
            Staged = null,
            Phase = FollowPhase.TakenOver,
            Fence = following.Fence + 1,
            FinalRevision = state.Revision,
            IsForced = true,
            Reason = "",
        });
        Skip(ref state, first, first);
        return null;
    }

    private Refusal? Apply(FollowState following, SessionCommand command, ref StateRecord state, ulong index)
    {
        var phase = following.Phase;
        switch (command)
        {
            case ChangesCommand changes when phase != FollowPhase.Diverged:
                return Change(following, changes, ref state, index);
            case LeasesCommand source when phase != FollowPhase.Diverged:
                // The published revision may need a lease whose keys only staged changes have deleted.
                foreach (var (lease, ttlSeconds) in source.Leases.Where(one => one.TtlSeconds != 0 || following.Staged is null))
                    leases.Replace(lease, ttlSeconds == 0 ? null : new LeaseRecord(ttlSeconds, RemainingSeconds: 0), ref state, index);
                return null;
            case AccountsCommand accounts when phase != FollowPhase.Diverged:
                auth.Replace(accounts, index);
                return null;
            case SourceCompactedCommand compacted when following.IsStreaming && compacted.Revision <= state.Revision:
                state = state with { Floor = Math.Max(state.Floor, compacted.Revision) };
                return null;
            case BeginCopyCommand begin when phase is FollowPhase.Copying or FollowPhase.Following or FollowPhase.Diverged:
                return Set(following with { Phase = FollowPhase.Copying, SourceCluster = begin.SourceCluster, Reason = begin.Reason });
            case EndCopyCommand end when phase == FollowPhase.Copying && end.Revision == following.CompleteAt(state.Revision):
                var copied = following with { Phase = FollowPhase.Following, HasCopy = true, Reason = "", LastComparison = null };
                Publish(copied with { RaisedTo = end.RaisedTo }, ref state, index);
                Skip(ref state, end.Revision, end.Floor);
                return null;
            case DivergedCommand diverged when phase is FollowPhase.Copying or FollowPhase.Following or FollowPhase.Diverged:
                return Set(following with { Phase = FollowPhase.Diverged, Reason = diverged.Reason });
            case DiscardCommand discard when phase is FollowPhase.Copying or FollowPhase.Diverged && discard.Revision == state.Revision:
                Clear(ref state, index);
                var empty = following with { HasCopy = false, Staged = null, LastComparison = null, LastEqual = null };
                return Set(empty with { Phase = FollowPhase.Copying, Reason = discard.Reason });
            case GiveUpCommand giveUp when phase == FollowPhase.Freezing && giveUp.Fence == following.Fence:
                return Set(following with { Phase = FollowPhase.Thawing, Reason = giveUp.Reason });
            case ThawedCommand thawed when phase == FollowPhase.Thawing && thawed.Fence == following.Fence:
                return Set(following with { Phase = FollowPhase.Following });
            case PromoteCommand promote when phase == FollowPhase.Freezing && following.Staged is null
                && (promote.Fence, promote.Revision) == (following.Fence, state.Revision):
                return Set(following with { Phase = FollowPhase.TakenOver, FinalRevision = state.Revision });
            default:
                return Refused($"The command does not apply in the phase {phase} at revision {state.Revision}.");
        }
    }

    private Refusal? Change(FollowState following, ChangesCommand command, ref StateRecord state, ulong index)
    {
        var next = command.After + 1;
        if (command.After != following.CompleteAt(state.Revision)
            || (following.IsStreaming && (command.Complete > next || command.Changes.Any(change => change.Version.ModRevision != next))))
        {
            return Refused($"The changes after revision {command.After} do not continue revision {following.CompleteAt(state.Revision)}.");
        }

        // Readers and the counts of keys know only published revisions.
        var endsRevision = following.IsStreaming && command.Complete == next;
        var (isCounted, added) = (endsRevision && following.Staged is null, 0L);
        leases.BeginRequest();
        foreach (var change in command.Changes)
        {
            var (key, version) = change;
            var by = change.IsVanished
                ? keys.Vanish(key.Span, command.After, index)
                : keys.Put(key.Span, version, CompressedValue.EncodingOf(version.StoredValue), isIndexed: true, index);
            added += by;
            if (isCounted && by != 0)
                counter.Changed(key.Span, by, index);
            if (following.IsStreaming && version.Lease != 0 && leases.Find(version.Lease) is null)
                leases.Replace(version.Lease, new LeaseRecord(ProvisionalTtlSeconds, ProvisionalTtlSeconds), ref state, index);
        }

        state = state with { Keys = state.Keys + (isCounted ? added : 0) };
        if (!isCounted)
            State = following with { Staged = new StagedChanges(command.Complete, (following.Staged?.Keys ?? 0) + added) };
        if (!endsRevision)
            return null;
        Publish(State!, ref state, index);
        state = state with { Revision = next };
        return null;
    }

    private void Publish(FollowState following, ref StateRecord state, ulong index)
    {
        State = following;
        if (following.Staged is not { } staged)
            return;
        State = following with { Staged = null };
        state = state with { Keys = state.Keys + staged.Keys };
        counter.Invalidate(index);
    }

    // Users and roles stay until those of the next copy replace them, so that the cluster is never without authentication.
    private void Clear(ref StateRecord state, ulong index)
    {
        var kept = AuthTable.EntriesOf(auth.State).ToList();
        using (var view = tables.PinUnpublished().Renewable())
        {
            foreach (var key in (ReadOnlySpan<byte[]>)[TableKeys.Configuration.ToArray(), TableKeys.Alarms.ToArray()])
            {
                if (view.TryGet(key, ulong.MaxValue, out _, out var value))
                    kept.Add((key, value.ToArray()));
            }

            leases.ReportAllEnded(view);
        }

        tables.Clear();
        writes.Reset();
        foreach (var (key, value) in kept)
            tables.Put(key, index, value);
        state = StateRecord.Initial with
        {
            FeatureLevel = state.FeatureLevel,
            HasDefaultLimits = state.HasDefaultLimits,
            TimeMillis = state.TimeMillis,
            ClearedAt = index,
        };
        stamps.Begin(newest: null);
        counter.Invalidate(index);
    }

    // Moves to a revision without having seen the ones before it being written.
    private void Skip(ref StateRecord state, long revision, long floor)
    {
        if (floor > state.Revision)
            historyBroken();
        if (revision > state.Revision)
            stamps.Skipped(state.Revision + 1, state.TimeMillis);
        state = state with { Revision = revision, Floor = floor > 0 ? Math.Max(state.Floor, floor) : state.Floor };
    }

    private Refusal? Set(FollowState following)
    {
        // Foreign changes bypass the cache, and only a writable cluster reads it.
        if (!following.IsReadOnly && State is { IsReadOnly: true })
            recent.Clear();
        State = following;
        return null;
    }

    private static Refusal Refused(string message) => new(LutraError.ChangeRefused, message);
}

/// <param name="State">The state after the command.</param>
internal sealed record FollowResult(Revision Revision, FollowState State) : OperationResult(Revision);
