using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Restore;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Backup.Reading;

/// <summary>What a replay needs besides the backup.</summary>
/// <param name="EmptyDirectory">Returns the directory with this name for temporary files, emptied.</param>
/// <param name="Progress">From 0 to 1. May throw to end the work.</param>
/// <param name="Warn">Receives the damage that could be worked around.</param>
internal sealed record ReplayContext(Func<string, IFiles> EmptyDirectory, Action<double> Progress, Action<string> Warn)
{
    /// <summary>For a part of the work.</summary>
    public ReplayContext Between(double from, double to) => this with { Progress = done => Progress(from + (done * (to - from))) };
}

/// <summary>The state of a cluster at a point of its backup, rebuilt in temporary files.</summary>
internal sealed class Replay : IDisposable
{
    // Filters are held in memory. Beyond this many entries, that of the temporary table only gets less precise.
    private const long FilteredEntriesMax = 16_000_000;

    private readonly Timeline timeline;
    private readonly BaseManifest manifest;
    private readonly ScratchStore store;
    private long timeMillis;

    private Replay(Timeline timeline, BaseCopy copy, ReplayContext context)
    {
        (this.timeline, manifest, timeMillis) = (timeline, timeline.Read(copy), copy.Point.TimeMillis);
        var files = context.EmptyDirectory("replay");
        Import(copy, files, context.Progress);
        store = new ScratchStore(files);
    }

    public KeyspaceStore Keyspace => store.Keyspace;

    /// <summary>The time is that of the last write, or of the base copy.</summary>
    public BackupPoint Point => new((long)Keyspace.Applied.Index.Value, Keyspace.Revision.Value, timeMillis);

    public ClusterId Cluster => manifest.Cluster;

    /// <param name="imported">Called between the base copy and the log.</param>
    /// <exception cref="BackupException">An object is missing or corrupt.</exception>
    public static Replay Run(RestorePlan plan, ReplayContext context, Action<Replay, BaseCopy>? imported = null)
    {
        var (share, tried) = (plan.Survey.ShareOf(plan.Bases[0], plan.Until.Index), 0);
        var replay = ImportAny();
        try
        {
            imported?.Invoke(replay, plan.Bases[tried]);
            replay.ApplyLog(plan, context.Between(share, 1).Progress);
            return replay;
        }
        catch
        {
            replay.Dispose();
            throw;
        }

        Replay ImportAny()
        {
            for (; ; tried++)
            {
                try
                {
                    return new Replay(plan.Timeline, plan.Bases[tried], context.Between(0, share));
                }
                catch (BackupDamageException damage) when (tried + 1 < plan.Bases.Count)
                {
                    context.Warn($"{damage.Message} Using an older base copy and more of the log.");
                }
                catch (BackupDamageException damage)
                {
                    var earlier = plan.Survey.Intervals.LastOrDefault(interval => interval.End.Index < plan.Bases[tried].Point.Index);
                    var advice = RestorePlanner.Advice(plan, earlier?.End, plan.Bases[0].Point.Index);
                    throw damage.WithAdvice(advice);
                }
            }
        }
    }

    /// <summary>The entries of a snapshot of the state; must be disposed before this object.</summary>
    public SurvivingState PinState() => new(Keyspace.PinDetached(), Cluster, timeMillis);

    /// <summary>Compares the state with what the cluster had when it wrote a copy at the same log index.</summary>
    /// <exception cref="BackupDamageException">They differ.</exception>
    public void RequireHashOf(BaseCopy copy)
    {
        var expected = timeline.Read(copy).Hash;
        using var view = Keyspace.Pin();
        if (view.HashOfState() is var hash && hash != expected)
        {
            var location = timeline.LocationOf(copy.Name);
            var message = $"The restored state at revision {Point.Revision} has the hash {hash:x32}, "
                + $"but the cluster recorded {expected:x32} in {location}.";
            throw new BackupDamageException(new BackupFinding(BackupFinding.Mismatch, location, message));
        }
    }

    public void Dispose() => store.Dispose();

    /// <summary>Other objects may have the entries of a damaged one, such as the sources of an interrupted merge.</summary>
    private static LogContent? TryRead(Func<LogContent> read, ref BackupDamageException? damage)
    {
        try
        {
            return read();
        }
        catch (BackupDamageException found)
        {
            damage = found;
            return null;
        }
    }

    private void Import(BaseCopy copy, IFiles files, Action<double> progress)
    {
        using var tables = TableImport.Begin(files, Math.Clamp(manifest.Entries, 1, FilteredEntriesMax));
        var (parts, entries) = (0, 0L);
        foreach (var (part, content) in timeline.ReadParts(copy))
        {
            try
            {
                for (var source = new ByteReader(content()); source.Remaining > 0; entries++)
                    tables.Add(source.Bytes().Span, source.Varint(), source.Bytes().Span);
            }
            catch (Exception invalid) when (invalid is FormatException or InvalidOperationException or ArgumentOutOfRangeException)
            {
                throw timeline.Corrupt(part.Name, invalid);
            }

            progress((double)++parts / copy.Parts);
        }

        if (entries != manifest.Entries || entries == 0)
            throw timeline.Corrupt(copy.Name, new FormatException($"it lists {manifest.Entries} entries, but its parts have {entries}"));
        tables.Finish(new LogPosition(new LogIndex((ulong)copy.Point.Index), manifest.Term));
    }

    private void ApplyLog(RestorePlan plan, Action<double> progress)
    {
        var first = Point.Index;
        try
        {
            UInt128? link = null;
            BackupDamageException? damage = null;
            var objects = timeline.LogAfter(first).TakeWhile(log => log.First <= plan.Until.Index);
            foreach (var (log, read) in IsAtEnd(plan) ? [] : timeline.Read(objects))
            {
                if (log.First > Point.Index + 1)
                    break;
                if (log.End.Index > Point.Index && TryRead(read, ref damage) is { } content && !Apply(plan, log, content, ref link))
                    return;
                progress((double)(Point.Index - first) / (plan.Until.Index - first));
            }

            if (!IsAtEnd(plan))
                throw damage ?? timeline.MissingLog(Point.Index + 1);
        }
        catch (BackupDamageException damage)
        {
            throw damage.WithAdvice(RestorePlanner.Advice(plan, Point, Point.Index));
        }
        catch (Exception unknown) when (unknown is FormatException or UnsupportedEntryException)
        {
            throw new BackupException(
                $"Log entry {Point.Index + 1} cannot be applied; restore with the version of Lutra that wrote it, or a later one. "
                + $"{unknown.Message} {RestorePlanner.Advice(plan, Point, Point.Index)}", unknown);
        }
    }

    /// <param name="link">The hash of the last applied entry; null at a base copy.</param>
    /// <returns>False at the end of the plan.</returns>
    private bool Apply(RestorePlan plan, LogObject log, LogContent content, ref UInt128? link)
    {
        var applied = (int)(Point.Index + 1 - log.First);
        if (link is not null && link != content.LinkAfter(applied))
            throw timeline.NotContiguous(log);
        foreach (var entry in content.Entries.Skip(applied))
        {
            if (IsAtEnd(plan) || plan.IsTooLate(entry))
                return false;
            if (entry.Term < Keyspace.Applied.Term)
                throw timeline.Corrupt(log.Name, new FormatException($"the term of entry {entry.Index} is lower than that of the previous entry"));
            store.Apply(entry);
            timeMillis = LogContent.TimeOf(entry) ?? timeMillis;
        }

        if (content.Revision != 0 && content.Revision != Point.Revision)
            throw new BackupException($"The replay reached revision {Point.Revision} at log index {Point.Index}, but the cluster had revision {content.Revision}.");
        link = content.Link;
        return !IsAtEnd(plan);
    }

    private bool IsAtEnd(RestorePlan plan) =>
        Point is var point && (point.Index >= plan.Until.Index || (point.Revision >= plan.Revision && point.Index >= plan.Since));
}
