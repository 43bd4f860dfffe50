using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Inputs;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Replica.Apply;

/// <summary>
/// Applies committed entries to the keyspace in log order and completes the writes of this node's clients. Each batch becomes visible at
/// once. A large entry takes many steps. Pauses while the tables need to flush, and while cold blocks are read ahead.
/// </summary>
internal sealed class Applier(
    KeyspaceStore keyspace, TableStore tables, PendingWrites pending, ulong origin, NodeMetrics measures, ApplierEvents events) : IStage
{
    private const int BatchEntriesMax = 256;
    private const int LookAheadEntriesMax = 1024;

    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly Lock gate = new();
    private readonly Queue<IApplyWork> queue = new();
    private readonly List<AppliedEntry> toAnswer = [];
    private readonly List<ClientWrite> ended = [];
    private readonly ReadAhead ahead = new(tables, events.Wake);
    private ReadWindow window = new();
    private Term lastTerm = keyspace.Applied.Term;
    private long backlogBytes;
    private long steps;

    // The batch that is not published yet.
    private int batchEntries;
    private long? batchBegan;
    private bool isBatchComplete;

    public string Name => StageOnly.Applier;

    public StageKind Kind => StageKind.Dedicated;

    public long BacklogBytes => Interlocked.Read(ref backlogBytes);

    /// <summary>Rises while entries are applied, also within a large one. Thread-safe.</summary>
    public long Progress => Volatile.Read(ref steps) + keyspace.Progress;

    /// <summary>Called by the loop, in log order.</summary>
    public void Submit(IReadOnlyList<Entry> entries)
    {
        loopOnly.Check();
        var bytes = 0L;
        foreach (var entry in entries)
            bytes += entry.SizeBytes;
        Interlocked.Add(ref backlogBytes, bytes);
        Enqueue(new EntriesToApply(entries, bytes));
    }

    /// <summary>Called by the loop: replaces the whole state once everything before it is applied.</summary>
    public void Submit(StateToInstall state)
    {
        loopOnly.Check();
        Enqueue(state);
    }

    public bool Step()
    {
        CoveragePoints.ApplierPaused.HitIf(!tables.HasRoom);
        if (!tables.HasRoom || window.IsLoading || Peek() is not { } work)
            return false;
        return work switch
        {
            EntriesToApply entries => ApplySome(entries),
            StateToInstall state => Install(state),
            _ => throw new System.Diagnostics.UnreachableException($"Unexpected value: {work}"),
        };
    }

    private bool ApplySome(EntriesToApply work)
    {
        Volatile.Write(ref steps, steps + 1);
        if (batchBegan is null && IsBeyondWindow(work) && TryReadAhead())
            return false;
        batchBegan ??= measures.Apply.Start();
        while (!isBatchComplete)
        {
            if (!TryApply(work.Entries[work.Done]))
                return KeepWaiters();
            work.Done++;
            // A batch has one term: the writes of an earlier one must be answered before the remaining ones are declared lost.
            isBatchComplete = ++batchEntries == BatchEntriesMax || tables.IsBatchFull
                || work.Done == work.Entries.Count || work.Entries[work.Done].Term != lastTerm || IsBeyondWindow(work);
        }

        // Before publishing, so that a reader who sees the new users also finds the matching tokens.
        if (keyspace.TakeAuthEvents() is { Count: > 0 } happened)
            events.AuthChanged(happened);
        if (!keyspace.TryPublish())
            return KeepWaiters();
        measures.Apply.Stop(batchBegan.Value);
        measures.AppliedEntries.Add(batchEntries);
        (batchBegan, batchEntries, isBatchComplete) = (null, 0, false);
        Published(work);
        return true;
    }

    private bool IsBeyondWindow(EntriesToApply work) => ahead.IsNeeded && (long)work.Entries[work.Done].Index.Value >= window.End;

    private bool TryReadAhead()
    {
        EntriesToApply[] waiting;
        lock (gate)
            waiting = [.. queue.Take(LookAheadEntriesMax).OfType<EntriesToApply>()];
        window = keyspace.LookAhead(waiting.SelectMany(static work => work.Entries.Skip(work.Done)).Take(LookAheadEntriesMax));

        // A single read overlaps with nothing.
        return window.Probes.Count > 1 && ahead.TryLoad(window, () => events.Wake(this));
    }

    private void Published(EntriesToApply work)
    {
        events.Published();
        if (keyspace.TakeLeaseChanges() is { Count: > 0 } changes)
            events.LeasesChanged(changes);
        foreach (var outcome in toAnswer)
            pending.Take(outcome.Proposal.Number)?.Applied(outcome);
        toAnswer.Clear();
        if (work.Done == work.Entries.Count)
        {
            Interlocked.Add(ref backlogBytes, -work.SizeBytes);
            Dequeue();
        }

        events.Applied(work.Entries[work.Done - 1].Index);
    }

    /// <summary>False if the entry needs another step.</summary>
    private bool TryApply(in Entry entry)
    {
        if (entry.Index <= keyspace.Applied.Index)
        {
            // The log caught up while a newer state was being installed. That state already contains this entry.
            EndContained(entry);
            return true;
        }

        if (entry.Term != lastTerm)
        {
            Rule.Holds(batchEntries == 0, "A batch has one term.");
            lastTerm = entry.Term;
            EndLost(entry.Term);
        }

        var isAwaited = OwnNumberOf(entry) is { } number && pending.MarkApplying(number);
        if (keyspace.TryApply(entry, isAwaited) is not { } outcome)
            return false;
        if (isAwaited)
            toAnswer.Add(outcome);
        if (entry.Kind == EntryKind.Configuration)
            events.ConfigurationApplied(entry.Index, Configuration.Decode(entry.Payload.Span));
        return true;
    }

    /// <summary>The batch needs another step, and its writes must not time out meanwhile. Returns whether that step can follow at once.</summary>
    private bool KeepWaiters()
    {
        foreach (var outcome in toAnswer)
            pending.MarkApplying(outcome.Proposal.Number);
        return tables.HasRoom;
    }

    private void EndContained(in Entry entry)
    {
        if (OwnNumberOf(entry) is { } number && pending.Take(number) is { } write)
            write.Failed(LutraError.OutcomeUnknown, "This node installed a snapshot that contains the write but not its result: it may or may not have succeeded.");
    }

    private ulong? OwnNumberOf(in Entry entry) =>
        entry.Kind == EntryKind.Command && CommandCodec.ReadProposal(entry.Payload.Span) is var proposal && proposal.Origin == origin
            ? proposal.Number
            : null;

    private bool Install(StateToInstall state)
    {
        Rule.Holds(batchBegan is null && toAnswer.Count == 0, "A state is installed once everything before it is applied.");
        if (state.Installed)
        {
            // The skipped entries may have revoked tokens.
            events.AuthChanged([new AllTokensRevoked()]);
            keyspace.Reload();
            // The tables of a restored state do not contain the members until the first flush.
            if (!keyspace.HasBegun)
                keyspace.Begin(state.Configuration);
            events.Published();
            lastTerm = state.Position.Term;
            EndInstalled();
            Dequeue();
            events.StateInstalled(state);
            return true;
        }

        if (!state.Submitted)
        {
            state.Submitted = true;
            tables.Install(state.Files, state.Position, () =>
            {
                state.Installed = true;
                events.Wake(this);
            });
        }

        return false;
    }

    /// <summary>
    /// Called at the first entry of <paramref name="term"/>. A write that was sent to the leader of an earlier term is either applied by
    /// now or lost for good, because its entry could only come before this one. The loop sends lost forwarded writes again.
    /// </summary>
    private void EndLost(Term term)
    {
        pending.TakeWhere(write => write.Term < term && write.Position != default, ended);
        pending.AppliedTerm = term;
        CoveragePoints.WriteCertainlyLost.HitIf(ended.Count > 0);
        foreach (var write in ended)
            write.Failed(LutraError.Unavailable, "Leadership changed before the write was committed. Nothing was changed.");
        ended.Clear();
    }

    /// <summary>The installed state may contain the waiting writes, but not their results.</summary>
    private void EndInstalled()
    {
        pending.TakeWhere(_ => true, ended);
        CoveragePoints.WriteUnknownAfterInstall.HitIf(ended.Count > 0);
        foreach (var write in ended)
            write.Failed(LutraError.OutcomeUnknown, "This node fell behind and installed a snapshot: the write may or may not have been applied.");
        ended.Clear();
    }

    private void Enqueue(IApplyWork work)
    {
        lock (gate)
            queue.Enqueue(work);
        events.Wake(this);
    }

    private IApplyWork? Peek()
    {
        lock (gate)
            return queue.TryPeek(out var work) ? work : null;
    }

    private void Dequeue()
    {
        lock (gate)
            queue.Dequeue();
    }
}
