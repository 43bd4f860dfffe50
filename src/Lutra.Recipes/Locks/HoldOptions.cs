using Lutra.Recipes.Failures;

namespace Lutra;

/// <summary>How long a lock, a leadership or a lease outlives its process.</summary>
public sealed record HoldOptions
{
    /// <summary>
    /// How long after the last renewal others can take over. Default: 30 seconds; minimum: 2 seconds, or the servers' election time if that
    /// is longer. Renewed three times per period.
    /// </summary>
    public TimeSpan TimeToLive { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock for renewals and timeouts. Tests may replace it.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>More frequent renewals leave more of the time to live for an outage.</summary>
    internal int RenewalsPerLife { get; init; } = 3;

    /// <summary>The holder is a hosted service, which a test cannot reach to renew its lease when it advances a fake clock.</summary>
    internal bool IsOfService { get; init; }

    /// <summary>Those of a caller that joins the queue again after a failure. Waiting and holding both count as success.</summary>
    internal Attempts? Attempts { get; init; }

    internal long TtlSeconds => TimeToLive >= TimeSpan.FromSeconds(2) && TimeToLive <= TimeSpan.FromDays(365)
        ? (long)Math.Ceiling(TimeToLive.TotalSeconds)
        : throw new LutraException(LutraError.InvalidArgument, $"The time to live is {TimeToLive}, but must be from two seconds to a year.");
}
