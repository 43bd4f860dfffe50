using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup;

/// <summary>
/// The objects of one timeline, with names relative to its directory. A leader may merge log objects at any moment, so the members that
/// read the log look for the merged object where they miss one. Blocks; one thread only.
/// </summary>
internal sealed class Timeline(Archive archive, TimelineName name)
{
    /// <summary>Has an empty object for the last scheduled verification, named by its time.</summary>
    public const string VerifiedDirectory = "verified/";

    /// <summary>Begins the name of an empty object that asks the writer for a new base copy. It is listed with the manifests.</summary>
    public const string RenewalPrefix = $"{BaseCopy.Directory}renew-";

    // The merged object that was read last in place of another. It usually has the next ones too.
    private (LogObject Object, LogContent Content)? merged;

    public TimelineName Name => name;

    public Archive Archive => archive;

    public IEnumerable<BackupObject> List(string prefix, string after = "") =>
        archive.List(name.Directory + prefix, name.Directory + after).Select(found => found with { Name = found.Name[name.Directory.Length..] });

    /// <summary>The timelines that have the same history under another key, or under none.</summary>
    public IEnumerable<TimelineName> UnderOtherKeys() => archive.Timelines().Where(other => other != name && other.HasHistoryOf(name));

    /// <summary>In the order of their indexes.</summary>
    public IEnumerable<BaseCopy> Bases() => List(BaseCopy.Directory).Select(found => BaseCopy.Parse(found.Name)).OfType<BaseCopy>();

    /// <summary>The objects that begin at or after an index, in the order of their first entries. They may overlap.</summary>
    public IEnumerable<LogObject> LogFrom(long first) =>
        List(LogObject.Directory, LogObject.PrefixOf(Math.Max(first, 0))).Select(LogObject.Parse).OfType<LogObject>();

    /// <summary>All objects of the log. Unlike <see cref="LogFrom"/>, it has a hole only where the log has one.</summary>
    public IEnumerable<LogObject> Log() => WithMerged(LogFrom(0), reached: null);

    /// <summary>The same for the objects with entries after an index.</summary>
    public IEnumerable<LogObject> LogAfter(long index) =>
        WithMerged(LogFrom(index - LogObject.CountMax), index).Where(each => each.Count > 0 && each.End.Index > index);

    /// <summary>Null if there is none, as before 0.4.0. An interrupted change leaves two, of which the weaker counts.</summary>
    public RetentionPromise? FindPromise() => List(RetentionPromise.Directory).Select(found => RetentionPromise.Parse(found.Name))
        .MaxBy(each => (each?.SinceMillis, -each?.Retention));

    /// <summary>Replaces the earlier promise.</summary>
    public void Put(RetentionPromise promise)
    {
        Put(promise.Name, []);
        Delete(List(RetentionPromise.Directory).Select(found => found.Name)
            .Where(found => found != promise.Name && RetentionPromise.Parse(found) is not null));
    }

    /// <summary>The object that ends last; null if there is no log.</summary>
    /// <param name="near">An index at which to look first.</param>
    public LogObject? FindHead(long near) =>
        Last(LogFrom(near)) ?? Last(LogFrom(Math.Min(near, Bases().LastOrDefault().Point.Index) - LogObject.CountMax)) ?? Last(LogFrom(0));

    /// <inheritdoc cref="Archive.Put"/>
    public int Put(string objectName, ReadOnlySpan<byte> content) => archive.Put(name.Directory + objectName, content);

    public void Delete(string objectName) => archive.Delete(name.Directory + objectName);

    /// <inheritdoc cref="Archive.Delete(IEnumerable{string})"/>
    public void Delete(IEnumerable<string> objectNames) => archive.Delete(objectNames.Select(each => name.Directory + each));

    /// <exception cref="BackupDamageException">It is missing or corrupt.</exception>
    public BaseManifest Read(BaseCopy copy) => Parse(copy.Name, archive.Read(Whole(new BackupObject(copy.Name, 0))), content => BaseManifest.Read(content));

    /// <exception cref="BackupDamageException">It is missing or corrupt.</exception>
    public LogContent Read(LogObject log) => ReadOrFind(log, () => archive.Read(Whole(new BackupObject(log.Name, log.SizeBytes))));

    /// <exception cref="BackupDamageException">It is missing or corrupt.</exception>
    public void Check(RetentionPromise promise) => archive.Read(Whole(new BackupObject(promise.Name, 0)));

    /// <summary>Reads every object of a base copy.</summary>
    /// <exception cref="BackupDamageException">One is missing or corrupt.</exception>
    public void Check(BaseCopy copy)
    {
        Read(copy);
        foreach (var (_, content) in ReadParts(copy))
            content();
    }

    /// <inheritdoc cref="Archive.Read{T}"/>
    public IEnumerable<(LogObject Item, Func<LogContent> Content)> Read(IEnumerable<LogObject> log) => archive
        .Read(log, each => Whole(new BackupObject(each.Name, each.SizeBytes)))
        .Select(read => (read.Item, (Func<LogContent>)(() => ReadOrFind(read.Item, read.Content))));

    /// <inheritdoc cref="Archive.Read{T}"/>
    public IEnumerable<(BackupObject Item, Func<byte[]> Content)> ReadParts(BaseCopy copy, int skipped = 0)
    {
        var sizes = List(copy.PartsPrefix).ToDictionary(part => part.Name, part => part.SizeBytes);
        var parts = Enumerable.Range(0, copy.Parts).Skip(skipped).Select(copy.PartName);
        return archive.Read(parts.Select(part => new BackupObject(part, sizes.GetValueOrDefault(part))), Whole);
    }

    public string LocationOf(string objectName) => $"{archive.Location}/{name.Directory}{objectName}";

    public BackupDamageException Missing(string objectName) => archive.Missing(name.Directory + objectName);

    /// <summary>For the object that begins with <paramref name="first"/>, of whose name only the beginning is known.</summary>
    public BackupDamageException MissingLog(long first) => Missing($"{LogObject.PrefixOf(first)}-*");

    public BackupDamageException Corrupt(string objectName, Exception reason) => archive.Corrupt(name.Directory + objectName, reason);

    public BackupDamageException NotContiguous(LogObject log) =>
        Corrupt(log.Name, new FormatException("it is not contiguous with the preceding log"));

    private static LogObject? Last(IEnumerable<LogObject> log) =>
        log.Aggregate(default(LogObject?), (last, next) => last is { } known && next.IsBefore(known) ? last : next);

    private BackupObject Whole(BackupObject relative) => relative with { Name = name.Directory + relative.Name };

    /// <summary>A listing can pass the name of a merged object before it is written, and reach its sources after their deletion.</summary>
    /// <param name="reached">The index after which the log is expected; null: wherever it begins.</param>
    private IEnumerable<LogObject> WithMerged(IEnumerable<LogObject> listed, long? reached)
    {
        foreach (var next in listed)
        {
            while (reached is { } last && next.First > last + 1 && FurthestWith(last + 1) is { } missed)
            {
                yield return missed;
                reached = missed.End.Index;
            }

            yield return next;
            reached = Math.Max(reached ?? 0, next.End.Index);
        }
    }

    /// <summary>Of the objects with an entry, the one that reaches furthest.</summary>
    private LogObject? FurthestWith(long index) => LogFrom(index - LogObject.CountMax).TakeWhile(each => each.First <= index)
        .Where(each => each.End.Index >= index).OrderBy(each => (each.End.Index, each.Count)).Cast<LogObject?>().LastOrDefault();

    private LogContent ReadOrFind(LogObject log, Func<byte[]> read)
    {
        try
        {
            return Parse(log.Name, read(), bytes => LogContent.Read(log, bytes));
        }
        catch (BackupDamageException)
        {
            if (merged?.Object.Includes(log) != true)
            {
                if (FurthestWith(log.First) is not { } found || !found.Includes(log))
                    throw;
                merged = (found, Read(found));
            }

            return merged.Value.Content.PartOf(log);
        }
    }

    private T Parse<T>(string objectName, byte[] content, Func<byte[], T> read)
    {
        try
        {
            return read(content);
        }
        catch (FormatException damage)
        {
            throw Corrupt(objectName, damage);
        }
    }
}
