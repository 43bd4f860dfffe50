using Lutra.Node.Backup.Reading;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Tools;

/// <summary>The temporary files of a replay. Locked while in use; what a killed process left is deleted by the next use.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    private const long RoomCheckMillis = 500;

    private readonly OsFiles files;
    private readonly IDisposable held;
    private long nextRoomCheck;

    public ScratchDirectory(string path)
    {
        files = new OsFiles(path);
        try
        {
            held = files.Lock("lock");
        }
        catch (DiskException fault) when (fault is not FolderInUseException)
        {
            Delete(path);
            throw;
        }
    }

    /// <summary>The replay ends when it is cancelled, and before it fills the disk, which a node may be using.</summary>
    public ReplayContext ContextOf(Action<double> progress, Action<string> warn, CancellationToken cancellationToken) => new(Empty, done =>
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Environment.TickCount64 >= nextRoomCheck)
        {
            DirectoryDestination.RequireRoom(files.Room, 0, files.Location);
            nextRoomCheck = Environment.TickCount64 + RoomCheckMillis;
        }

        progress(done);
    }, warn);

    public void Dispose()
    {
        held.Dispose();
        Delete(files.Location);
    }

    private OsFiles Empty(string name)
    {
        var path = Path.Combine(files.Location, name);
        Delete(path);
        return new OsFiles(path);
    }

    private static void Delete(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }
}
