using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Raft;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Applies commands to the state. Every command has an outcome, and the same one on every node. It throws only for an unknown feature
/// level, which must stop the node.
/// </summary>
internal sealed class CommandApplier
{
    private readonly WriteExecutor execution;
    private readonly KeyTable keys;
    private readonly RecentKeys recent;
    private readonly IdempotencyTable idempotency;
    private readonly LeaseTable leases;
    private readonly StampTable stamps;
    private readonly Func<TableView> pin;
    private readonly KeyspaceMeasures measures;

    // Null unless the current command has paused.
    private Continuation? rest;

    // The outcome of the current write once its operations are done. Ending its leases may take more slices.
    private Outcome? written;
    private long revisionBefore;
    private SalvageExecutor? salvage;

    public CommandApplier(TableStore tables, KeyCounter counter, RecentKeys recent, HeldHistory held, KeyspaceMeasures measures)
    {
        this.recent = recent;
        leases = new LeaseTable(tables);
        keys = new KeyTable(tables, leases, counter, recent, Writes);
        execution = new WriteExecutor(keys, measures);
        this.measures = measures;
        idempotency = new IdempotencyTable(tables);
        stamps = new StampTable(tables);
        Auth = new AuthApplier(tables);
        Alarms = new AlarmTable(tables);
        Following = new FollowApplier(tables, leases, Auth, stamps, counter, recent, Writes, held.ExpireAll);
        pin = tables.PinUnpublished;
    }

    private delegate Slice Continuation(ref StateRecord state, ulong index);

    public AuthApplier Auth { get; }

    public AlarmTable Alarms { get; }

    public FollowApplier Following { get; }

    public PrefixWrites Writes { get; } = new();

    public bool IsSalvaging => salvage is not null;

    public bool HasStamps => stamps.HasAny;

    /// <inheritdoc cref="KeyspaceStore.Progress"/>
    public long Progress => keys.Progress;

    public IReadOnlyCollection<LeaseChange> TakeLeaseChanges() => leases.TakeChanges();

    public LiveKey? FindRecent(ReadOnlyMemory<byte> key) => recent.TryGet(key.Span, out var live) ? live : null;

    public SalvageExecutor BeginSalvage(TableStore tables) => salvage = new SalvageExecutor(tables, keys, execution);

    /// <summary>Loads the state of the tables after somebody else has written them.</summary>
    public void Begin(KeyspaceView view)
    {
        recent.Clear();
        Writes.Reset();
        stamps.Begin(view.NewestStamp);
        Auth.Begin(view.Auth);
        Alarms.Begin(view.Alarms);
        Following.Begin(view.Following);
    }

    /// <param name="state">The state before, and on return the state after.</param>
    /// <param name="position">The position of the entry.</param>
    /// <returns>Null if the slice is full: call <see cref="Continue"/>.</returns>
    public Outcome? Apply(in DecodedCommand command, ref StateRecord state, LogPosition position, bool buildResult)
    {
        var envelope = command.Envelope;
        KeyspaceCoverage.LogTimeWentBack.HitIf(envelope.TimeMillis < state.TimeMillis);
        state = state with { TimeMillis = Math.Max(state.TimeMillis, envelope.TimeMillis) };
        var allowsLarge = state.FeatureLevel >= KeyspaceLimits.LargeRequestsFeatureLevel;
        var operationsMax = allowsLarge ? KeyspaceLimits.LargeOperationsMax : KeyspaceLimits.OperationsMax;
        if (CommandRules.Check(envelope, command.Command, operationsMax) is { } refusal)
        {
            KeyspaceCoverage.InvalidCommandApplied.Hit();
            return new Outcome(null, refusal);
        }

        // Checked before a stored result is returned: the caller may have lost its permission.
        if ((AuthCheck.Check(Auth.State, pin, envelope.Caller, command.Command) ?? Auth.State.CheckSignOuts(envelope.Caller)) is { } denied)
            return new Outcome(null, denied);

        // Not stored under an idempotency key, because the same request may succeed after a takeover.
        if (Following.CheckWritable(command.Command) is { } readOnly)
            return new Outcome(null, readOnly);
        revisionBefore = state.Revision;
        var outcome = envelope.IdempotencyKey is null
            ? End(Execute(command, ref state, position, buildResult, isKept: false))
            : ApplyWithKey(command, ref state, position);
        if (outcome is not null)
            Applied(command, ref state);
        return outcome;
    }

    /// <summary>Applies the next slice of the same command; null if more remains.</summary>
    public Outcome? Continue(in DecodedCommand command, ref StateRecord state, LogPosition position)
    {
        KeyspaceCoverage.EntryContinued.Hit();
        Invariant.Holds(rest is not null, "Only a command that has paused is continued.");
        var outcome = End(rest!(ref state, position.Index.Value));
        if (outcome is not { } done)
            return null;
        if (command.Envelope.IdempotencyKey is not null)
            idempotency.Put(command.Envelope, IdempotencyTable.HashOf(command), done, ref state, position.Index.Value);
        Applied(command, ref state);
        return outcome;
    }

    private void Applied(in DecodedCommand command, ref StateRecord state)
    {
        stamps.Applied(command, revisionBefore, state);
        if (command.Command is WriteCommand { IsRevert: true })
            state = state with { Reverts = state.Reverts.WrittenAt(state.Revision) };
    }

    private Outcome? ApplyWithKey(in DecodedCommand command, ref StateRecord state, LogPosition position)
    {
        var key = command.Envelope.IdempotencyKey!;
        var hash = IdempotencyTable.HashOf(command);
        if (idempotency.Find(command, hash, state) is { } known)
        {
            KeyspaceCoverage.IdempotencyKeyKnown.HitIf(known.RequestHash == hash);
            KeyspaceCoverage.IdempotencyKeyReused.HitIf(known.RequestHash != hash);
            return known.RequestHash == hash
                ? OutcomeCodec.Read(known.Outcome)
                : Outcome.Refused(LutraError.IdempotencyKeyReused,
                    $"The idempotency key '{key}' was already used for a different request.");
        }

        var outcome = End(Execute(command, ref state, position, buildResult: true, isKept: true));
        if (outcome is { } done)
            idempotency.Put(command.Envelope, hash, done, ref state, position.Index.Value);
        return outcome;
    }

    /// <returns>Null if the command has paused.</returns>
    private Outcome? End(Slice slice)
    {
        rest = slice.Rest;
        return rest is null ? slice.Outcome : null;
    }

    private Slice Execute(in DecodedCommand decoded, ref StateRecord state, LogPosition position, bool buildResult, bool isKept)
    {
        var (command, index) = (decoded.Command, position.Index.Value);
        if (Alarms.State.Check(command) is { } alarmed)
        {
            KeyspaceCoverage.AlarmRefused.Hit();
            if (command is RevokeLeaseCommand { Term: { } term } over && term == position.Term.Value)
                leases.ExpiryRefused(over.Lease, term);
            return new Outcome(null, alarmed);
        }

        return command switch
        {
            WriteCommand write => Write(write.Operation, ref state, index, buildResult, isKept),
            CompactCommand compact => Compact(compact, ref state),
            RevertProgressCommand progress => RecordProgress(progress, ref state),
            SetFeatureLevelCommand set => SetFeatureLevel(set, ref state),
            RetiredCommand => new Outcome(null, null),
            GrantLeaseCommand grant => Grant(grant, ref state, index),
            RevokeLeaseCommand revoke => Revoke(revoke, ref state, position),
            CheckpointLeasesCommand checkpoint => leases.Checkpoint(checkpoint, state, index, position.Term.Value),
            AuthCommand auth => Auth.Apply(auth, decoded.Envelope, state, index),
            AlarmCommand alarm => Alarms.Apply(alarm, new Revision(state.Revision), index),
            FollowCommand follow => Follow(follow, ref state, index),
        };
    }

    private Slice Write(Operation operation, ref StateRecord state, ulong index, bool buildResult, bool isKept)
    {
        var salvaged = salvage?.TryExecute(operation, state, index, isKept);
        return Written(salvaged ?? execution.Execute(operation, state, index, buildResult, isKept), ref state, index);
    }

    private Outcome Grant(GrantLeaseCommand grant, ref StateRecord state, ulong index)
    {
        var granted = leases.Grant(grant, ref state, index);
        measures.LeasesGranted.Add(granted.Refusal is null ? 1 : 0);
        return granted;
    }

    private Slice Revoke(RevokeLeaseCommand revoke, ref StateRecord state, LogPosition position)
    {
        keys.Begin(state.Revision, position.Index.Value);
        return Revoked(revoke, leases.Revoke(revoke, keys, ref state, position.Index.Value, position.Term.Value));
    }

    private Slice Written(Outcome? outcome, ref StateRecord state, ulong index)
    {
        var leasesBefore = state.Leases;
        var isDone = outcome is not null && leases.TryEndEmptied(keys, ref state, index);
        if (state.Leases < leasesBefore)
            measures.LeasesRevoked.Add(leasesBefore - state.Leases);
        written = isDone ? null : outcome;
        if (!isDone)
            return Slice.Paused((ref state, index) => Written(written ?? execution.Continue(), ref state, index));
        state = state with { Revision = keys.Revision, Keys = state.Keys + keys.KeysAdded };
        return outcome!.Value;
    }

    private Slice Revoked(RevokeLeaseCommand command, Outcome? outcome)
    {
        if (outcome is not { } done)
            return Slice.Paused((ref state, index) => Revoked(command, leases.ContinueRevoke(command, keys, ref state, index)));
        if (done.Refusal is null)
        {
            measures.LeasesRevoked.Add();
            measures.Did(0, (int)-keys.KeysAdded, 0);
        }

        return done;
    }

    private Slice Follow(FollowCommand command, ref StateRecord state, ulong index) =>
        Following.Apply(command, ref state, index) ?? Slice.Paused((ref state, index) => Follow(command, ref state, index));

    // Like etcd: any revision up to the current one. A compaction uses no revision.
    private static Outcome Compact(CompactCommand command, ref StateRecord state)
    {
        var revision = command.Revision.Value;
        if (revision > state.Revision)
        {
            KeyspaceCoverage.FutureRevisionCompacted.Hit();
            return Outcome.Refused(LutraError.FutureRevision,
                $"Revision {revision} is in the future; the current revision is {state.Revision}.");
        }
        if (revision <= state.Floor)
        {
            KeyspaceCoverage.AlreadyCompacted.Hit();
            return Outcome.Refused(
                LutraError.Compacted, $"Cannot compact to revision {revision}: the store is already compacted to revision {state.Floor}.");
        }

        // A revert may have begun since the compaction was proposed.
        if (command.Cause != CompactionCause.Request && state.Reverts.Limit(revision) < revision)
            return Outcome.Refused(LutraError.InvalidArgument, $"An unfinished undo or revert needs the history before {revision}.");

        KeyspaceCoverage.Compacted.Hit();
        state = state with
        {
            Floor = revision,
            CutEarlyMillis = command.Cause == CompactionCause.LackOfRoom ? state.TimeMillis : state.CutEarlyMillis,
            Reverts = state.Reverts.Without(id => id.Revision < revision),
        };
        return new Outcome(new CompactResult(new Revision(state.Revision)), null);
    }

    private static Outcome RecordProgress(RevertProgressCommand command, ref StateRecord state)
    {
        var revert = command.Revert;
        if (!command.IsFinished && revert.Revision < state.Floor)
        {
            return Outcome.Refused(
                LutraError.Compacted, $"Revision {revert.Revision} has been compacted; the oldest available revision is {state.Floor}.");
        }

        var reverts = command.IsFinished ? state.Reverts.Without(id => id == revert) : state.Reverts.With(revert, state.Revision);
        state = state with { Reverts = reverts };
        return default;
    }

    private static Outcome SetFeatureLevel(SetFeatureLevelCommand command, ref StateRecord state)
    {
        var level = command.Level;
        if (level > KeyspaceLimits.FeatureLevel)
            throw new FeatureLevelException(level);
        if (level < state.FeatureLevel)
        {
            return Outcome.Refused(
                LutraError.InvalidArgument, $"Cannot lower the feature level from {state.FeatureLevel} to {level}.");
        }

        var hasDefaults = state.FeatureLevel < KeyspaceLimits.HistoryFeatureLevel ? command.WithDefaultLimits : state.HasDefaultLimits;
        state = state with { FeatureLevel = level, HasDefaultLimits = hasDefaults };
        return default;
    }

    /// <summary>A slice ends with the command's outcome or with its continuation, so no command can pause without one.</summary>
    private readonly record struct Slice(Outcome Outcome, Continuation? Rest)
    {
        public static implicit operator Slice(Outcome outcome) => new(outcome, Rest: null);

        public static Slice Paused(Continuation rest) => new(default, rest);
    }
}
