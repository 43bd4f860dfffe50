namespace Lutra;

/// <summary>Where a scheduled job is remembered, and what happens when a run is late or fails.</summary>
public sealed class ScheduledJobOptions
{
    /// <summary>The service key of the <see cref="ILutraClient"/>; null: the one without a key.</summary>
    public string? Store { get; set; }

    /// <summary>The time zone of a cron expression. Default: UTC. An interval has none.</summary>
    public TimeZoneInfo TimeZone { get; set; } = TimeZoneInfo.Utc;

    /// <summary>
    /// How often a run is repeated after it has thrown or its process has died. Default: 2. With 0, no run is ever started twice, not even
    /// one that was interrupted because its host stopped.
    /// </summary>
    public int Retries { get; set; } = 2;

    /// <summary>The least time from the start of an attempt that fails to the start of the next. Default: 1 minute.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long after its time a run may still be started or repeated; at least a second. Default: null, for no limit.</summary>
    public TimeSpan? MaxLateness { get; set; }

    /// <summary>How long after a process has died another takes over the job. Default: 30 seconds.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>What is wrong with these options, as the end of a sentence; null if nothing is.</summary>
    internal string? Fault =>
        TimeZone is null ? $"a {nameof(TimeZone)}"
        : Retries < 0 ? $"{nameof(Retries)} that are not negative"
        : RetryDelay.TotalDays is < 0 or > 365 ? $"a {nameof(RetryDelay)} from zero to a year"
        : MaxLateness?.TotalSeconds < 1 ? $"a {nameof(MaxLateness)} of at least a second"
        : TimeToLive is { TotalSeconds: < 2 } or { TotalDays: > 365 } ? $"a {nameof(TimeToLive)} from 2 seconds to a year"
        : null;
}
