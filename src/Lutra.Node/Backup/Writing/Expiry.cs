using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing;

/// <summary>What no point within the retention needs. The leader and <c>lutra backup prune</c> both delete by it.</summary>
internal sealed class Expiry
{
    // The log goes last, because its end is what shows that a timeline has expired.
    private static readonly string[] Directories =
        [BaseCopy.Directory, BaseCopy.PartsDirectory, Timeline.VerifiedDirectory, RetentionPromise.Directory, LogObject.Directory];

    private readonly Survey survey;
    private readonly BaseCopy[] kept;
    private readonly ulong? idleWriter;

    /// <param name="idleWriter">A node that is known not to be writing a base copy, so that its unfinished ones can go.</param>
    public Expiry(Survey survey, TimeSpan retention, ulong? idleWriter)
    {
        (this.survey, this.idleWriter) = (survey, idleWriter);
        BaseCopy[] all = [.. survey.Bases];
        // The newest copy that is old enough is still needed for the oldest point.
        var oldest = Array.FindLastIndex(all, copy => survey.AgeOf(copy) >= retention);
        kept = all[Math.Max(oldest, 0)..];
        Bases = [.. all.Except(kept), .. survey.IncompleteBases.Where(copy => copy.Point.Index < From)];
        ExpiredUntil = oldest >= 0 && Bases.Count > 0 ? kept[0].Point : null;
        EarlierKeys = oldest >= 0 ? [.. ExpiredEarlierKeys(kept[0].Point)] : [];
    }

    /// <summary>The oldest base copy that is kept; null if there is none.</summary>
    public BaseCopy? Oldest => kept is [var first, ..] ? first : null;

    public IReadOnlyList<BaseCopy> Bases { get; }

    /// <summary>
    /// The oldest point that is kept, if older ones are deleted because they have expired. Null if only the remains of lost points are,
    /// which the retention still promises.
    /// </summary>
    public BackupPoint? ExpiredUntil { get; }

    /// <summary>Whole timelines.</summary>
    public IReadOnlyList<TimelineName> EarlierKeys { get; }

    /// <summary>Whether points are lost for which <see cref="Oldest"/> must stand in, so that it must be read back first.</summary>
    public bool DropsPoints => Bases.Count > 0 || EarlierKeys.Count > 0;

    private Timeline Timeline => survey.Timeline;

    private long From => Oldest?.Point.Index ?? 0;

    /// <summary>All that <see cref="Delete"/> deletes.</summary>
    public IEnumerable<BackupObject> Objects() => Timeline.List(BaseCopy.Directory)
        .Where(found => Bases.Any(copy => copy.Name == found.Name))
        .Concat(Parts()).Concat(Log())
        .Concat(EarlierKeys.SelectMany(name => Directories.SelectMany(directory => Timeline.Archive[name].List(directory))));

    /// <summary>Deletes, and withdraws the promise of those points, so that neither a writer nor a verification sees a loss.</summary>
    public void Apply(Action<string> logDeletion)
    {
        var shorter = ExpiredUntil is { } until && Timeline.FindPromise() is { } earlier && earlier.SinceMillis < until.TimeMillis
            ? earlier with { SinceMillis = until.TimeMillis }
            : default(RetentionPromise?);
        var isFull = shorter is not null && !TryPut(shorter.Value);
        Delete(logDeletion);
        if (isFull)
            Timeline.Put(shorter!.Value);
    }

    /// <summary>Manifests go first, so that an interruption leaves nothing that seems restorable.</summary>
    public void Delete(Action<string> logDeletion)
    {
        foreach (var copy in Bases)
        {
            Timeline.Delete(copy.Name);
            logDeletion($"Deleted the expired base copy of revision {copy.Point.Revision} from the backup timeline {Timeline.Name}.");
        }

        Timeline.Delete(Parts().Concat(Log()).Select(found => found.Name));
        foreach (var earlier in EarlierKeys.Select(name => Timeline.Archive[name]))
        {
            foreach (var directory in Directories)
                earlier.Delete(earlier.List(directory).Select(found => found.Name));
            logDeletion($"Deleted the expired backup timeline {earlier.Name}, which had an earlier key.");
        }
    }

    private bool TryPut(RetentionPromise promise)
    {
        try
        {
            Timeline.Put(promise);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Another node may still be writing parts, but not usefully for a copy that is older than the newest.</summary>
    private IEnumerable<BackupObject> Parts()
    {
        var needed = kept.Concat(survey.IncompleteBases).Except(Bases).Select(copy => (copy.Point.Index, copy.Writer)).ToHashSet();
        var newest = kept.LastOrDefault().Point.Index;
        return survey.Parts.Where(found => BaseCopy.ParsePart(found.Name) is { } part
            && !needed.Contains((part.Index, part.Writer)) && (part.Writer == idleWriter || part.Index < newest));
    }

    private IEnumerable<BackupObject> Log() => survey.FirstLog?.End.Index < From
        ? Timeline.LogFrom(0).TakeWhile(log => log.First <= From).Where(log => log.End.Index < From)
            .Select(log => new BackupObject(log.Name, log.SizeBytes))
        : [];

    /// <summary>
    /// This history under earlier keys, where it ends before the oldest point that is kept. Other timelines may belong to a cluster that
    /// still runs, or have writes that this one never had.
    /// </summary>
    private IEnumerable<TimelineName> ExpiredEarlierKeys(BackupPoint oldest) => Timeline.UnderOtherKeys().Where(name =>
        Timeline.Archive[name].FindHead(oldest.Index) is { End: var end }
        && end.Index <= oldest.Index && end.TimeMillis <= oldest.TimeMillis);
}
