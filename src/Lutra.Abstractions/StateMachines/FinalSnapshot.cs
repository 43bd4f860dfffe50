namespace Lutra.StateMachines;

/// <summary>
/// Gets the commands that a stopping host has applied into a snapshot, so that its successor does not apply them with other code. It also
/// waits for a snapshot of another process, which may need this host's node for its majority.
/// </summary>
internal sealed class FinalSnapshot(StoredMachine stored, LogFollower follower, BatchWriter writer, CopyStatus status)
{
    private const double SavedBytesPerSecond = 10_000_000;

    private static readonly TimeSpan TotalTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns within a bounded time, and reports a failure as a warning.</summary>
    public async Task TakeAsync(CancellationToken cancellationToken)
    {
        if (status.Current is { Loads: 0 } or { Failure: not null })
            return;
        using var untraced = StoreDiagnostics.Suppress();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TotalTimeout);
        var watching = CancelOnStallAsync(limit);
        try
        {
            await CoverCommandsAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // A process that may only read leaves snapshots to the others.
            if (status.Current.HasUnsavedCommands && failure is not LutraException { Error: LutraError.Denied })
            {
                var reason = failure is OperationCanceledException ? "The store or this copy did not respond in time." : failure.Message;
                status.Note($"stops without a snapshot, so the next process may apply its last commands again. {reason}");
            }
        }

        await limit.CancelAsync().ConfigureAwait(false);
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CoverCommandsAsync(CancellationToken limit)
    {
        var needed = await follower.ReadAsync(_ => status.Current.CommandPosition, limit).ConfigureAwait(false);
        for (var hasWaited = false; ; hasWaited = true)
        {
            limit.ThrowIfCancellationRequested();
            var seen = await status.LoadedAsync(limit).ConfigureAwait(false);
            var head = seen.Cursor!.Head;
            if (head.Position >= needed)
                return;
            if (seen.IsKnownToDiffer)
                throw new StateMachineException("This copy has differed from the last snapshot, or has ignored data of a command.");

            // The process that has already asked for a snapshot gets some time to store it, but it may have died.
            if (hasWaited || seen.SnapshotPosition < needed)
            {
                var request = new Submission(new LogRecord(SnapshotAfter: seen.SnapshotPosition));
                using var abandonment = limit.Register(request.Abandon);
                writer.Add(request);
                await request.Result.ConfigureAwait(false);
                await follower.FinishSavingAsync().WaitAsync(limit).ConfigureAwait(false);
            }

            Task moved = status.WaitAsync(now => now.Cursor?.Head != head, limit).AsTask();
            await moved.WaitAsync(TimeSpan.FromSeconds(1 + (head.StateBytes / SavedBytesPerSecond)), limit)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The last hosts of an embedded cluster have no majority. They wait for an election only if they have something to save.
    private async Task CancelOnStallAsync(CancellationTokenSource limit)
    {
        var (probe, silence) = (stored.ReadTailAsync(limit.Token).AsTask(), TimeSpan.Zero);
        while (status.ApplyTime < StallTimeout && silence < (status.Current.HasUnsavedCommands ? StallTimeout : 2 * ProbeInterval))
        {
            await Task.Delay(ProbeInterval, limit.Token).ConfigureAwait(false);
            silence += ProbeInterval;
            if (!probe.IsCompleted)
                continue;
            if (probe.Exception is null)
                silence = TimeSpan.Zero;
            probe = stored.ReadTailAsync(limit.Token).AsTask();
        }

        await limit.CancelAsync().ConfigureAwait(false);
    }
}
