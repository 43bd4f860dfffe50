using Cronos;

namespace Lutra.Extensions.Hosting.Scheduling;

/// <summary>The times at which a job is due. All results are in UTC.</summary>
internal abstract class Schedule
{
    /// <summary>Identifies the schedule in the store, so that a change is noticed.</summary>
    public abstract string Text { get; }

    /// <summary>The first time of a schedule that is new or has changed.</summary>
    /// <param name="since">When the schedule came into force.</param>
    /// <param name="lastDue">The time of the job's last run, if any.</param>
    public abstract DateTimeOffset First(DateTimeOffset since, DateTimeOffset? lastDue);

    public abstract DateTimeOffset After(DateTimeOffset due);

    /// <summary>The last time from <paramref name="due"/> up to <paramref name="now"/>, both included.</summary>
    public abstract DateTimeOffset Latest(DateTimeOffset due, DateTimeOffset now);
}

/// <summary>Counts from one due time to the next, so neither the length of a run nor a late start shifts the schedule.</summary>
internal sealed class IntervalSchedule(TimeSpan interval) : Schedule
{
    public override string Text => $"every {interval:c}";

    public override DateTimeOffset First(DateTimeOffset since, DateTimeOffset? lastDue) => lastDue + interval ?? since;

    public override DateTimeOffset After(DateTimeOffset due) => due + interval;

    public override DateTimeOffset Latest(DateTimeOffset due, DateTimeOffset now) => now.AddTicks(-((now - due).Ticks % interval.Ticks));
}

internal sealed class CronSchedule : Schedule
{
    private const int FieldsWithSeconds = 6;

    private readonly CronExpression expression;
    private readonly TimeZoneInfo zone;

    /// <exception cref="FormatException">The expression is invalid, or never due.</exception>
    public CronSchedule(string cron, TimeZoneInfo zone)
    {
        var fields = cron.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        expression = CronExpression.Parse(cron, fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        this.zone = zone;
        Text = $"{string.Join(' ', fields)} {zone.Id}";
        if (After(DateTimeOffset.UnixEpoch) == DateTimeOffset.MaxValue)
            throw new FormatException("No date matches it.");
    }

    public override string Text { get; }

    public override DateTimeOffset First(DateTimeOffset since, DateTimeOffset? lastDue) => After(lastDue > since ? lastDue.Value : since);

    public override DateTimeOffset After(DateTimeOffset due) =>
        expression.GetNextOccurrence(due, zone)?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    public override DateTimeOffset Latest(DateTimeOffset due, DateTimeOffset now) =>
        expression.GetPreviousOccurrence(now, zone, inclusive: true) is { } latest && latest > due ? latest.ToUniversalTime() : due;
}
