using Lutra.Node.Admission;
using Lutra.Node.Watches;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Takes the batches of a watch for a client. Queued batches are charged already. Those that must be read from the tables wait for memory
/// and for the client's turn. Not thread-safe.
/// </summary>
/// <param name="client">Null to read without waiting.</param>
/// <param name="chargedBytes">What the client was charged for the open watch.</param>
/// <param name="access">Null if the caller needs no permission.</param>
internal sealed class WatchReader(
    Watcher watcher, CorruptionGuard damage, ClientAccount? client = null, long chargedBytes = 0, StreamAccess? access = null) : IDisposable
{
    private readonly ITimer? expiry = access?.WakeAtExpiry(watcher.Wake);
    private Reservation? memory;
    private SharedBatch? lastRead;
    private int isDisposed;

    public Watcher Watcher => watcher;

    public ClientAccount? Client => client;

    /// <summary>Ends the call if it stalls while others need its memory. Null if batches go to the embedding program, which then owns them.</summary>
    public Action? Abort { get; set; }

    /// <summary>If set, a revision that comes in parts is read twice, first to compute <see cref="RevisionSize"/>.</summary>
    public Func<WatchBatch, long>? Measure { get; set; }

    /// <summary>The sum of <see cref="Measure"/> over all parts of the current revision.</summary>
    public long RevisionSize { get; private set; }

    /// <inheritdoc cref="Watcher.TryTake"/>
    public WatchBatch? TryTake()
    {
        var batch = damage.Read(watcher, static each => each.TryTake());
        access?.Check();
        return batch;
    }

    /// <summary>Like <see cref="TryTake"/>, and never null after a partial batch. The batch is valid and accounted for until the next call.</summary>
    public ValueTask<SharedBatch?> TakeAsync(CancellationToken cancellationToken)
    {
        ReleaseMemory();
        var (batch, unread) = damage.Read(watcher, static each => (each.TakeQueued(out var toRead), toRead));
        access?.Check();
        return unread is null ? new(batch) : TakeUnreadAsync(unread, cancellationToken);
    }

    /// <summary>Call it before the same call waits for the memory of another watch.</summary>
    public void ReleaseMemory()
    {
        memory?.Dispose();
        lastRead?.Discard();
        (memory, lastRead) = (null, null);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
            return;
        ReleaseMemory();
        expiry?.Dispose();
        watcher.Close();
        client?.Release(chargedBytes);
    }

    private async ValueTask<SharedBatch?> TakeUnreadAsync(UnreadChanges unread, CancellationToken cancellationToken)
    {
        var wasSplit = unread.IsSplit;
        var batch = await ReadAsync(unread, cancellationToken).ConfigureAwait(false);
        if (batch is null)
            return await TakeAsync(cancellationToken).ConfigureAwait(false);
        if (!batch.Batch.IsPartial || wasSplit || Measure is null)
            return batch;
        var parts = unread.Rewind();
        for (RevisionSize = 0; await ReadAsync(parts, cancellationToken).ConfigureAwait(false) is { } part;)
            RevisionSize += Measure(part.Batch);
        return await ReadAsync(unread, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<SharedBatch?> ReadAsync(UnreadChanges unread, CancellationToken cancellationToken)
    {
        for (var reservedBytes = 0L; !unread.IsDone;)
        {
            if (client is not null && Abort is not null && reservedBytes < unread.BatchBytesMax)
            {
                ReleaseMemory();
                reservedBytes = unread.BatchBytesMax;
                memory = await client.ReserveResponseAsync(SharedBatch.Copies * reservedBytes, cancellationToken).ConfigureAwait(false);
            }

            // Without waiting for a turn, so that a watch gains on the one that does the reading.
            if ((unread.TakeRecent() ?? await StepAsync(unread, cancellationToken).ConfigureAwait(false)) is not { } batch)
                continue;
            memory?.BeginTransfer(Abort!);
            return lastRead = batch;
        }

        return null;
    }

    private async ValueTask<SharedBatch?> StepAsync(UnreadChanges unread, CancellationToken cancellationToken)
    {
        using SliceScheduler.Turn? turn = client is null ? null : await client.TurnAsync(cancellationToken).ConfigureAwait(false);
        watcher.ThrowIfClosed();
        return damage.Read(unread, static each => each.Step());
    }
}
