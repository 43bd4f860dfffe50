using Lutra.Recipes.Locks;
using Lutra.Recipes.Stores;

namespace Lutra;

/// <summary>
/// A lease that is renewed in the background until this object is disposed. Disposing ends the lease, and the store deletes its keys.
/// </summary>
public sealed class HeldLease : IAsyncDisposable
{
    /// <summary>The time to live of a lease that the store does not let expire. It is still renewed, to notice a revocation.</summary>
    internal const long EndlessTtlSeconds = 9_000_000_000;

    // Fractions of the time to live: the retry interval, and how much earlier than the servers the lease counts as lost here, because
    // clocks run at different speeds.
    private const int RetriesPerLife = 20;
    private const int MarginsPerLife = 10;

    // .NET timers are limited to about fifty days, so long leases are renewed daily.
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan FirstRevokeDelay = TimeSpan.FromMilliseconds(100);

    private readonly ILutraClient client;
    private readonly TimeProvider time;
    private readonly CancellationTokenSource lost = new();
    private TimeSpan life;
    private long aliveSince;
    private int isEnded;
    private volatile string? lastFailure;

    /// <param name="askedAt">The timestamp before the lease was granted or last renewed.</param>
    internal HeldLease(ILutraClient client, GrantLeaseResult granted, HoldOptions options, long askedAt)
    {
        this.client = client;
        time = options.Time;
        Id = granted.Lease;
        life = TimeSpan.FromSeconds(granted.TtlSeconds == EndlessTtlSeconds ? options.TtlSeconds : granted.TtlSeconds);
        aliveSince = askedAt;
        if (time == TimeProvider.System)
            LeaseWatchdog.Add(this);
        _ = KeepAsync(options.RenewalsPerLife);
    }

    /// <summary>The lease's id, for <see cref="PutOperation.Lease"/>.</summary>
    public long Id { get; }

    /// <summary>
    /// Cancelled before the lease can expire: when no server answered for 9/10 of its time to live, when a server says that it ended, and
    /// on dispose. A process that was suspended notices only when it runs again, so writes that must not happen twice also need a fencing
    /// token. Exceptions from callbacks are ignored.
    /// </summary>
    public CancellationToken Lost => lost.Token;

    /// <summary>The time until the lease counts as lost.</summary>
    internal TimeSpan Remaining => life - (life / MarginsPerLife) - time.GetElapsedTime(Volatile.Read(ref aliveSince));

    /// <summary>Why renewals fail, as a sentence. Null if none has failed since the last success.</summary>
    internal string? RenewalFault => (client as IRemoteClient)?.Fault ?? lastFailure;

    /// <summary>The retries that <see cref="DisposeAsync"/> has left in the background, for a process that is about to exit.</summary>
    internal Task Revoking { get; private set; } = Task.CompletedTask;

    /// <summary>Grants a lease and starts renewing it.</summary>
    /// <exception cref="LutraException">The time to live is out of range, or the store is unavailable or full.</exception>
    public static async ValueTask<HeldLease> GrantAsync(ILutraClient client, HoldOptions? options = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new HoldOptions();
        var askedAt = options.Time.GetTimestamp();
        var granting = client is IEmbeddedStore own
            ? own.GrantHeldLeaseAsync(options, cancellationToken)
            : client.GrantLeaseAsync(options.TtlSeconds, cancellationToken: cancellationToken);
        return new HeldLease(client, await granting.ConfigureAwait(false), options, askedAt);
    }

    /// <summary>Ends the lease. If the store is unavailable, this is retried in the background until the lease is due to expire.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isEnded, 1) != 0)
            return;
        Lose();
        if (!await TryRevokeAsync().ConfigureAwait(false))
            Revoking = RetryRevokeAsync();
    }

    /// <summary>Stops renewing and runs the callbacks of <see cref="Lost"/> on this thread.</summary>
    internal void Lose()
    {
        try
        {
            lost.Cancel();
        }
        catch (AggregateException)
        {
            // Every callback has run. One that failed must not prevent the release, or end the process from a background thread.
        }

        LeaseWatchdog.Remove(this);
    }

    // Every failure is retried until the lease may have expired: if this loop died silently, the holder would never learn that it lost.
    private async Task KeepAsync(int renewalsPerLife)
    {
        using var ending = (client as IEmbeddedStore)?.Ending.UnsafeRegister(static lease => ((HeldLease)lease!).Lose(), this);
        var wait = Bounded(life / renewalsPerLife);
        while (!Lost.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(wait, time, Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var left = Remaining;
                if (Lost.IsCancellationRequested || left <= TimeSpan.Zero || !await RenewAsync(Bounded(left)).ConfigureAwait(false))
                    break;
                wait = Bounded(life / renewalsPerLife);
            }
            catch (Exception failure)
            {
                if (failure is not OperationCanceledException)
                    lastFailure = failure.Message;
                wait = Bounded(life / RetriesPerLife);
            }
        }

        Lose();
    }

    // A revocation that is lost in a change of leader would otherwise keep a lock for its whole time to live.
    private async Task RetryRevokeAsync()
    {
        for (var wait = FirstRevokeDelay; wait < Remaining; wait = Bounded(wait * 2))
        {
            await Task.Delay(wait, time).ConfigureAwait(false);
            if (await TryRevokeAsync().ConfigureAwait(false))
                return;
        }
    }

    // Returns false if another attempt may succeed.
    private async Task<bool> TryRevokeAsync()
    {
        try
        {
            await client.RevokeLeaseAsync(Id).ConfigureAwait(false);
            return true;
        }
        catch (LutraException failure)
        {
            return failure.Error is not (LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.Overloaded);
        }
    }

    private static TimeSpan Bounded(TimeSpan wait) => wait < WaitMax ? wait : WaitMax;

    // Returns false if the lease has ended.
    private async Task<bool> RenewAsync(TimeSpan within)
    {
        using var late = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, Lost);
        var askedAt = time.GetTimestamp();
        try
        {
            var status = await client.KeepAliveAsync(Id, either.Token).ConfigureAwait(false);
            if (status.TtlSeconds != EndlessTtlSeconds)
                life = TimeSpan.FromSeconds(status.TtlSeconds);
            Volatile.Write(ref aliveSince, askedAt);
            lastFailure = null;
            return true;
        }
        catch (LutraException over) when (over.Error == LutraError.LeaseNotFound)
        {
            return false;
        }
    }
}
