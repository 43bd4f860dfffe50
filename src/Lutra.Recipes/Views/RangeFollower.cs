using Lutra.Abstractions.Watches;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Failures;

namespace Lutra.Recipes.Views;

/// <summary>
/// Hands the keys of a range and then their changes to a copy in memory, and keeps proving how fresh that copy is. A silent watch proves
/// nothing, so it makes a linearizable read every second: the copy is as fresh as that read once the watch has reached its revision.
/// Recovery lies below it: <see cref="ListAndWatch"/> bridges compactions and refusals, and the client moves a watch to another server.
/// </summary>
internal sealed class RangeFollower : IAsyncDisposable
{
    private const long Never = long.MinValue;

    // Every hit of a cache asks for the staleness, so it is measured with the coarse clock, which is several times cheaper to read.
    private const long ClockStepMillis = 16;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RequestedProgressTimeout = TimeSpan.FromMilliseconds(100);

    // Remote servers report progress at most once a second, and etcd hardly ever.
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMilliseconds(1200);

    private readonly ILutraClient client;
    private readonly KeyRange range;
    private readonly Action<WatchBatch, bool> apply;
    private readonly FailureReporter reporter;
    private readonly CancellationTokenSource ending = new();
    private readonly Lock gate = new();
    private readonly ProgressRequests progress = new();
    private readonly Task probing;
    private volatile Position position = new(default, Keys: 0);
    private long freshAt = Never;
    private Task advancing = Task.CompletedTask;
    private long advancingSince;

    /// <param name="name">What the copy is called in reports, at the beginning of a sentence.</param>
    /// <param name="isAwaited">Whether the owner waits for the first batch, and so learns of a refusal.</param>
    /// <param name="apply">
    /// Gets one batch at a time, and whether it comes from a list. The first list has all keys; later ones, the net effect of a gap.
    /// </param>
    public RangeFollower(ILutraClient client, KeyRange range, string name, bool isAwaited, Action<WatchBatch, bool> apply)
    {
        (this.client, this.range, this.apply) = (client, range, apply);
        reporter = new FailureReporter(
            ClientFailures.Of(client), $"{name} receives no changes for now.", $"{name} receives changes again.");
        FollowerSet.Of(client).Add(this);
        using (ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => FollowAsync(isAwaited));
            probing = Task.Run(ProbeAsync);
        }
    }

    /// <summary>The copy equals the range at this revision.</summary>
    public Revision Revision => position.Revision;

    /// <summary>The copy has every change that was acknowledged this long ago; the maximum before the first proof.</summary>
    public TimeSpan Staleness => Volatile.Read(ref freshAt) is > Never and var at
        ? new TimeSpan((Environment.TickCount64 - at + ClockStepMillis) * TimeSpan.TicksPerMillisecond)
        : TimeSpan.MaxValue;

    /// <exception cref="LutraException">The store has stopped or denies the watch, or this object was disposed.</exception>
    public async ValueTask WaitForAsync(Revision revision, CancellationToken cancellationToken)
    {
        while (position is var current && current.Revision < revision)
            await current.Passed.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether the copy has yet to reach a revision. One that the store refuses, or that has ended, never will.</summary>
    public bool IsBehind(Revision revision) => position is { HasFailed: false } current && current.Revision < revision;

    /// <summary>
    /// Reaches a revision without waiting for the next periodic progress. Callers share the reads, and the timeout counts from the first
    /// of them, so a copy that is stuck delays them only once.
    /// </summary>
    public async ValueTask<bool> CatchUpAsync(Revision revision, TimeSpan timeout)
    {
        var request = progress.Send;
        for (var calledAt = Environment.TickCount64; IsBehind(revision);)
        {
            Task step;
            TimeSpan left;
            lock (gate)
            {
                if (advancing.IsCompleted && IsBehind(revision))
                {
                    (advancing, advancingSince) = (position.Passed.Task, Environment.TickCount64);
                    _ = HurryAsync(advancing, request);

                    // A server that lags would answer further requests with the same revision.
                    request = null;
                }

                step = advancing;
                left = timeout - TimeSpan.FromMilliseconds(Environment.TickCount64 - Math.Min(calledAt, advancingSince));
            }

            if (left <= TimeSpan.Zero)
                break;
            await step.WaitAsync(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !IsBehind(revision);
    }

    // Does not wait for the watch, because a handler of a change may call this.
    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync().ConfigureAwait(false);
        await probing.ConfigureAwait(false);
    }

    private async Task FollowAsync(bool isAwaited)
    {
        var watch = new ListAndWatch(client, range)
        {
            ProgressEvery = ProgressInterval,
            ProgressRequests = progress,
            MayBeginLocally = true,
            Reporter = reporter,
            IsFirstBatchAwaited = isAwaited,
        };
        var askedAt = (long?)Environment.TickCount64;
        await watch.FollowAsync(Apply, FailWaiters, ending.Token).ConfigureAwait(false);
        FollowerSet.Of(client).Remove(this);
        await ending.CancelAsync().ConfigureAwait(false);
        FailWaiters(reason: null);
        lock (gate)
            position.Fail(Stopped());

        void Apply(WatchBatch batch)
        {
            if (!batch.Events.IsEmpty || watch.HasListedLast)
                apply(batch, watch.HasListedLast);

            // The first list is a proof as well.
            if (askedAt is { } listedAfter && watch.ListOptions.Consistency == Consistency.Linearizable)
                Volatile.Write(ref freshAt, listedAfter);
            askedAt = null;
            Advance(watch.HasListedLast, new Position(batch.Revision, watch.KeyCount));
        }
    }

    private async Task ProbeAsync()
    {
        using var untraced = StoreDiagnostics.Suppress();
        using var timer = new PeriodicTimer(ProbeInterval);
        using var attempts = reporter.Track();
        while (!ending.IsCancellationRequested)
        {
            try
            {
                if (await TryProveAsync().ConfigureAwait(false))
                    attempts.Succeeded();
                else
                    attempts.Failed(new LutraException(LutraError.Unavailable, "The store responds, but the watch lags behind it."));
            }
            catch (LutraException failure) when (failure.IsOutage || failure.Error == LutraError.Corrupt)
            {
                attempts.Failed(failure);
            }
            catch (Exception failure) when (failure is LutraException or OperationCanceledException or ObjectDisposedException)
            {
                // The copy grows stale. A refusal of access also ends the watch, which reports it.
            }

            await ((Task)timer.WaitForNextTickAsync(ending.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> TryProveAsync()
    {
        var askedAt = Environment.TickCount64;
        var current = (await client.RangeAsync(RangeOperation.ProbeOf(range), default, ending.Token).ConfigureAwait(false)).Revision;
        var isFresh = await ReachesAsync(current).ConfigureAwait(false) || await IsUnchangedAsync().ConfigureAwait(false);
        if (isFresh)
            Volatile.Write(ref freshAt, askedAt);
        return isFresh;
    }

    private async Task<bool> ReachesAsync(Revision revision)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ending.Token);
        timeout.CancelAfter(ProgressTimeout);
        await WaitForAsync(revision, timeout.Token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Revision >= revision;
    }

    private async Task HurryAsync(Task passed, Action? requestProgress)
    {
        requestProgress?.Invoke();
        var answered = requestProgress is null ? Task.CompletedTask : passed.WaitAsync(RequestedProgressTimeout);
        await answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (!passed.IsCompleted)
            await ((Task)IsUnchangedAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // For a watch without progress. The server scans the range, but sends at most one key.
    private async Task<bool> IsUnchangedAsync()
    {
        var known = position;
        if (known.Revision == default)
            return false;
        var newer = new RangeOperation(range, Limit: 1, KeysOnly: true, MinModRevision: known.Revision.Next);
        var found = await client.RangeAsync(newer, default, ending.Token).ConfigureAwait(false);
        if (!found.KeyValues.IsEmpty || found.Count != known.Keys)
            return false;
        lock (gate)
        {
            if (ReferenceEquals(position, known) && !ending.IsCancellationRequested)
                Advance(mayGoBack: false, new Position(found.Revision, known.Keys));
        }

        return true;
    }

    /// <param name="mayGoBack">Whether this comes from a list, whose revision is lower if the store was replaced.</param>
    private void Advance(bool mayGoBack, Position next)
    {
        lock (gate)
        {
            var passed = position;
            position = mayGoBack || next.Revision >= passed.Revision ? next : new Position(passed.Revision, next.Keys);
            passed.Passed.TrySetResult();
        }
    }

    private void FailWaiters(LutraException? reason)
    {
        lock (gate)
        {
            var failed = position;
            position = new Position(failed.Revision, failed.Keys, HasFailed: true);
            failed.Fail(reason ?? Stopped());
        }
    }

    private static LutraException Stopped() => new(LutraError.Stopped, "The view has ended: it was disposed, or its store has stopped.");

    private sealed record Position(Revision Revision, long Keys, bool HasFailed = false)
    {
        public TaskCompletionSource Passed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(LutraException reason)
        {
            Passed.TrySetException(reason);

            // There may be no waiter, and the runtime reports exceptions that nobody has observed.
            _ = Passed.Task.Exception;
        }
    }
}
