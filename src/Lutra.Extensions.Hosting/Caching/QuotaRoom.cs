using Lutra.Abstractions.Coordination;
using Lutra.Abstractions.Diagnostics;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Keeps a cache out of the last quarter of the quota around it, which the application's locks and jobs need. Replicas do not coordinate:
/// each takes a small part of the room that it has measured, and then measures again. Thread-safe.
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
    private long takenBytes;

    /// <param name="timeout">How long a write waits for a measurement.</param>
    public QuotaRoom(ILutraClient store, string prefix, TimeSpan timeout)
    {
        (this.store, this.prefix, this.timeout) = (store as IMeasuredStore, prefix, timeout);
        refreshing = new Throttled(MeasureOnceAsync);
    }

    /// <summary>The quota that the cache shares with other keys; null if none is known.</summary>
    public PrefixSpace? Quota { get; private set; }

    public async ValueTask<bool> TryTakeAsync(long bytes, CancellationToken cancellationToken)
    {
        if (store is null)
            return true;
        if (Environment.TickCount64 - Volatile.Read(ref measuredAt) >= ValidMillis)
            refreshing.Request();
        if (!refreshing.FirstRun.IsCompleted && !await EndsInTimeAsync(refreshing.FirstRun, cancellationToken).ConfigureAwait(false))
            return true;
        do
        {
            lock (gate)
            {
                if (bytes <= roomBytes && (takenBytes == 0 || takenBytes + bytes <= roomBytes / Parts))
                {
                    takenBytes += bytes;
                    return true;
                }

                if (bytes > roomBytes && Environment.TickCount64 - measuredAt < FullMillis)
                    return false;
            }
        }
        while (await EndsInTimeAsync(MeasureOnceAsync(), cancellationToken).ConfigureAwait(false));

        // A store that is this slow will probably fail the write itself.
        return bytes <= Volatile.Read(ref roomBytes);
    }

    private async Task<bool> EndsInTimeAsync(Task measurement, CancellationToken cancellationToken)
    {
        await measurement.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return measurement.IsCompletedSuccessfully;
    }

    private Task MeasureOnceAsync()
    {
        lock (gate)
            return measuring = measuring.IsCompleted ? Task.Run(MeasureAsync) : measuring;
    }

    private async Task MeasureAsync()
    {
        using var untraced = StoreDiagnostics.Suppress();
        try
        {
            // No key has this prefix, so the call only finds the quota. One that is the cache's own holds no locks.
            var around = (await store!.MeasureAsync($"{prefix}probe", CancellationToken.None).ConfigureAwait(false)).QuotaPrefix;
            var space = around?.Length < prefix.Length
                ? await store.MeasureAsync(around, CancellationToken.None).ConfigureAwait(false)
                : null;
            lock (gate)
            {
                // The writes that were admitted last may still be on their way.
                var pendingBytes = Quota is null ? 0 : takenBytes;
                Quota = space is { QuotaBytes: > 0 } ? space : null;
                roomBytes = Quota is null ? long.MaxValue : (Quota.QuotaBytes / 4 * 3) - Quota.LiveBytes - pendingBytes;
                takenBytes = 0;
            }
        }
        finally
        {
            Volatile.Write(ref measuredAt, Environment.TickCount64);
        }
    }
}
