using Lutra.Abstractions.Coordination;
using Lutra.Abstractions.Diagnostics;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Keeps a cache out of the last quarter of the quota around it, which the application's locks and jobs need. Replicas do not coordinate:
/// each takes a small part of the room that it has measured, waits until those writes have ended, and measures again. Thread-safe.
/// </summary>
internal sealed class QuotaRoom
{
    private const int Parts = 8;
    private const long ValidMillis = 10_000;
    private const long FullMillis = 1000;

    private readonly Lock gate = new();
    private readonly IMeasuredStore? store;
    private readonly string prefix;
    private readonly TimeSpan timeout;
    private readonly Throttled refreshing;
    private Task measuring = Task.CompletedTask;
    private long measuredAt = -ValidMillis;
    private long roomBytes = long.MaxValue;
    private TaskCompletionSource? allEnded;

    // Sums since the start: of all claims, of those that have ended, and of those that had ended when the last measurement began.
    private long admittedBytes;
    private long endedBytes;
    private long measuredBytes;

    /// <param name="timeout">How long a write waits for a measurement.</param>
    public QuotaRoom(ILutraClient store, string prefix, TimeSpan timeout)
    {
        (this.store, this.prefix, this.timeout) = (store as IMeasuredStore, prefix, timeout);
        refreshing = new Throttled(MeasureOnceAsync);
    }

    /// <summary>The quota that the cache shares with other keys; null if none is known.</summary>
    public PrefixSpace? Quota { get; private set; }

    /// <returns>Null if there is no room. Dispose of the claim when the write has ended.</returns>
    public async ValueTask<Claim?> TakeAsync(long bytes, CancellationToken cancellationToken)
    {
        if (store is null)
            return default(Claim);
        if (Environment.TickCount64 - Volatile.Read(ref measuredAt) >= ValidMillis)
            refreshing.Request();
        if (!refreshing.FirstRun.IsCompleted)
            await EndsInTimeAsync(refreshing.FirstRun, cancellationToken).ConfigureAwait(false);
        do
        {
            lock (gate)
            {
                // Only a measurement refuses, because the writes that it lacks may replace other entries.
                if (bytes > roomBytes && Environment.TickCount64 - measuredAt < FullMillis)
                    return null;
                var unmeasuredBytes = admittedBytes - measuredBytes;
                if (unmeasuredBytes <= roomBytes / Parts && unmeasuredBytes + bytes <= roomBytes)
                    return Admit(bytes);
            }
        }
        while (await EndsInTimeAsync(MeasureAfterWritesAsync(), cancellationToken).ConfigureAwait(false));

        // A store that is this slow will probably fail the write itself, but may also accept all that wait for it.
        lock (gate)
            return admittedBytes - endedBytes + bytes <= roomBytes ? Admit(bytes) : null;
    }

    private Claim Admit(long bytes)
    {
        admittedBytes += bytes;
        return new Claim(this, bytes);
    }

    private void End(long bytes)
    {
        lock (gate)
        {
            endedBytes += bytes;
            if (endedBytes < admittedBytes)
                return;
            allEnded?.SetResult();
            allEnded = null;
        }
    }

    private async Task<bool> EndsInTimeAsync(Task measurement, CancellationToken cancellationToken)
    {
        await measurement.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return measurement.IsCompletedSuccessfully;
    }

    private async Task MeasureAfterWritesAsync()
    {
        Task writes;
        lock (gate)
        {
            if (endedBytes < admittedBytes)
                allEnded ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            writes = allEnded?.Task ?? Task.CompletedTask;
        }

        await writes.ConfigureAwait(false);
        await MeasureOnceAsync().ConfigureAwait(false);
    }

    private Task MeasureOnceAsync()
    {
        lock (gate)
            return measuring = measuring.IsCompleted ? Task.Run(MeasureAsync) : measuring;
    }

    private async Task MeasureAsync()
    {
        using var untraced = StoreDiagnostics.Suppress();
        var endedBefore = Volatile.Read(ref endedBytes);
        try
        {
            // No key has this prefix, so the call only finds the quota. One that is the cache's own holds no locks.
            var around = (await store!.MeasureAsync($"{prefix}probe", CancellationToken.None).ConfigureAwait(false)).QuotaPrefix;
            var space = around?.Length < prefix.Length
                ? await store.MeasureAsync(around, CancellationToken.None).ConfigureAwait(false)
                : null;
            lock (gate)
            {
                Quota = space is { QuotaBytes: > 0 } ? space : null;
                roomBytes = Quota is null ? long.MaxValue : (Quota.QuotaBytes / 4 * 3) - Quota.LiveBytes;
                measuredBytes = endedBefore;
            }
        }
        finally
        {
            Volatile.Write(ref measuredAt, Environment.TickCount64);
        }
    }

    /// <summary>The room for one write.</summary>
    internal readonly struct Claim(QuotaRoom? room, long bytes) : IDisposable
    {
        public void Dispose() => room?.End(bytes);
    }
}
