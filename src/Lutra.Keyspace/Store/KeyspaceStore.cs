using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Views;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checks;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Store;

/// <summary>
/// The state machine: the versioned map, and leases, users, alarms and other small states, all stored in a <see cref="TableStore"/>. Apply
/// is deterministic: it uses no clock, no random numbers, no hash order and no option.
/// </summary>
internal sealed class KeyspaceStore : IDisposable
{
    private readonly StageOnly applierOnly = new(StageOnly.Applier);
    private readonly TableStore tables;
    private readonly HeldHistory held;
    private readonly KeyCounter counter;
    private readonly CommandApplier applier;
    private readonly Func<TableView> pinNewest;
    private readonly ByteWriter stateBytes = new();

    // Applier only: these are ahead of the published state during a batch.
    private LogPosition applied;
    private StateRecord state;
    private StateRecord stateInTables;
    private Configuration configuration = Configuration.Empty;
    private DecodedCommand? unfinished;

    // Every publish replaces the whole object, so readers always see a consistent state.
    private PublishedState published;

    private KeyspaceStore(TableStore tables, HeldHistory held, int bucketKeys, int recentKeys)
    {
        this.tables = tables;
        this.held = held;
        pinNewest = tables.Pin;
        counter = new KeyCounter(bucketKeys);
        applier = new CommandApplier(tables, counter, new RecentKeys(recentKeys), held, Measures);
        published = Load();
    }

    /// <summary>Takes ownership of a table store that was opened with <see cref="KeyspaceMergeRule"/>.</summary>
    /// <param name="bucketKeys">The approximate number of keys that are counted together, at least 1. A count reads a few times as
    /// many.</param>
    /// <param name="recentKeys">The number of keys whose newest version the applier caches, at least 1.</param>
    public static KeyspaceStore Open(
        TableStore tables, KeyspaceMergeRule rule, int bucketKeys = KeyCounter.BucketKeysDefault, int recentKeys = RecentKeys.CountDefault)
    {
        ArgumentNullException.ThrowIfNull(tables);
        ArgumentNullException.ThrowIfNull(rule);
        ArgumentOutOfRangeException.ThrowIfLessThan(bucketKeys, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(recentKeys, 1);
        return new KeyspaceStore(tables, rule.Held, bucketKeys, recentKeys);
    }

    /// <summary>
    /// The cluster configuration at <see cref="Applied"/>. This and the following properties show the last published state to any thread.
    /// </summary>
    public Configuration Configuration => Volatile.Read(ref published).Configuration;

    public LogPosition Applied => Volatile.Read(ref published).Applied;

    /// <summary>False for a new or restored store that has applied nothing: call <see cref="Begin"/>.</summary>
    public bool HasBegun => Applied != LogPosition.Zero && Configuration.Members.Length > 0;

    /// <summary>Whether <see cref="Begin"/> will raise the revision of a restored state.</summary>
    internal bool AwaitsJump => Volatile.Read(ref published).State.AwaitsJump;

    /// <summary>Whether any revision has a time. None has after a restore. Thread-safe.</summary>
    internal bool HasStamps => applier.HasStamps;

    /// <summary>When the cluster of this store began to run. A restored store needs it in <see cref="Begin"/>.</summary>
    internal long? ClusterStartMillis { get; set; }

    public Revision Revision => new(Volatile.Read(ref published).State.Revision);

    /// <summary>The oldest revision that can be read; 0 if nothing was compacted.</summary>
    public Revision CompactRevision => Volatile.Read(ref published).CompactRevision;

    /// <inheritdoc cref="StateRecord.ClearedAt"/>
    internal ulong ClearedAt => Volatile.Read(ref published).State.ClearedAt;

    /// <inheritdoc cref="StateRecord.HasDefaultLimits"/>
    internal bool HasDefaultLimits => Volatile.Read(ref published).State.HasDefaultLimits;

    /// <inheritdoc cref="StateRecord.CutEarlyMillis"/>
    internal long CutEarlyMillis => Volatile.Read(ref published).State.CutEarlyMillis;

    internal UnfinishedReverts Reverts => Volatile.Read(ref published).State.Reverts;

    /// <inheritdoc cref="HeldHistory.KeptFloor"/>
    internal long KeptFloor => held.KeptFloor;

    /// <summary>The compacted revision that merges may act on: lower than <see cref="CompactRevision"/> while reads hold history.</summary>
    internal long CollectableRevision => Math.Max(0, held.FloorMax);

    /// <summary>Rises while an entry works through many keys. Thread-safe.</summary>
    internal long Progress => applier.Progress;

    internal TableStore Tables => tables;

    public KeyspaceMeasures Measures { get; } = new();

    public (long Keys, long Leases) Counts => Volatile.Read(ref published).State is var now ? (now.Keys, now.Leases) : default;

    /// <summary>Users, roles, and whether authentication is enabled.</summary>
    public AuthState Auth => Volatile.Read(ref published).Auth;

    /// <summary>In the order of keys.</summary>
    internal CountedPrefix[] QuotaPrefixes => Volatile.Read(ref published).QuotaPrefixes;

    public AlarmState Alarms => Volatile.Read(ref published).Alarms;

    /// <summary>Null if the cluster has never followed another store.</summary>
    internal FollowState? Following => Volatile.Read(ref published).Following;

    /// <summary>
    /// The feature level of the log; 0 before a leader has set one. An entry that needs a higher level than this build knows stops the
    /// node.
    /// </summary>
    public uint FeatureLevel => Volatile.Read(ref published).State.FeatureLevel;

    /// <summary>The highest timestamp of any applied entry, in Unix milliseconds.</summary>
    public long LogTimeMillis => Volatile.Read(ref published).State.TimeMillis;

    /// <summary>
    /// Stores the initial configuration of the cluster. Only for a store that has applied nothing or was restored without members. It
    /// becomes durable with the first entries, so call it at every start until then.
    /// </summary>
    public void Begin(Configuration initial)
    {
        ArgumentNullException.ThrowIfNull(initial);
        Invariant.Holds(!HasBegun, "The keyspace must be initialized before the first entry is applied.");
        configuration = initial;
        tables.Put(TableKeys.Configuration, applied.Index.Value, initial.Encode());
        if (state.AwaitsJump)
        {
            Invariant.Holds(ClusterStartMillis is not null, "A restored state takes its first revision from its cluster.");
            var first = state.JumpsToMicroseconds
                ? RevisionClock.FirstRevisionInMicroseconds(ClusterStartMillis!.Value, state.Revision)
                : RevisionClock.FirstRevision(ClusterStartMillis!.Value, state.Revision);
            state = state with { Revision = first, Floor = first, AwaitsJump = false, JumpsToMicroseconds = false };
            PutState();
        }

        // Published at once, because a state may be installed before the first entry, and then no batch may be open.
        tables.Publish(applied);
        Volatile.Write(ref published, Load());
    }

    /// <summary>
    /// Like <see cref="TryApply"/>, but applies the whole entry without waiting for the disk, and reads the keys of its result. For
    /// entries or tables that do not spill.
    /// </summary>
    public AppliedEntry Apply(in Entry entry, bool wantResult)
    {
        while (true)
        {
            if (TryApply(entry, wantResult) is not { } done)
                continue;
            if (done.Result is not (DeferredKeys or TransactionResult))
                return done;
            using var view = tables.PinUnpublished();
            return done with { Result = DeferredKeys.Resolve(done.Result, view) };
        }
    }

    /// <summary>
    /// Applies the next entry, or one slice of a large one. Readers see it after <see cref="TryPublish"/>. Builds no result unless
    /// <paramref name="wantResult"/>. Throws only if the node must stop:
    /// <see cref="UnsupportedEntryException"/> for an entry of another build, anything else for a broken invariant. Applier only.
    /// </summary>
    /// <returns>Null if more remains: call again with the same entry once <see cref="TableStore.HasRoom"/> is true.</returns>
    internal AppliedEntry? TryApply(in Entry entry, bool wantResult)
    {
        applierOnly.Check();
        Invariant.Holds(entry.Index == applied.Index.Next, "Entries must be applied in log order, without gaps.");
        Invariant.Holds(entry.Term >= applied.Term, "Terms never decrease along the log.");
        try
        {
            var answer = entry.Kind switch
            {
                EntryKind.Empty => default(AppliedEntry),
                EntryKind.Configuration => ApplyConfiguration(entry),
                EntryKind.Command => ApplyCommand(entry, wantResult),
                _ => throw new FormatException($"entry kind {(byte)entry.Kind} is unknown"),
            };
            if (answer is null)
                tables.EndSlice();
            else
                applied = entry.Position;
            return answer;
        }
        catch (FormatException exception)
        {
            throw new UnsupportedEntryException(entry.Position, exception);
        }
    }

    /// <summary>Finds the cold reads of the next entries, as far as one window reaches. Applier only, between two batches.</summary>
    internal ReadWindow LookAhead(IEnumerable<Entry> entries)
    {
        applierOnly.Check();
        var window = new ReadWindow();
        using var view = tables.Pin();
        foreach (var entry in entries.TakeWhile(_ => !window.IsFull))
        {
            foreach (var probe in ProbesOf(entry))
                window.TryAdd(view, (long)entry.Index.Value, probe);
            window.End = (long)entry.Index.Next.Value;
        }

        return window;
    }

    /// <summary>Like <see cref="TryPublish"/>, for a batch that was not spilled.</summary>
    public void Publish() => Invariant.Holds(TryPublish(), "A spilled batch waits for the disk.");

    /// <summary>Makes all applied entries visible to readers at once. Applier only.</summary>
    /// <returns>False if a spilled batch is not durable yet: call again once <see cref="TableStore.HasRoom"/> is true.</returns>
    internal bool TryPublish()
    {
        Invariant.Holds(unfinished is null, "Only whole entries are published.");
        if (state != stateInTables)
            PutState();

        if (!tables.TryComplete(applied))
            return false;
        counter.Publishing(applied);
        tables.Publish(applied);
        RaceWindow.Here();
        if (held.Published(state, tables.FinishedInstallationSteps))
            tables.Reclaim();
        Volatile.Write(ref published, StateToPublish());
        counter.Published(pinNewest, state.Revision);
        return true;
    }

    /// <summary>Returns the changes of leases since the last call, in order. Applier only.</summary>
    public IReadOnlyCollection<LeaseChange> TakeLeaseChanges()
    {
        applierOnly.Check();
        return applier.TakeLeaseChanges();
    }

    /// <summary>Returns the events for token holders since the last call, in order. Applier only.</summary>
    public IReadOnlyList<AuthEvent> TakeAuthEvents()
    {
        applierOnly.Check();
        if (applier.Auth.Events.Count == 0)
            return [];
        AuthEvent[] taken = [.. applier.Auth.Events];
        applier.Auth.Events.Clear();
        return taken;
    }

    /// <summary>A view of the published state, unchanged until it is disposed. Thread-safe.</summary>
    public KeyspaceView Pin() => new(tables.Pin(), counter, pinNewest, Measures);

    /// <inheritdoc cref="TableStore.PinDetached()"/>
    internal KeyspaceView PinDetached() => new(tables.PinDetached(), counter, pinNewest, Measures);

    /// <summary>Whether an idempotency key belongs to no user: older members share all keys, or it is remembered without one.</summary>
    internal bool IsShared(string idempotencyKey)
    {
        var current = Volatile.Read(ref published).State;
        if (current.FeatureLevel < KeyspaceLimits.UserIdempotencyFeatureLevel)
            return true;
        try
        {
            using var view = tables.Pin();
            return view.TryGet(IdempotencyRecord.KeyOf(idempotencyKey, user: null), ulong.MaxValue, out _, out var record)
                && !IdempotencyRecord.Read(record).IsForgotten(current);
        }
        catch (Exception fault) when (fault is IOException or ObjectDisposedException)
        {
            // The write reads the same record, and reports the fault.
            return false;
        }
    }

    /// <summary>For reads that pause. Take it before the view on which they begin. Thread-safe.</summary>
    internal HistoryHold Hold() => new(tables, held);

    /// <inheritdoc cref="HeldHistory.ExpireIdle"/>
    internal void ExpireIdleHolds() => held.ExpireIdle();

    /// <summary>
    /// Keeps the versions that later compactions discard, for a store in which a backup is replayed. Returns the revision from which all
    /// stay in the tables; -1 if nothing was compacted.
    /// </summary>
    internal long KeepHistory() => held.KeepForever();

    /// <summary>The state for a read that has taken its hold. Thread-safe.</summary>
    /// <exception cref="LutraException">Unavailable: a follower has no copy.</exception>
    internal ReadState BeginRead()
    {
        var now = Volatile.Read(ref published);
        now.Following?.RequireCopy();
        RaceWindow.Here();
        if (now.Applied == tables.Applied)
            return new ReadState(now.State, now.Applied, counter, pinNewest, Measures);

        // The tables are published first, and a watch may already have seen them.
        using var view = Pin();
        if (view.State.ClearedAt != now.State.ClearedAt)
            view.RequireWholeCopy();
        return view.Reads;
    }

    /// <summary>Whether the caller may run a range or a read-only transaction. Thread-safe.</summary>
    internal Refusal? CheckRead(in Caller caller, Operation read) =>
        read is RangeOperation range ? Auth.CheckRead(caller, range.Range) : AuthCheck.Check(Auth, pinNewest, caller, new WriteCommand(read));

    /// <inheritdoc cref="AuthState.CheckLeaseKeys"/>
    internal Refusal? CheckLeaseKeys(in Caller caller, long lease)
    {
        using var view = tables.Pin();
        return Auth.CheckLeaseKeys(caller, view, lease);
    }

    /// <summary>The caller for a user whose credentials were valid in <paramref name="auth"/>. Thread-safe.</summary>
    internal Caller CallerOf(string name, AuthState auth) => Caller.User(
        name, FeatureLevel >= KeyspaceLimits.PasswordStampFeatureLevel && auth.Users.TryGetValue(name, out var user) ? PasswordStamp.Of(user) : auth.Revision);

    /// <summary>From now on, writes go past unreadable keys. Never for a member of a cluster.</summary>
    internal SalvageExecutor BeginSalvage() => applier.BeginSalvage(tables);

    /// <summary>Reloads the cached state after another one was installed in the tables. Applier only.</summary>
    public void Reload()
    {
        applierOnly.Check();
        counter.Reset();
        Volatile.Write(ref published, Load());
    }

    public void Dispose() => tables.Dispose();

    private IEnumerable<CacheProbe> ProbesOf(in Entry entry)
    {
        try
        {
            return entry.Kind == EntryKind.Command
                ? CacheProbes.Of(CommandCodec.DecodeWithBody(entry.Payload, verifiesValues: false).Command, applier.FindRecent)
                : [];
        }
        catch (FormatException)
        {
            // Reported when the entries before it have been applied.
            return [];
        }
    }

    private AppliedEntry? ApplyCommand(in Entry entry, bool wantResult)
    {
        var command = unfinished ?? CommandCodec.DecodeWithBody(entry.Payload, verifiesValues: false);
        var outcome = unfinished is null
            ? applier.Apply(command, ref state, entry.Position, wantResult)
            : applier.Continue(command, ref state, entry.Position);

        // A salvage may count deletions of keys that did not exist.
        if (state.Keys < 0 && applier.IsSalvaging)
            state = state with { Keys = 0 };
        unfinished = outcome is null ? command : null;
        return outcome is { } done ? new AppliedEntry(command.Envelope.Proposal, wantResult ? done.Result : null, done.Refusal) : null;
    }

    private AppliedEntry ApplyConfiguration(in Entry entry)
    {
        KeyspaceCoverage.ConfigurationApplied.Hit();
        configuration = Configuration.Decode(entry.Payload.Span);
        tables.Put(TableKeys.Configuration, entry.Index.Value, entry.Payload.Span);
        return default;
    }

    private void PutState()
    {
        stateBytes.Clear();
        state.Write(stateBytes);
        tables.Put(TableKeys.State, applied.Index.Value, stateBytes.Written);
        stateInTables = state;
    }

    private PublishedState Load()
    {
        using var view = Pin();
        applied = view.Applied;
        state = stateInTables = view.State;
        configuration = view.ConfigurationAt(applied.Index);
        applier.Begin(view);
        held.Published(state, tables.FinishedInstallationSteps);
        return StateToPublish();
    }

    private PublishedState StateToPublish() => new(
        applied, state, configuration, applier.Auth.State, applier.Alarms.State, applier.Following.State,
        applier.Writes.Publish(applier.Auth.State.Quotas));

    private sealed record PublishedState(
        LogPosition Applied, StateRecord State, Configuration Configuration, AuthState Auth, AlarmState Alarms, FollowState? Following,
        CountedPrefix[] QuotaPrefixes)
    {
        public Revision CompactRevision => KeyspaceView.FloorAsRevision(State);
    }
}
