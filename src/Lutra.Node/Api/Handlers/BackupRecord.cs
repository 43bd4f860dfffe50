using System.Globalization;
using Lutra.Storage.Files;

namespace Lutra.Node.Api.Handlers;

/// <summary>When the node last sent a whole backup. The file <c>backup</c> in its folder keeps the time over restarts.</summary>
internal sealed class BackupRecord
{
    private const string FileName = "backup";

    private readonly Lock writing = new();
    private readonly string? path;
    private long wholeUtcTicks;
    private long cutOffUtcTicks;

    /// <param name="folder">That of the node; null if it has none.</param>
    public BackupRecord(string? folder)
    {
        if (folder is null)
            return;
        path = Path.Combine(folder, FileName);
        try
        {
            if (DateTimeOffset.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
                wholeUtcTicks = time.UtcTicks;
        }
        catch (Exception missing) when (missing is IOException or UnauthorizedAccessException)
        {
            // No backup was sent yet.
        }
    }

    /// <summary>Null: none is known.</summary>
    public DateTimeOffset? Whole => TimeOf(ref wholeUtcTicks);

    /// <summary>When a backup last ended too early; null: none did since the last whole one and the start.</summary>
    public DateTimeOffset? CutOff => TimeOf(ref cutOffUtcTicks);

    public void Sent(DateTimeOffset now)
    {
        Volatile.Write(ref wholeUtcTicks, now.UtcTicks);
        Volatile.Write(ref cutOffUtcTicks, 0);
        try
        {
            lock (writing)
            {
                if (path is not null)
                    FileReplacement.WriteText(path, now.ToString("u", CultureInfo.InvariantCulture));
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The backup is good all the same, and the node knows of it until it restarts.
        }
    }

    public void EndedEarly(DateTimeOffset now) => Volatile.Write(ref cutOffUtcTicks, now.UtcTicks);

    private static DateTimeOffset? TimeOf(ref long ticks) => Volatile.Read(ref ticks) is > 0 and var known ? new DateTimeOffset(known, TimeSpan.Zero) : null;
}
