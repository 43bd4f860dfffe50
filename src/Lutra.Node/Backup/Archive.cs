using Lutra.Node.Backup.Format;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Backup;

/// <summary>A destination with a key, for one thread that may block.</summary>
/// <param name="random">For nonces.</param>
internal sealed class Archive(IBackupDestination destination, BackupKey? key, Random random, CancellationToken cancellationToken)
{
    private const int DeletionsMax = 1000;
    private const int ReadAheadMax = 16;
    private const long ReadAheadBytesMax = 16 * 1024 * 1024;

    private readonly ObjectEnvelope envelope = new(key, random);
    private long uploadedBytes;

    public string Location => destination.Location;

    /// <summary>What advice calls the options of a restore.</summary>
    public OptionNames Names { get; set; } = OptionNames.Serve;

    public string? KeyId => key?.Id;

    /// <summary>Thread-safe.</summary>
    public long UploadedBytes => Interlocked.Read(ref uploadedBytes);

    public Timeline this[TimelineName name] => new(this, name);

    /// <summary>The same backup through another way to its objects.</summary>
    public Archive ReadingFrom(IBackupDestination other) => new(other, key, random, cancellationToken) { Names = Names };

    /// <summary>Takes a few requests for each timeline, however many objects it has.</summary>
    public IReadOnlyList<TimelineName> Timelines()
    {
        List<TimelineName> found = [];
        for (var after = ""; List(TimelineName.DirectoryPrefix, after).Select(each => TimelineName.Of(each.Name)).FirstOrDefault(name => name is not null) is { } next;)
        {
            found.Add(next);
            after = $"{next.Directory}~";
        }

        return found;
    }

    /// <summary>Whether some timeline may have this history, under any key. Takes one request if none has.</summary>
    public bool MayHave(TimelineName history) => List($"{TimelineName.DirectoryPrefix}{history with { KeyId = null }}", "").Any();

    /// <exception cref="BackupUnreadableException">The destination failed.</exception>
    public IEnumerable<BackupObject> List(string prefix, string after)
    {
        using var found = Reading(
            () => destination.ListAsync(prefix, after, cancellationToken).ToBlockingEnumerable(cancellationToken).GetEnumerator());
        for (Func<bool> next = found.MoveNext; Reading(next);)
            yield return found.Current;
    }

    /// <returns>The stored size.</returns>
    public int Put(string name, ReadOnlySpan<byte> content)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var stored = envelope.Seal(name, content);
        destination.PutAsync(name, stored, cancellationToken).GetAwaiter().GetResult();
        Interlocked.Add(ref uploadedBytes, stored.Length);
        return stored.Length;
    }

    /// <summary>Requests several objects at a time, because a day of log can be 86,400 small ones.</summary>
    /// <returns>In order, each with a function that waits for its content or throws <see cref="BackupDamageException"/>.</returns>
    public IEnumerable<(T Item, Func<byte[]> Content)> Read<T>(IEnumerable<T> items, Func<T, BackupObject> objectOf)
    {
        Queue<(T Item, BackupObject Object, Task<byte[]?> Stored)> ahead = [];
        using var rest = items.GetEnumerator();
        for (var (bytes, hasMore) = (0L, true); ;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            while (hasMore && ahead.Count < ReadAheadMax && bytes < ReadAheadBytesMax && (hasMore = rest.MoveNext()))
            {
                var wanted = objectOf(rest.Current);
                ahead.Enqueue((rest.Current, wanted, Get(wanted)));
                bytes += wanted.SizeBytes;
            }

            if (!ahead.TryDequeue(out var next))
                yield break;
            bytes -= next.Object.SizeBytes;
            yield return (next.Item, () => Open(next.Object.Name, next.Stored));
        }
    }

    /// <exception cref="BackupDamageException">It is missing or corrupt.</exception>
    /// <exception cref="BackupUnreadableException">The destination failed.</exception>
    public byte[] Read(BackupObject wanted) => Open(wanted.Name, Get(wanted));

    public void Delete(string name)
    {
        cancellationToken.ThrowIfCancellationRequested();
        destination.DeleteAsync(name, cancellationToken).GetAwaiter().GetResult();
    }

    /// <summary>Deletes up to a thousand objects at a time, in any order among those.</summary>
    public void Delete(IEnumerable<string> names)
    {
        foreach (var batch in names.Chunk(DeletionsMax))
        {
            cancellationToken.ThrowIfCancellationRequested();
            destination.DeleteManyAsync(batch, cancellationToken).GetAwaiter().GetResult();
        }
    }

    public BackupDamageException Missing(string name) =>
        new(new BackupFinding(BackupFinding.Missing, $"{Location}/{name}", $"The backup object {Location}/{name} is missing."));

    public BackupDamageException Corrupt(string name, Exception reason)
    {
        var message = $"The backup object {Location}/{name} is corrupt: {reason.Message.TrimEnd('.')}.";
        return new(new BackupFinding(BackupFinding.Corrupt, $"{Location}/{name}", message), reason);
    }

    private static T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception fault) when (fault is (IOException and not BackupException) or UnauthorizedAccessException)
        {
            throw new BackupUnreadableException(fault.Message, fault);
        }
    }

    private Task<byte[]?> Get(BackupObject wanted) => wanted.SizeBytes > BackupObject.SizeBytesMax
        ? Task.FromException<byte[]?>(Corrupt(wanted.Name, new FormatException($"it has {wanted.SizeBytes} bytes, which exceeds the maximum size of a backup object")))
        : Reading(() => destination.GetAsync(wanted.Name, cancellationToken));

    private byte[] Open(string name, Task<byte[]?> stored)
    {
        try
        {
            return envelope.Open(name, Reading(() => stored.GetAwaiter().GetResult()) ?? throw Missing(name));
        }
        catch (FormatException damage)
        {
            throw Corrupt(name, damage);
        }
    }
}
