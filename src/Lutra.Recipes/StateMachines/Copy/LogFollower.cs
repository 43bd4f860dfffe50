using System.Diagnostics.CodeAnalysis;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>Loads one process's copy of a state machine, applies the log as it grows, and loads the copy again after a gap.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing.")]
internal sealed class LogFollower(StoredMachine stored, StateJson json, StateMachineOptions options, CopyStatus status)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FailureDelayMax = TimeSpan.FromSeconds(10);

    // A server that is cut off keeps its watches open, but delivers nothing.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim gate = new(1);
    private readonly SnapshotKeeper snapshots = new(stored, json, status);
    private volatile CancellationTokenSource? watching;
    private volatile Batch? ownBatch;
    private MachineCopy? copy;
    private Revision loadedAt;
    private KeyValue? foreignChange;

    /// <summary>Begins the names of this process's batches.</summary>
    public string Writer { get; } = Guid.NewGuid().ToString("N");

    public OwnExceptions OwnExceptions { get; } = new();

    /// <summary>The batch that this process is appending.</summary>
    public Batch? OwnBatch
    {
        get => ownBatch;
        set => ownBatch = value;
    }

    /// <summary>Waits until the status shows the batch that has just ended for its callers, and any snapshot of it has begun.</summary>
    public async Task FinishBatchAsync(CancellationToken cancellationToken)
    {
        // All three happen within one hold of the gate.
        await gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        gate.Release();
    }

    /// <summary>Waits for the snapshot that this process's last batch may have asked for.</summary>
    /// <returns>The snapshot's version, or 0 if it was not stored.</returns>
    public async Task<int> FinishSavingAsync(CancellationToken cancellationToken)
    {
        await FinishBatchAsync(cancellationToken).ConfigureAwait(false);
        return await snapshots.Saving.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Runs until it is cancelled, the store has stopped, or the copy differs and nobody handles that.</summary>
    public async Task RunAsync(CancellationToken ending)
    {
        using var untraced = StoreDiagnostics.Suppress();
        while (!ending.IsCancellationRequested)
        {
            try
            {
                if (status.Current.Cursor is null)
                    await LoadAsync(ending).ConfigureAwait(false);
                if (await FollowAsync(ending).ConfigureAwait(false) is var (divergence, head) && !TryRecover(divergence, head))
                    return;
            }
            catch (OperationCanceledException)
            {
                // The watch stalled, or the copy was disposed.
            }
            catch (LutraException failure) when (stored.IsTransient(failure))
            {
                status.LastOutage = failure;
                if (!failure.IsOutage)
                    Unload();
                await Task.Delay(RetryDelay, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception failure)
            {
                status.Fail(failure);
                if (failure is LutraException { Error: LutraError.Stopped } or ObjectDisposedException)
                    return;
                await WaitForRepairAsync(ending).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs a function on the state, with every command that was acknowledged before the call.</summary>
    public async ValueTask<T> ReadAsync<T>(Func<object, T> read, CancellationToken cancellationToken)
    {
        await ReachTailAsync(cancellationToken).ConfigureAwait(false);
        await gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return read(copy!.State);
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Waits for something that the store is known to have, and restarts the watch if it does not arrive.</summary>
    /// <returns>False if the copy was unloaded first.</returns>
    public async ValueTask<bool> CatchUpAsync(
        CopyStatus.Progress seen, Func<CopyStatus.Progress, bool> holds, CancellationToken cancellationToken)
    {
        for (var last = status.Current; !await status.WaitAsync(IsOver, StallTimeout, cancellationToken).ConfigureAwait(false);)
        {
            if (ReferenceEquals(last, status.Current) && watching is { } stalled)
                await stalled.CancelAsync().ConfigureAwait(false);
            last = status.Current;
        }

        return !IsUnloaded(status.Current);

        bool IsOver(CopyStatus.Progress now) => IsUnloaded(now) || holds(now);

        bool IsUnloaded(CopyStatus.Progress now) => now.Cursor is null || now.Loads != seen.Loads;
    }

    /// <summary>
    /// Waits for something that another process should append. An outage of the store or a backlog of this copy hardly counts toward the
    /// time, because it says nothing about that process.
    /// </summary>
    /// <returns>False if the time ran out first.</returns>
    public async Task<bool> WaitForOthersAsync(Func<CopyStatus.Progress, bool> holds, TimeSpan time, CancellationToken cancellationToken)
    {
        const int Parts = 6;
        for (var part = 0; part < Parts && !await status.WaitAsync(holds, time / Parts, cancellationToken).ConfigureAwait(false); part++)
            await ReachTailAsync(cancellationToken).ConfigureAwait(false);
        return holds(status.Current);
    }

    private async ValueTask ReachTailAsync(CancellationToken cancellationToken)
    {
        while (!await TryReachTailAsync(cancellationToken).ConfigureAwait(false))
            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<bool> TryReachTailAsync(CancellationToken cancellationToken)
    {
        var seen = await status.LoadedAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var tail = await stored.ReadTailAsync(cancellationToken).ConfigureAwait(false);

            // A tail that has gone back belongs to a restored store or was deleted, and only a new load ends this wait.
            var hasGoneBack = tail < seen.Cursor!.TailRevision;
            return await CatchUpAsync(seen, now => !hasGoneBack && now.Cursor!.Revision >= tail, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException failure) when (stored.IsTransient(failure))
        {
            status.LastOutage = failure;
            return false;
        }
    }

    private async Task LoadAsync(CancellationToken ending)
    {
        (loadedAt, var end) = await stored.ReadEndAsync(default, ending).ConfigureAwait(false);

        // A copy that has seen the state never replaces it with a new one.
        while (end is null && copy is null && await stored.IsEmptyAsync(loadedAt, ending).ConfigureAwait(false))
        {
            await snapshots.CreateAsync(options.Version, ending).ConfigureAwait(false);
            (loadedAt, end) = await stored.ReadEndAsync(default, ending).ConfigureAwait(false);
        }

        if (end is null || await stored.ReadBatchesAsync(end, ending).ConfigureAwait(false) is not { } log
            || await stored.ReadSnapshotAsync(end, ending).ConfigureAwait(false) is not { } content)
            throw ForeignKeys();

        if (!json.Enums.IsEmpty)
            await stored.UpdateEnumsAsync(json.Enums.AddTo, ending).ConfigureAwait(false);
        snapshots.Forget();
        status.Seniority.Load(end);

        // Its writer was the senior, and may have been quiet since.
        if (log.Request is { } request && Batch.WriterOf(request) is var senior && senior != Writer)
            status.Seniority.AddOther(new(senior, end.Head.Position, request.ModRevision, LogRecord.DecodeAll(request.Value), [], true));

        var loaded = new MachineCopy(json, status, options.Version, end.Head, content);
        var position = end.Head.Position;
        foreach (var batch in log.Batches)
        {
            Apply(loaded, batch, ++position);

            // A predecessor may be storing that snapshot now, and only a comparison shows whether this code has replayed the log alike.
            if (loaded.SnapshotPosition == position && batch.ModRevision > end.HeadRevision)
                snapshots.Take(loaded, end with { Position = position }, own: null, ending);
        }

        if (ownBatch is { SentAt: { } sentAt } pending && sentAt.HeadRevision != end.HeadRevision)
            pending.Fail(new StateMachineException("This copy had to load a snapshot, which may contain it."));

        await gate.WaitAsync(ending).ConfigureAwait(false);
        (copy, foreignChange) = (loaded, null);
        gate.Release();
        Publish(end, status.Current.Loads + 1);
    }

    /// <returns>How the copy differs from a snapshot; null if it must be loaded or watched again for another reason.</returns>
    private async Task<(string Where, Revision Head)?> FollowAsync(CancellationToken ending)
    {
        var at = status.Current.Cursor!;
        if (!await stored.HasPassedAsync(at, ending).ConfigureAwait(false))
        {
            Unload();
            return null;
        }

        // Not disposed, because another thread may still cancel it. It has no timer.
        var stalled = watching = new CancellationTokenSource();
        using var link = ending.UnsafeRegister(_ => stalled.Cancel(), null);
        await foreach (var changes in stored.WatchLogAsync(at.Revision, stalled.Token).ConfigureAwait(false))
        {
            for (int start = 0, end; start < changes.Events.Length; start = end)
            {
                var revision = changes.Events[start].Current.ModRevision;
                for (end = start + 1; end < changes.Events.Length && changes.Events[end].Current.ModRevision == revision;)
                    end++;
                if (stored.Advance(at, changes.Events.AsSpan()[start..end], out var batch) is not { } next)
                {
                    foreignChange = changes.Events[start].Current;
                    Unload();
                    return null;
                }

                at = next;
                if (batch is not null)
                {
                    await ApplyAsync(batch, at, ending).ConfigureAwait(false);
                    continue;
                }

                // The copy has seen every batch before this head, so one that is still on its way can be sent again, even after a load.
                ownBatch?.SentAt = null;
                if (!snapshots.HasImageFor(at.Head) && copy!.Exceptions.HasSuspect)
                {
                    // Without a comparison, only a new load makes sure that the copy has what the callers were told.
                    Unload();
                    return null;
                }

                if (await snapshots.CompareAsync(at, ending).ConfigureAwait(false) is { } divergence)
                    return (divergence, at.HeadRevision);
                copy!.Exceptions.Trim(at.Head);
                Publish(at, status.Current.Loads);
            }

            // A new watch continues from here, which is less likely to be compacted.
            if (changes.Revision > at.Revision)
                Publish(at = at with { Revision = changes.Revision }, status.Current.Loads);
        }

        return null;
    }

    private async ValueTask ApplyAsync(KeyValue batch, LogCursor at, CancellationToken ending)
    {
        await gate.WaitAsync(ending).ConfigureAwait(false);
        try
        {
            var own = Apply(copy!, batch, at.Position);
            if (copy!.SnapshotPosition == at.Position)
                snapshots.Take(copy, at, own, ending);
            Publish(at, status.Current.Loads);
        }
        finally
        {
            gate.Release();
        }
    }

    /// <returns>The batch if this process is appending it; otherwise null.</returns>
    private Batch? Apply(MachineCopy target, KeyValue batch, long position)
    {
        var own = ownBatch is { } pending && pending.Is(batch) ? pending : null;
        try
        {
            var applied = target.Apply(batch, position, Writer, isReplayed: target != copy);
            if (applied.Writer == Writer)
            {
                status.Seniority.AddOwn(applied);
                OwnExceptions.Add(applied);
            }
            else
            {
                status.Seniority.AddOther(applied);
                target.Exceptions.Add(applied);
            }

            own?.End(applied.Outcomes);
            return own;
        }
        catch (OutOfMemoryException failure)
        {
            // Other copies may have had the memory, so this one cannot treat the command as failed.
            throw new StateMachineException(
                $"A command of revision {batch.ModRevision} ran out of memory. If it does in every copy, "
                + $"{stored.RevertBefore(batch.ModRevision)} drops it and all later ones.",
                failure);
        }
    }

    private void Publish(LogCursor at, int loads) =>
        status.Publish(new(at, loads, copy!.Version, copy.SnapshotPosition, copy.LogBytes, copy.LastCommands));

    private void Unload() => status.Publish(status.Current with { Cursor = null });

    private bool TryRecover(string divergence, Revision head)
    {
        var cause = new StateMachineException(
            $"{divergence} between this copy and another's snapshot. Apply must depend only on the state and its arguments: "
            + "look for clocks, random numbers, the order of a HashSet or Dictionary, and changed code without a new version. "
            + "Look also for reads that change the state, in ReadAsync or through a result. "
            + $"The last revision before that snapshot is {head.Value - 1}.");
        if (options.OnProblem is null)
        {
            status.Fail(cause);
            return false;
        }

        status.Warn("has diverged, and continues from the snapshot", cause);
        Unload();
        return true;
    }

    private StateMachineException ForeignKeys() => new(foreignChange switch
    {
        { } change when stored.BeginsRevert(change) => "It is being reverted. If that revert was interrupted, repeat it.",
        { ModRevision: var at } => $"Something else changed its keys at revision {at}. {stored.RevertBefore(at)} brings it back.",
        null => "Its prefix has other keys, or something else has changed its own, such as an import or an unfinished revert. "
            + $"Choose an empty prefix, or go back to before that change with {stored.RevertLine("REVISION")} "
            + "or RevertStateMachineAsync.",
    });

    // A repair ends with a new head. Other causes, such as a missing permission, can pass without one.
    private async Task WaitForRepairAsync(CancellationToken ending)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ending);
        timeout.CancelAfter(FailureDelayMax);
        try
        {
            await Task.Delay(RetryDelay, timeout.Token).ConfigureAwait(false);
            await foreach (var changes in stored.WatchHeadAsync(loadedAt, timeout.Token).ConfigureAwait(false))
            {
                if (!changes.Events.IsEmpty)
                    return;
            }
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException or ObjectDisposedException)
        {
            await Task.Delay(10 * RetryDelay, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
