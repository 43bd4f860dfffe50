using System.Text;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// Every change that the watches of all keys have delivered. The watches of a part are compared with it (I11). It does not know revisions
/// that all of them missed because of a compaction.
/// </summary>
internal sealed class WatchHistory
{
    private readonly SortedDictionary<long, WatchEvent[]> revisions = [];

    /// <summary>The last known revision.</summary>
    public long Newest { get; private set; }

    /// <summary>All relevant changes of one revision, recorded once.</summary>
    public void Add(long revision, WatchEvent[] changes)
    {
        revisions.Add(revision, changes);
        Newest = Math.Max(Newest, revision);
    }

    /// <summary>Checks what a watch of a part has delivered. Null: it is right.</summary>
    public string? Verify(IEnumerable<WatchSegment> segments)
    {
        var before = Before();
        long[] changed = [.. revisions.Where(pair => pair.Value.Length > 0).Select(pair => pair.Key)];
        return segments.Select(segment => Verify(segment, changed, before)).FirstOrDefault(wrong => wrong is not null);
    }

    private string? Verify(WatchSegment segment, long[] changed, SortedDictionary<long, KeyValue?[]> before)
    {
        var at = Array.BinarySearch(changed, segment.First);
        var told = 0;
        for (at = at < 0 ? ~at : at; at < changed.Length && changed[at] <= segment.Last; at++)
        {
            if (Verify(segment, changed[at], before, ref told) is { } wrong)
                return wrong;
        }

        return ToldMore(segment, segment.Last + 1, ref told);
    }

    private string? Verify(WatchSegment segment, long revision, SortedDictionary<long, KeyValue?[]> before, ref int told)
    {
        if (ToldMore(segment, revision, ref told) is { } more)
            return more;
        var (changes, olds) = (revisions[revision], before.GetValueOrDefault(revision));
        for (var at = 0; at < changes.Length; at++)
        {
            if (!segment.Wants(changes[at]))
                continue;
            if (told == segment.Events.Count || !IsSame(changes[at], segment.Events[told]))
                return $"I11: {segment} received {(told == segment.Events.Count ? "nothing more" : Describe(segment.Events[told]))} at revision {revision}, and there was {Describe(changes[at])}";
            var was = segment.Events[told++];
            if (olds is not null && IsWrongBefore(segment, was, olds[at]))
                return $"I11: {segment} was told that before {Describe(was)} there was {Describe(was.Previous)}, and it was {Describe(olds[at])}";
        }

        return null;
    }

    // A change that nobody made, at a revision that the history knows.
    private string? ToldMore(WatchSegment segment, long revision, ref int told)
    {
        for (; told < segment.Events.Count && segment.Events[told].Current.ModRevision.Value is var other && other < revision; told++)
        {
            if (revisions.ContainsKey(other))
                return $"I11: {segment} received {Describe(segment.Events[told])}, which no client wrote";
        }

        return null;
    }

    // It may be missing because of a compaction.
    private static bool IsWrongBefore(WatchSegment segment, WatchEvent told, KeyValue? was)
    {
        if (!segment.WithPrevious)
            return told.Previous is not null;
        if (told.Previous is null)
            return was is not null && told.Current.ModRevision.Value > segment.FloorWhenTold;
        return was is null || !IsSame(was, told.Previous);
    }

    // The previous values, for revisions before which nothing is missing.
    private SortedDictionary<long, KeyValue?[]> Before()
    {
        var before = new SortedDictionary<long, KeyValue?[]>();
        var newest = new SortedDictionary<string, KeyValue?>(StringComparer.Ordinal);
        long expected = 2;
        foreach (var (revision, changes) in revisions)
        {
            if (revision != expected++)
                break;
            before.Add(revision, [.. changes.Select(change => newest.GetValueOrDefault(KeyOf(change)))]);
            foreach (var change in changes)
                newest[KeyOf(change)] = change.IsDelete ? null : change.Current;
        }

        return before;
    }

    private static bool IsSame(WatchEvent one, WatchEvent other) => one.IsDelete == other.IsDelete && IsSame(one.Current, other.Current);

    private static bool IsSame(KeyValue one, KeyValue other) =>
        one.Key.Span.SequenceEqual(other.Key.Span) && one.Value.Span.SequenceEqual(other.Value.Span)
        && (one.ModRevision, one.CreateRevision, one.Version, one.Lease) == (other.ModRevision, other.CreateRevision, other.Version, other.Lease);

    private static string KeyOf(WatchEvent change) => Encoding.UTF8.GetString(change.Current.Key.Span);

    private static string Describe(WatchEvent change) => $"{(change.IsDelete ? "the end" : $"version {change.Current.Version}")} of {KeyOf(change)} at revision {change.Current.ModRevision}";

    private static string Describe(KeyValue? value) => value is null ? "nothing" : $"what revision {value.ModRevision} made";
}

/// <summary>What one watch of a part has delivered, from its first to its last complete revision.</summary>
internal sealed class WatchSegment(WatchOperation watch, string name, long first)
{
    public long First => first;

    public long Last { get; set; } = first - 1;

    public bool WithPrevious => watch.ReturnPrevious;

    public List<WatchEvent> Events { get; } = [];

    /// <summary>The compact revision of its node at the last delivery.</summary>
    public long FloorWhenTold { get; set; }

    public bool Wants(WatchEvent change) => watch.Range.Contains(change.Current.Key.Span) && !(change.IsDelete ? watch.NoDeletes : watch.NoPuts);

    public override string ToString() => $"{name}, which watched {Describe(watch)} from {first} on,";

    private static string Describe(WatchOperation watch)
    {
        var end = watch.Range.End is { } last ? $"..{Encoding.UTF8.GetString(last.Span)}" : "";
        return $"{Encoding.UTF8.GetString(watch.Range.From.Span)}{end}{(watch.NoPuts ? " without puts" : "")}{(watch.NoDeletes ? " without deletions" : "")}";
    }
}
