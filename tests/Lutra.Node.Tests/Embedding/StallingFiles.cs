using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

/// <summary>A directory whose submitted writes block their thread while <paramref name="running"/> is not set.</summary>
internal sealed class StallingFiles(IFiles files, ManualResetEventSlim running) : IFiles
{
    /// <summary>Wraps the files that are created or opened.</summary>
    public Func<IFile, IFile> Opening { get; init; } = file => file;

    public string Location => files.Location;

    public DiskRoom Room => files.Room;

    public bool Exists(string path) => files.Exists(path);

    public long Length(string path) => files.Length(path);

    public IReadOnlyList<string> List(string directory) => files.List(directory);

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public IFile Create(string path) => Opening(files.Create(path));

    public IFile Open(string path, bool writable) => Opening(files.Open(path, writable));

    public void Rename(string from, string to) => files.Rename(from, to);

    public void Delete(string path) => files.Delete(path);

    public void SyncDirectory(string path) => files.SyncDirectory(path);

    public IDisposable Lock(string path) => files.Lock(path);

    public void Submit(DiskRequest request)
    {
        running.Wait();
        files.Submit(request);
    }
}
