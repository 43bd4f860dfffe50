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

/// <summary>
/// Matches the expression against the zone's clock, and asks the zone only for its offset at an instant. For a local time, .NET gives wrong
/// answers where the winter is a negative saving, as in Dublin. A time that the clocks skip is due at the change. One that they repeat is
/// due once, unless the expression has a range or a step within the day.
/// </summary>
internal sealed class CronSchedule : Schedule
{
    private const int FieldsWithSeconds = 6;
    private const int FieldsOfDate = 3;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly CronExpression expression;
    private readonly TimeZoneInfo zone;
    private readonly bool repeats;

    /// <exception cref="FormatException">The expression is invalid, or never due.</exception>
    public CronSchedule(string cron, TimeZoneInfo zone)
    {
        var fields = cron.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        expression = CronExpression.Parse(cron, fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        this.zone = zone;
        repeats = fields.SkipLast(FieldsOfDate).Any(field => field.AsSpan().ContainsAny("*?-/"))
            || fields[0].ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND";
        Text = $"{string.Join(' ', fields)} {zone.Id}";
        if (After(DateTimeOffset.UnixEpoch) == DateTimeOffset.MaxValue)
            throw new FormatException("No date matches it.");
    }

    public override string Text { get; }

    public override DateTimeOffset First(DateTimeOffset since, DateTimeOffset? lastDue) => After(lastDue > since ? lastDue.Value : since);

    public override DateTimeOffset After(DateTimeOffset due)
    {
        var clock = MatchAfter(due + zone.GetUtcOffset(due));
        while (clock is { } passed && FirstShown(passed) <= due)
            clock = MatchAfter(passed);
        if (clock is null)
            return DateTimeOffset.MaxValue;

        // The clocks may go back before then, and show a matching time again.
        var (next, offset) = (FirstShown(clock.Value), zone.GetUtcOffset(due + Day));
        for (var again = MatchAfter(due + offset) - offset; repeats && again < next; again = MatchAfter(again.Value + offset) - offset)
        {
            if (zone.GetUtcOffset(again.Value) == offset)
                return again.Value;
        }

        return next;
    }

    // It uses only After, so that both agree on which times there are.
    public override DateTimeOffset Latest(DateTimeOffset due, DateTimeOffset now)
    {
        var back = TimeSpan.FromSeconds(1);
        while (back < now - due && After(now - back) > now)
            back *= 2;
        for (var next = After(back < now - due ? now - back : due); next <= now; next = After(next))
            due = next;
        return due;
    }

    /// <summary>Times of the clock are written as if they were in UTC.</summary>
    private DateTimeOffset? MatchAfter(DateTimeOffset clock) => expression.GetNextOccurrence(clock.UtcDateTime);

    /// <summary>The first instant at which the clock shows a time, or a later one.</summary>
    private DateTimeOffset FirstShown(DateTimeOffset clock)
    {
        var (before, after) = (zone.GetUtcOffset(clock - Day), zone.GetUtcOffset(clock + Day));
        if (zone.GetUtcOffset(clock - before) == before)
            return clock - before;
        var instant = clock - after;
        while (zone.GetUtcOffset(instant) == before)
            instant = instant.AddSeconds(1);
        return instant;
    }
}
