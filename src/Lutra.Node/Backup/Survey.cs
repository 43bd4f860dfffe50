using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup;

/// <summary>What a timeline can restore, judged by the names of its objects. Lists them once, without keeping those of the log.</summary>
internal sealed class Survey
{
    /// <summary>A cluster that runs writes at least this often, even when it is idle.</summary>
    public static readonly TimeSpan MarkerIntervalMax = TimeSpan.FromHours(1);

    private const long IntervalMillisMin = 60_000;
    private const long IntervalMillisMax = 3_600_000;
    private const long IntervalMillisPerObject = 6;

    private readonly List<LogRun> runs = [];
    private readonly List<SurveyedBase> bases = [];
    private readonly List<BaseCopy> incomplete = [];
    private readonly List<BackupDamageException> damage = [];
    private readonly List<BackupObject> listedParts = [];
    private readonly List<LogObject> corruptLog = [];
    private readonly List<LogObject> truncatedLog = [];
    private long recordedMillis;

    /// <param name="visit">Called for each object that extends the log, in order.</param>
    /// <param name="corrupt">The names of the log objects and base copies that are known to be corrupt, and so count as missing.</param>
    public Survey(Timeline timeline, Action<LogObject>? visit = null, IReadOnlySet<string>? corrupt = null)
    {
        Timeline = timeline;
        // Each kind of object is listed before those that are written before it, so that a running leader seems to leave none out.
        BackupObject[] listed = [.. timeline.List(BaseCopy.Directory)];
        BaseCopy[] manifests = [.. listed.Select(found => BaseCopy.Parse(found.Name)).OfType<BaseCopy>()];
        Renewals = [.. listed.Select(found => found.Name).Where(name => name.StartsWith(Timeline.RenewalPrefix, StringComparison.Ordinal))];
        incomplete.AddRange(manifests.Where(copy => corrupt?.Contains(copy.Name) == true));
        SurveyParts([.. manifests.Except(incomplete)]);
        BackupObject[] truncated = [.. listed.Concat(listedParts).Where(found => found.SizeBytes < ObjectEnvelope.SizeBytesMin)];
        TruncatedBases = [.. Bases.Where(copy =>
            truncated.Any(found => found.Name == copy.Name || found.Name.StartsWith(copy.PartsPrefix, StringComparison.Ordinal)))];
        var passed = 0;
        foreach (var log in timeline.Log())
        {
            (Objects, SizeBytes) = (Objects + 1, SizeBytes + log.SizeBytes);
            FirstLog ??= log;
            LatestMillis = Math.Max(LatestMillis, log.End.TimeMillis);
            if (corrupt?.Contains(log.Name) == true)
            {
                corruptLog.Add(log);
                continue;
            }

            if (!Extend(log))
                continue;
            if (log is { Count: > 0, SizeBytes: < ObjectEnvelope.SizeBytesMin })
                truncatedLog.Add(log);
            for (; passed < bases.Count && bases[passed].Copy.Point.Index <= log.End.Index; passed++)
                bases[passed] = bases[passed] with { RecordedMillis = recordedMillis, LogCost = LogCost };
            visit?.Invoke(log);
        }

        for (; passed < bases.Count; passed++)
            bases[passed] = bases[passed] with { RecordedMillis = recordedMillis, LogCost = LogCost };
        Intervals = [.. Bases.GroupBy(RunOf).Select(run => new RestorableInterval([.. run], run.Key.End))];
        damage.AddRange(runs.Zip(runs.Skip(1), (before, run) => (before, run))
            .Where(each => !each.run.IsMarked && each.run.Start.Index > (Intervals is [var oldest, ..] ? oldest.Start.Index : 0))
            .Select(each => timeline.MissingLog(each.before.End.Index + 1)));
        // Retention keeps the log from the oldest copy on. A running leader may have deleted that copy and its log since it was listed.
        if (bases is [var first, ..] && runs is [{ IsMarked: false } start, ..] && start.Start.Index > first.Copy.Point.Index
            && timeline.Bases().Contains(first.Copy))
            damage.Add(timeline.MissingLog(first.Copy.Point.Index + 1));

        // A manifest is written only once the log has reached it.
        if (bases is [.., var newest] && !(LogEnd?.Index >= newest.Copy.Point.Index))
            damage.Add(LogEnd is { } end ? timeline.MissingLog(end.Index + 1) : timeline.Missing($"{LogObject.Directory}*"));
    }

    public Timeline Timeline { get; }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<RestorableInterval> Intervals { get; }

    /// <summary>Those with all their parts, oldest first.</summary>
    public IEnumerable<BaseCopy> Bases => bases.Select(each => each.Copy);

    /// <summary>Manifests that lack parts or are known to be corrupt.</summary>
    public IReadOnlyList<BaseCopy> IncompleteBases => incomplete;

    /// <summary>The log objects that are known to be corrupt, and still exist.</summary>
    public IReadOnlyList<LogObject> CorruptLog => corruptLog;

    /// <summary>Those of <see cref="Bases"/> with an object that is listed with too few bytes to be intact.</summary>
    public IReadOnlyList<BaseCopy> TruncatedBases { get; }

    /// <summary>The same for the log objects with entries.</summary>
    public IReadOnlyList<LogObject> TruncatedLog => truncatedLog;

    /// <summary>The names of the requests for a new base copy.</summary>
    public IReadOnlyList<string> Renewals { get; }

    /// <summary>The parts of all base copies, complete or not.</summary>
    public IReadOnlyList<BackupObject> Parts => listedParts;

    /// <summary>Null if there is no log.</summary>
    public LogObject? FirstLog { get; private set; }

    /// <summary>The latest time in the log, which is not that of its end if a clock went back.</summary>
    public long LatestMillis { get; private set; }

    /// <summary>The objects that are missing.</summary>
    public IReadOnlyList<BackupDamageException> Damage => damage;

    public long Objects { get; private set; }

    public long SizeBytes { get; private set; }

    /// <summary>The oldest point of which there is an object, restorable or not; null if there is none.</summary>
    public BackupPoint? Start => Intervals is [var first, ..] ? first.Start : runs is [var run, ..] ? run.Start : null;

    /// <summary>The newest such point.</summary>
    public BackupPoint? End => Intervals is [.., var last] && !(LogEnd?.Index >= last.End.Index) ? last.End : LogEnd;

    /// <summary>Null if there is no log.</summary>
    public BackupPoint? LogEnd => runs.LastOrDefault()?.End;

    /// <summary>Whether a base copy and an unbroken log lead to <see cref="End"/>.</summary>
    public bool IsEndRestorable => bases is [.., var newest] && runs is [.., var run] && RunOf(newest.Copy) == run;

    /// <summary>The <see cref="LogObject.Cost"/> of the log after the newest base copy.</summary>
    public long CostSinceBase => LogCost - (bases is [.., var newest] ? newest.LogCost : 0);

    private long LogCost { get; set; }

    /// <summary>
    /// For how long the cluster has run since a base copy. Each downtime or jump of a leader's clock counts for at most two marker
    /// intervals, so that a long one does not make a backup expire.
    /// </summary>
    public TimeSpan AgeOf(BaseCopy copy) => TimeSpan.FromMilliseconds(
        Math.Min(recordedMillis - bases.First(each => each.Copy == copy).RecordedMillis, End!.Value.TimeMillis - copy.Point.TimeMillis));

    /// <summary>How often a writer with this retention surveys the timeline.</summary>
    public long IntervalMillis(TimeSpan retention) => Math.Min(
        Math.Clamp(Objects * IntervalMillisPerObject, IntervalMillisMin, IntervalMillisMax), (long)retention.TotalMilliseconds / 4);

    /// <summary>The share of importing a base copy in the work of a replay from there to an index, from 0 to 1.</summary>
    public double ShareOf(BaseCopy copy, long index)
    {
        var known = bases.First(each => each.Copy == copy);
        var logCost = (double)(LogCost - known.LogCost) * (index - copy.Point.Index) / Math.Max(1, End!.Value.Index - copy.Point.Index);
        // What is replayed is also flushed and merged.
        return known.SizeBytes / (known.SizeBytes + (4 * logCost) + 1);
    }

    /// <summary>Whether this timeline seems to have taken the place of another one, after a restore or a change of the key.</summary>
    public bool Succeeds(Survey other)
    {
        if ((Start, End, other.End) is not ({ } start, { } end, { } otherEnd))
            return other.End is null;
        var (name, otherName) = (Timeline.Name, other.Timeline.Name);
        return name.HasHistoryOf(otherName)
            ? end.Index >= otherEnd.Index
            : start.TimeMillis >= otherEnd.TimeMillis && (name.Cluster == otherName.Cluster || start.Revision >= otherEnd.Revision);
    }

    private void SurveyParts(BaseCopy[] manifests)
    {
        // Of each copy, the parts before the first that is missing.
        Dictionary<(long Index, ulong Writer), (int Count, long Bytes)> parts = [];
        foreach (var found in Timeline.List(BaseCopy.PartsDirectory))
        {
            (Objects, SizeBytes) = (Objects + 1, SizeBytes + found.SizeBytes);
            listedParts.Add(found);
            if (BaseCopy.ParsePart(found.Name) is var (index, writer, part) && parts.GetValueOrDefault((index, writer)) is var before && before.Count == part)
                parts[(index, writer)] = (part + 1, before.Bytes + found.SizeBytes);
        }

        foreach (var copy in manifests)
        {
            var (count, bytes) = parts.GetValueOrDefault((copy.Point.Index, copy.Writer));
            if (count >= copy.Parts)
            {
                bases.Add(new SurveyedBase(copy, bytes, 0, 0));
                continue;
            }

            incomplete.Add(copy);
            damage.Add(Timeline.Missing(copy.PartName(count)));
        }
    }

    /// <summary>False if the object adds nothing: two leaders may have written the same entries.</summary>
    private bool Extend(LogObject log)
    {
        var run = runs.LastOrDefault();
        if (run is not null && log.End.Index < run.End.Index + Math.Min(log.Count, 1))
            return false;
        recordedMillis += (long)Math.Clamp(log.End.TimeMillis - (run?.End ?? log.End).TimeMillis, 0, 2 * MarkerIntervalMax.TotalMilliseconds);
        LogCost += log.Cost;
        if (run is null || log.IsStart || log.First > run.End.Index + 1)
            runs.Add(new LogRun(log.End with { Index = log.First - 1 }, log.End, log.IsStart));
        else
            runs[^1] = run with { End = log.End };
        return true;
    }

    private LogRun RunOf(BaseCopy copy) =>
        runs.LastOrDefault(run => run.Start.Index <= copy.Point.Index && copy.Point.Index <= run.End.Index) ?? new LogRun(copy.Point, copy.Point, IsMarked: true);

    /// <summary>The unbroken log after <paramref name="Start"/>.</summary>
    /// <param name="IsMarked">Its writer knew that it did not continue the log before it.</param>
    private sealed record LogRun(BackupPoint Start, BackupPoint End, bool IsMarked);

    private readonly record struct SurveyedBase(BaseCopy Copy, long SizeBytes, long RecordedMillis, long LogCost);
}

/// <summary>Base copies and the unbroken log after them: every point from the first copy to <see cref="End"/> can be restored.</summary>
/// <param name="Bases">Oldest first.</param>
/// <param name="LogEnd">The end of that log.</param>
internal sealed record RestorableInterval(IReadOnlyList<BaseCopy> Bases, BackupPoint LogEnd)
{
    public BackupPoint Start => Bases[0].Point;

    /// <summary>A copy of an idle store is newer than the last entry, and may know its revision better.</summary>
    public BackupPoint End => Bases[^1].Point is var copy && copy.Index == LogEnd.Index && copy.TimeMillis > LogEnd.TimeMillis ? copy : LogEnd;
}
