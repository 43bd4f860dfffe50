namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Leases for entries that carry their own deadline, so that a lease only has to delete them some time after it. Entries with similar
/// lifetimes share a lease, which saves a grant and a revocation for each. Thread-safe.
/// </summary>
internal sealed class SharedLeases(ILutraClient store, TimeProvider time)
{
    // The keys of a lease are deleted in one revision.
    private const int KeysMax = 1000;

    // Lifetimes are rounded up to a power of this, and a lease is handed out for as long as it exceeds the rounded lifetime.
    private const double Step = 1.125;
    private const double SlackSecondsMin = 1;

    private readonly Dictionary<int, Shared> leases = [];

    /// <summary>
    /// Runs a write with a lease that lasts for at least <paramref name="lifetime"/>, and about a quarter longer at most.
    /// </summary>
    public async ValueTask<T> WriteAsync<T>(TimeSpan lifetime, Func<long, ValueTask<T>> write, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var step = (int)Math.Ceiling(Math.Log(Math.Max(1, lifetime.TotalSeconds), Step));
        for (var isRepeated = false; ; isRepeated = true)
        {
            var shared = Take(step);
            var lease = await shared.Granted.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                return await write(lease).ConfigureAwait(false);
            }
            catch (LutraException gone) when (gone.Error == LutraError.LeaseNotFound && !isRepeated)
            {
                // It was revoked, or the store was restored.
                lock (leases)
                    shared.Keys = KeysMax;
            }
        }
    }

    private Shared Take(int step)
    {
        var seconds = Math.Pow(Step, step);
        var slackSeconds = Math.Max(SlackSecondsMin, seconds * (Step - 1));
        lock (leases)
        {
            if (!leases.TryGetValue(step, out var shared) || shared.Keys >= KeysMax || shared.Granted.IsFaulted
                || time.GetElapsedTime(shared.AskedAt).TotalSeconds > slackSeconds)
            {
                leases[step] = shared = new Shared(time.GetTimestamp(), GrantAsync((long)Math.Ceiling(seconds + slackSeconds)));
            }

            shared.Keys++;
            return shared;
        }
    }

    private async Task<long> GrantAsync(long ttlSeconds)
    {
        try
        {
            return (await store.GrantLeaseAsync(ttlSeconds).ConfigureAwait(false)).Lease;
        }
        catch (LutraException unknown) when (unknown.Error == LutraError.OutcomeUnknown)
        {
            throw new LutraException(
                LutraError.Unavailable, $"No lease was granted, so the key was not written: {unknown.Message}", unknown);
        }
    }

    private sealed record Shared(long AskedAt, Task<long> Granted)
    {
        public int Keys { get; set; }
    }
}
