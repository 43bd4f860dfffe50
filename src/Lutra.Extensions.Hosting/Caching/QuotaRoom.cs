using System.Diagnostics.CodeAnalysis;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Stores;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Keeps a cache out of the last quarter of the quota around it, which the application's locks and jobs need. Replicas do not coordinate:
/// each writes only a small part of the free space that it has measured. Further writes wait in order for the next measurement.
/// Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing.")]
internal sealed class QuotaRoom
{
    // On one measurement, a cache writes this part of the free space, and one more value.
    private const int Parts = 32;

    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RoomLasts = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FullLasts = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstMeasurementWaitMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WritesWaitMax = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private readonly SemaphoreSlim turn = new(1);
    private readonly IMeasuredStore? store;
    private readonly string prefix;
    private readonly TimeSpan timeout;
    private readonly TimeProvider time;
    private readonly Throttled refreshing;
    private Task measuring = Task.CompletedTask;
    private TaskCompletionSource? allEnded;
    private long triedAt;
    private long measuredAt;

    // Sums since the start: of all claims, of those that have ended, and of those that had ended when the last measurement began.
    private long admittedBytes;
    private long endedBytes;
    private long measuredBytes;

    /// <param name="timeout">How long a write waits for room.</param>
    public QuotaRoom(ILutraClient store, string prefix, TimeSpan timeout, TimeProvider time)
    {
        (this.store, this.prefix, this.timeout, this.time) = (store as IMeasuredStore, prefix, timeout, time);
        refreshing = new Throttled(MeasureOnceAsync);
    }

    /// <summary>The quota that the cache shares with other keys; null if none is known.</summary>
    public PrefixSpace? Quota { get; private set; }

    /// <returns>Null if there is no room. Dispose of the claim when the write has ended.</returns>
    /// <exception cref="LutraException">The measurement has failed, or the timeout has passed, which counts as overload.</exception>
    public async ValueTask<Claim?> TakeAsync(long bytes, CancellationToken cancellationToken)
    {
        if (store is null)
            return default(Claim);
        if (!refreshing.FirstRun.IsCompleted)
        {
            refreshing.Request();
            await refreshing.FirstRun.WaitAsync(timeout < FirstMeasurementWaitMax ? timeout : FirstMeasurementWaitMax, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
        else if (time.GetElapsedTime(Volatile.Read(ref triedAt)) >= RefreshAfter)
        {
            refreshing.Request();
        }

        if (turn.CurrentCount > 0 && TryDecide(bytes, out var claim))
            return claim;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            return await TakeInTurnAsync(bytes, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LutraException(
                LutraError.Overloaded,
                $"The store is too slow to tell whether the cache '{prefix}' has room in its quota. Nothing was changed. "
                + "Try again, or raise the quota, so that more writes fit between two measurements.");
        }
    }

    private async Task<Claim?> TakeInTurnAsync(long bytes, CancellationToken cancellationToken)
    {
        await turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            Claim? claim;
            while (!TryDecide(bytes, out claim))
            {
                await WhenAllEnded().WaitAsync(WritesWaitMax, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await MeasureOnceAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            return claim;
        }
        finally
        {
            turn.Release();
        }
    }

    // Only a measurement refuses a write, because the writes that it lacks may replace other entries.
    private bool TryDecide(long bytes, out Claim? claim)
    {
        claim = null;
        lock (gate)
        {
            if (Quota is { QuotaBytes: var quotaBytes, LiveBytes: var liveBytes })
            {
                var age = time.GetElapsedTime(measuredAt);
                var roomBytes = (quotaBytes / 4 * 3) - liveBytes;
                var unmeasuredBytes = admittedBytes - measuredBytes;
                if (bytes > roomBytes)
                    return age < FullLasts;
                if (age >= RoomLasts || unmeasuredBytes > (quotaBytes - liveBytes) / Parts || unmeasuredBytes + bytes > roomBytes)
                    return false;
            }

            admittedBytes += bytes;
            claim = new Claim(this, bytes);
            return true;
        }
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

    private Task WhenAllEnded()
    {
        lock (gate)
        {
            if (endedBytes < admittedBytes)
                allEnded ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return allEnded?.Task ?? Task.CompletedTask;
        }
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
        Volatile.Write(ref triedAt, time.GetTimestamp());

        // No key has this prefix, so the call only finds the quota. One that is the cache's own holds no locks.
        var around = (await store!.MeasureAsync($"{prefix}probe", CancellationToken.None).ConfigureAwait(false)).QuotaPrefix;
        var space = around?.Length < prefix.Length ? await store.MeasureAsync(around, CancellationToken.None).ConfigureAwait(false) : null;
        lock (gate)
            (Quota, measuredBytes, measuredAt) = (space is { QuotaBytes: > 0 } ? space : null, endedBefore, time.GetTimestamp());
    }

    /// <summary>The room for one write.</summary>
    internal readonly struct Claim(QuotaRoom? room, long bytes) : IDisposable
    {
        public void Dispose() => room?.End(bytes);
    }
}
