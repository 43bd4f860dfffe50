using System.Globalization;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>
/// Finds the revision that was current at a time. Timestamps ascend, except where a leader's clock was wrong, so the history consists of
/// ascending runs. Each run is bisected, and the match in the newest run wins. The exception is a match that is dated before the start of
/// an older run that also matches: its leader's clock was far behind, so the older run wins. The search fails if the revisions after the
/// match are dated by a clock that was ahead, because they may have been written before the time.
/// </summary>
/// <param name="now">Null if unknown.</param>
internal sealed class TimeSearch(DateTimeOffset time, long current, long floor, DateTimeOffset? now = null) : ResultCursor
{
    /// <summary>The clocks of two members may differ by this much without counting as wrong.</summary>
    public const long SkewMillisMax = 5_000;

    private const int RunCost = 64;

    private readonly long timeMillis = time.ToUnixTimeMilliseconds();
    private readonly long oldestRevision = Math.Max(floor, 1);

    // The last revision of the next run.
    private long? end;
    private (long Revision, long TimeMillis)? match;
    private (long Revision, RevisionStamp Stamp)? oldest;

    // The earliest time in the newer runs. Every revision of the next run was written before it.
    private long laterMillis = long.MaxValue;

    // The last of the misdated revisions that follow the match.
    private long? misdatedUpTo;

    /// <exception cref="LutraException">
    /// Compacted: the time is before all revisions that have one. Invalid argument: a wrong clock hides the answer.
    /// </exception>
    public Revision Result
    {
        get
        {
            var revision = match?.Revision ?? (ReachesEmptyStore ? 1 : throw TooEarly());
            return misdatedUpTo > revision ? throw Ambiguous(revision) : new Revision(revision);
        }
    }

    // A store begins empty, at revision 1.
    private bool ReachesEmptyStore =>
        oldestRevision == 1 && (current == 1 || oldest is (1, _) or (2, { Cause: not RevisionCause.Unknown }));

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        for (end ??= current; end >= oldestRevision && RevisionStamp.Find(view, end.Value) is { } last; budget -= RunCost)
        {
            if (budget <= 0)
                return;
            var start = Math.Max(last.RunStart, oldestRevision);
            var first = RevisionStamp.Find(view, start)!.Value;
            var isSearching = match is null;
            if (first.TimeMillis <= timeMillis && (match is null || (last.TimeMillis > timeMillis && match.Value.TimeMillis < first.TimeMillis)))
                match = Bisect(view, start, end.Value, timeMillis);
            if (isSearching)
                misdatedUpTo = IsMisdated(view, match?.Revision + 1 ?? start, end.Value) ? misdatedUpTo ?? end : null;
            laterMillis = Math.Min(laterMillis, first.TimeMillis);
            (oldest, end) = ((start, first), start - 1);
        }

        IsDone = true;
    }

    public override void Rewind() =>
        (end, match, oldest, misdatedUpTo, laterMillis, IsDone) = (null, null, null, null, long.MaxValue, false);

    private static long TimeOf(TableView view, long revision) => RevisionStamp.Find(view, revision)!.Value.TimeMillis;

    private static string Text(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static (long Revision, long TimeMillis) Bisect(TableView view, long low, long high, long atMillis)
    {
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            (low, high) = TimeOf(view, middle) <= atMillis ? (middle, high) : (low, middle - 1);
        }

        return (low, TimeOf(view, low));
    }

    /// <summary>Whether the rest of a run, which is dated after the time, may have begun before it.</summary>
    private bool IsMisdated(TableView view, long next, long last)
    {
        var limitMillis = Math.Max(timeMillis, Math.Min(laterMillis, now?.ToUnixTimeMilliseconds() ?? long.MaxValue));
        var aheadMillis = TimeOf(view, last) - limitMillis;
        if (aheadMillis <= SkewMillisMax)
            return false;
        if (TimeOf(view, next) > limitMillis)
            return true;

        // If the clock passed the limit in one jump of that size, it was right before.
        var before = Bisect(view, next, last, limitMillis);
        return TimeOf(view, before.Revision + 1) - before.TimeMillis < aheadMillis && timeMillis >= limitMillis - aheadMillis;
    }

    private LutraException Ambiguous(long revision) => new(
        LutraError.InvalidArgument,
        $"The revision at {Text(time)} is unknown, because a clock was wrong: it is between {revision} and {misdatedUpTo}. "
        + "Use a revision instead of a time.");

    private LutraException TooEarly() => new(LutraError.Compacted, $"The history does not reach back to {Text(time)}: " + oldest switch
    {
        null => $"no revision up to the current one, {current}, has a timestamp. Use a revision instead.",
        var (revision, stamp) when revision == oldestRevision => $"it begins with revision {revision} at {Text(stamp.Time)}.",
        var (revision, stamp) => $"timestamps begin with revision {revision} at {Text(stamp.Time)}. For the state before it, use revision {revision - 1}.",
    });
}
