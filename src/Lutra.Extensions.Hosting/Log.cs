using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting;

/// <summary>The log lines of the integrations.</summary>
internal static partial class Log
{
    public static void Report(this ILogger logger, LutraFailureReport report)
    {
        if (report.Cause is null)
            logger.WorksAgain(report.Message);
        else
            logger.KeepsFailing(report.Message);
    }

    [LoggerMessage(1, LogLevel.Information, "This process is the leader of '{Name}', with the fencing token {Token}.")]
    public static partial void Leads(this ILogger logger, string name, long token);

    [LoggerMessage(2, LogLevel.Warning, "This process lost the leadership of '{Name}': its lease could not be renewed. {Cause}")]
    public static partial void LostLeadership(this ILogger logger, string name, string cause);

    [LoggerMessage(3, LogLevel.Warning, "Cannot campaign in the election '{Name}': {Reason}")]
    public static partial void CannotLead(this ILogger logger, string name, string reason);

    [LoggerMessage(14, LogLevel.Warning, "{Report}")]
    public static partial void KeepsFailing(this ILogger logger, string report);

    [LoggerMessage(15, LogLevel.Information, "{Report}")]
    public static partial void WorksAgain(this ILogger logger, string report);

    [LoggerMessage(17, LogLevel.Warning,
        "Settings are not tried on the options, because this container does not list them. Call AddLutraClient or AddLutraNode.")]
    public static partial void OptionsUnknown(this ILogger logger);

    [LoggerMessage(4, LogLevel.Error, "The leader service '{Name}' failed and will start again.")]
    public static partial void WorkFailed(this ILogger logger, Exception failure, string name);

    [LoggerMessage(40, LogLevel.Error, "{Problem}")]
    public static partial void StateMachineProblem(this ILogger logger, Exception? cause, string problem);

    [LoggerMessage(41, LogLevel.Warning, "{Warning}")]
    public static partial void StateMachineWarning(this ILogger logger, Exception? cause, string warning);

    [LoggerMessage(5, LogLevel.Warning, "The cache '{Prefix}' does without the store: {Reason}")]
    public static partial void CacheBypassed(this ILogger logger, string prefix, string reason);

    [LoggerMessage(6, LogLevel.Warning, "The cache entry '{Key}' cannot be deserialized, and counts as missing.")]
    public static partial void CacheEntryUnreadable(this ILogger logger, Exception failure, string key);

    [LoggerMessage(7, LogLevel.Error, "A value is not cached: its key is blank, has control characters or is longer than {LengthMax}.")]
    public static partial void CacheKeyInvalid(this ILogger logger, int lengthMax);

    [LoggerMessage(16, LogLevel.Error, "A value of the type {Type} is not cached: it cannot be serialized. This is reported once.")]
    public static partial void CacheValueUnserializable(this ILogger logger, Exception failure, Type type);

    [LoggerMessage(9, LogLevel.Warning, "The caches bypass the store and defer invalidations until it responds again: {Reason}")]
    public static partial void CachesCutOff(this ILogger logger, string reason);

    [LoggerMessage(10, LogLevel.Information, "The caches use the store again.")]
    public static partial void CachesReconnected(this ILogger logger);

    [LoggerMessage(11, LogLevel.Error, "Deferred invalidations are lost, so old values may be served until they expire: {Reason}")]
    public static partial void InvalidationsLost(this ILogger logger, string reason);

    [LoggerMessage(12, LogLevel.Warning,
        "The cache '{Prefix}' has used its {LimitBytes} bytes of the store. New values stay in memory until old ones are compacted.")]
    public static partial void CacheBudgetUsed(this ILogger logger, string prefix, long limitBytes);

    [LoggerMessage(13, LogLevel.Warning,
        "The cache '{Prefix}' has no space for invalidations. Each one empties the replicas' memory until the history is compacted.")]
    public static partial void CacheOverdrawn(this ILogger logger, string prefix);

    [LoggerMessage(30, LogLevel.Information, "The job '{Name}' now has the schedule '{Schedule}', and is next due at {Due:u}.")]
    public static partial void JobScheduled(this ILogger logger, string name, string schedule, DateTimeOffset due);

    [LoggerMessage(31, LogLevel.Information, "The job '{Name}' has finished its run of {Due:u}.")]
    public static partial void JobSucceeded(this ILogger logger, string name, DateTimeOffset due);

    [LoggerMessage(32, LogLevel.Error, "The job '{Name}' has failed in its run of {Due:u}, at attempt {Attempt}.")]
    public static partial void JobFailed(this ILogger logger, Exception failure, string name, DateTimeOffset due, int attempt);

    [LoggerMessage(33, LogLevel.Warning, "The job '{Name}' was interrupted in its run of {Due:u}.")]
    public static partial void JobInterrupted(this ILogger logger, Exception? failure, string name, DateTimeOffset due);

    [LoggerMessage(34, LogLevel.Warning, "The job '{Name}' has missed its runs since {First:u}. The run of {Due:u} replaces them.")]
    public static partial void JobRunsMissed(this ILogger logger, string name, DateTimeOffset first, DateTimeOffset due);

    [LoggerMessage(35, LogLevel.Warning, "The job '{Name}' skips its run of {Due:u}, which would be later than MaxLateness allows.")]
    public static partial void JobRunSkipped(this ILogger logger, string name, DateTimeOffset due);

    [LoggerMessage(36, LogLevel.Error, "{Warning}")]
    public static partial void JobNeedsAttention(this ILogger logger, string warning);
}
