using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Reading;

/// <summary>
/// Finds the two neighbouring objects between whose ends the log passes a time. A leader with a wrong clock makes it pass that time more
/// than once, but with a jump, so the smallest step from one entry to the next counts. The two ends of the log count as jumps too.
/// </summary>
internal sealed class TimeCrossing(Timeline timeline, long timeMillis)
{
    private const int DownloadsMax = 16;

    private readonly List<(BackupPoint? Before, LogObject After)> crossings = [];
    private readonly Dictionary<BackupPoint, long> earliestAfter = [];
    private BackupPoint? last;

    public void Add(LogObject next)
    {
        if (!(last?.TimeMillis > timeMillis) && timeMillis < next.End.TimeMillis)
            crossings.Add((last, next));
        if (timeMillis < next.End.TimeMillis && crossings[^1].After.End is var crossed)
            earliestAfter[crossed] = Math.Min(EarliestMillisFrom(crossed), next.End.TimeMillis);
        last = next.End;
    }

    /// <summary>The earliest end of the objects that are later than the time, from one crossing to the next.</summary>
    public long EarliestMillisFrom(BackupPoint? after) =>
        after is { } point && earliestAfter.TryGetValue(point, out var millis) ? millis : long.MaxValue;

    /// <summary>Null before the beginning of the log, or after its end. Downloads objects only if the time is passed repeatedly.</summary>
    public (BackupPoint? Before, BackupPoint? After) Find()
    {
        var isAfterEnd = !(last?.TimeMillis > timeMillis);
        if (crossings is [var only] && !isAfterEnd)
            return (only.Before, only.After.End);
        (BackupPoint? Before, BackupPoint? After) found = (last, null);
        var smallest = isAfterEnd ? timeMillis - TimeOf(last) : long.MaxValue;
        foreach (var (before, after) in crossings.OrderBy(each => each.After.End.TimeMillis - TimeOf(each.Before)).Take(DownloadsMax))
        {
            if (StepOf(before, after) is var step && step <= smallest)
                (found, smallest) = ((before, after.End), step);
        }

        return found;
    }

    private long TimeOf(BackupPoint? before) => before?.TimeMillis ?? timeMillis;

    private long StepOf(BackupPoint? before, LogObject after)
    {
        var fromMillis = TimeOf(before);
        foreach (var time in TimesOf(after, before?.Index ?? 0))
        {
            if (time > timeMillis)
                return time - fromMillis;
            fromMillis = time;
        }

        return after.End.TimeMillis - fromMillis;
    }

    private long[] TimesOf(LogObject log, long afterIndex)
    {
        try
        {
            var entries = timeline.Read(log).Entries.Where(entry => (long)entry.Index.Value > afterIndex);
            return [.. entries.Select(entry => LogContent.TimeOf(entry)).OfType<long>()];
        }
        catch (Exception unknown) when (unknown is BackupException or FormatException)
        {
            // The object is damaged or has another key, so its name must do.
            return [];
        }
    }
}
