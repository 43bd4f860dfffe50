using Lutra.Node.Backup.Format;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Replaces small log objects with one that has all their entries. That is an ordinary log object, and readers accept overlaps, so the log
/// is complete after every step, and whichever node leads next finishes an interrupted merge. One thread only.
/// </summary>
/// <param name="readLog">Like <see cref="BackupContext.ReadLog"/>.</param>
internal sealed class LogMerger(NodeTuning tuning, Func<long, long, IReadOnlyList<Entry>?> readLog)
{
    // An object that was stored with this fraction of the maximum size may be full, if its entries compress well.
    private const int LargeDivisor = 32;

    private MergePlanner? planner;
    private LogObject? plannedHead;
    private long nextMillis;

    /// <summary>Merges at most one group, so that a backlog does not delay base copies.</summary>
    /// <param name="head">The object that ends last.</param>
    /// <param name="damaged">Receives the name of an object that is not merged, because it is corrupt and no other has its entries.</param>
    /// <returns>False if there was none, or it is too early to look.</returns>
    public bool Round(Survey survey, LogObject? head, long nowMillis, Action<string, BackupDamageException> damaged)
    {
        if (nowMillis < nextMillis || head == plannedHead)
            return false;
        if (planner?.Name != survey.Timeline.Name)
            planner = new MergePlanner(survey.Timeline, tuning.BackupMergeMillis, tuning.BackupObjectBytes / LargeDivisor);
        if (planner.Next([.. survey.Bases]) is not { } group)
        {
            (plannedHead, nextMillis) = (head, nowMillis + tuning.BackupMergeMillis);
            return false;
        }

        planner.Pass(Merge(survey.Timeline, group, damaged));
        return true;
    }

    /// <summary>The name of the object with the entries of a group up to the end of one of its objects.</summary>
    private static LogObject NameOf(IReadOnlyList<LogObject> group, LogObject last) =>
        new(last.End, (int)(last.End.Index - group[0].First + 1));

    /// <summary>
    /// The last object whose entries are all among these. A restore to a time stops at the first later entry of an object, so the object in
    /// which the time goes back is the last.
    /// </summary>
    private static LogObject? LastWithin(IReadOnlyList<LogObject> group, IReadOnlyList<Entry> entries)
    {
        var (ordered, timeMillis) = (0, 0L);
        for (; ordered < entries.Count && (LogContent.TimeOf(entries[ordered]) ?? timeMillis) is var time && time >= timeMillis; ordered++)
            timeMillis = time;
        LogObject[] within = [.. group.Where(each => each.Count > 0 && each.End.Index < group[0].First + entries.Count)];
        return within.Where(each => each.First <= group[0].First + ordered)
            .OrderBy(each => each.End.Index).Cast<LogObject?>().LastOrDefault();
    }

    private static bool IsStored(Timeline timeline, IReadOnlyList<LogObject> group, LogObject merged)
    {
        if (!group.Any(each => each.Name == merged.Name))
            return false;
        try
        {
            timeline.Read(merged);
            return true;
        }
        catch (BackupDamageException)
        {
            return false;
        }
    }

    /// <returns>The point up to which the group has been dealt with.</returns>
    private BackupPoint Merge(Timeline timeline, IReadOnlyList<LogObject> group, Action<string, BackupDamageException> damaged)
    {
        var merged = NameOf(group, group.MaxBy(each => each.End.Index));
        if (!IsStored(timeline, group, merged))
        {
            if ((FromOwnLog(timeline, group) ?? FromDestination(timeline, group, damaged)) is not var (name, content))
                return group.First(each => each.Count > 0).End;
            merged = name;
            if (!IsStored(timeline, group, merged))
                Store(timeline, merged, content);
        }

        timeline.Delete(group.Where(merged.Includes).Select(each => each.Name));
        return merged.End;
    }

    /// <exception cref="BackupDamageException">The destination does not return what was written.</exception>
    private static void Store(Timeline timeline, LogObject merged, LogContent content)
    {
        var bytes = new ByteWriter();
        content.Write(bytes);
        timeline.Put(merged.Name, bytes.Written);
        timeline.Read(merged);
        CoveragePoints.BackupLogMerged.Hit();
    }

    /// <summary>Downloads only the first and the last object, to check that they have this node's entries. Null if that fails.</summary>
    private (LogObject Name, LogContent Content)? FromOwnLog(Timeline timeline, IReadOnlyList<LogObject> group)
    {
        var first = group.First(each => each.Count > 0);
        if (readLog(first.First, group.Max(each => each.End.Index)) is not { } entries || LastWithin(group, entries) is not { } last)
            return null;
        try
        {
            var (name, start, end) = (NameOf(group, last), timeline.Read(first), timeline.Read(last));
            var content = new LogContent(start.Previous, [.. entries.Take(name.Count)], end.Revision);
            return content.LinkAfter(first.Count) == start.Link && content.Link == end.Link ? (name, content) : null;
        }
        catch (BackupDamageException)
        {
            return null;
        }
    }

    /// <summary>Stops at the size of an object, and at damage that no other object makes up for. Null if that leaves nothing.</summary>
    private (LogObject Name, LogContent Content)? FromDestination(
        Timeline timeline, IReadOnlyList<LogObject> group, Action<string, BackupDamageException> damaged)
    {
        List<Entry> entries = [];
        Dictionary<LogObject, long> revisions = [];
        var (previous, bytes) = (UInt128.Zero, 0L);
        List<(LogObject Log, BackupDamageException Damage)> unread = [];
        foreach (var (log, read) in timeline.Read(group.Where(each => each.Count > 0)))
        {
            var known = (int)(group[0].First + entries.Count - log.First);
            if (known < 0)
                break;
            if (known >= log.Count)
                continue;
            try
            {
                var content = read();
                if (entries.Count == 0)
                    previous = content.Previous;
                else if (content.LinkAfter(known) != LogContent.HashOf(entries[^1]))
                    throw timeline.NotContiguous(log);
                bytes += content.Entries.Skip(known).Sum(entry => (long)entry.Payload.Length);
                if (entries.Count > 0 && bytes > tuning.BackupObjectBytes)
                    break;
                entries.AddRange(content.Entries.Skip(known));
                revisions[log] = content.Revision;
            }
            catch (BackupDamageException found)
            {
                unread.Add((log, found));
            }
        }

        foreach (var (log, damage) in unread.Where(each => each.Log.End.Index >= group[0].First + entries.Count))
            damaged(log.Name, damage);
        return LastWithin([group[0], .. revisions.Keys], entries) is { } last
            ? (NameOf(group, last), new LogContent(previous, entries[..NameOf(group, last).Count], revisions.GetValueOrDefault(last)))
            : null;
    }
}
