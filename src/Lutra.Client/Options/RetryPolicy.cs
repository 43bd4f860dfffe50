namespace Lutra.Client.Retry;

/// <summary>Decides whether and when a failed call is retried.</summary>
public sealed record RetryPolicy
{
    /// <summary>The first wait after all endpoints have failed. Doubles with every round. Default: 50 milliseconds.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait. Default: 1 second.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The wait before the next attempt; null: do not retry.</summary>
    /// <param name="error">The error of the last attempt.</param>
    /// <param name="failures">The number of failed attempts, from 1.</param>
    /// <param name="endpoints">The number of endpoints, from 1.</param>
    /// <param name="spread">A random number from 0 (inclusive) to 1 (exclusive) for jitter.</param>
    public TimeSpan? Decide(CallSafety safety, LutraError error, int failures, int endpoints, double spread)
    {
        var mayTryAgain = error switch
        {
            LutraError.Unavailable or LutraError.Stopped or LutraError.Overloaded => true,
            LutraError.OutcomeUnknown => safety != CallSafety.WriteOnce,
            _ => false,
        };
        if (!mayTryAgain)
            return null;

        // The next endpoint is tried at once, except when a server is overloaded.
        if (failures < endpoints && error != LutraError.Overloaded)
            return TimeSpan.Zero;
        var rounds = Math.Max(0, (failures / endpoints) - 1);
        var wait = BackoffMin * Math.Pow(2, Math.Min(rounds, 30));
        return (wait < BackoffMax ? wait : BackoffMax) * (0.5 + (spread / 2));
    }

    internal void Validate()
    {
        if (BackoffMin <= TimeSpan.Zero || BackoffMax < BackoffMin)
            throw new LutraException(LutraError.InvalidArgument, $"The retry backoff ({BackoffMin} to {BackoffMax}) must be positive, and the minimum must not exceed the maximum.");
    }
}
