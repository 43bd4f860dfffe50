using Lutra.Keyspace.Following;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Model;
using Lutra.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Lutra.Standby;

/// <summary>A temporary file in the node's directory. It never takes the disk space that the node reserves for itself.</summary>
internal sealed class WorkFile : IDisposable
{
    private const int RoomCheckBytes = 4 * 1024 * 1024;

    private readonly string folder;
    private readonly string name;
    private readonly SafeFileHandle handle;
    private IFile? reader;
    private long checkedUpTo;

    /// <param name="name">What a killed process has left under this name is replaced.</param>
    public WorkFile(FollowContext context, string name)
    {
        (folder, this.name) = (FolderOf(context.Node.Options), name);

        // Created like the store's own files, for the owner only, because it has the source's keys and password hashes.
        var files = new OsFiles(folder);
        File.Delete(Path.Combine(folder, name));
        files.Create(name).Dispose();
        handle = File.OpenHandle(Path.Combine(folder, name), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    }

    public long Length { get; private set; }

    /// <summary>Deletes what a killed process has left.</summary>
    public static void DeleteAll(LutraNodeOptions options)
    {
        if (Directory.Exists(FolderOf(options)))
            Directory.Delete(FolderOf(options), recursive: true);
        SavedCopies.Of(options)?.DeleteUnfinished();
    }

    /// <param name="remainingBytes">How much more is known to follow.</param>
    /// <exception cref="IOException">The disk is nearly full.</exception>
    public void Append(ReadOnlySpan<byte> bytes, long remainingBytes = 0)
    {
        if (Length + bytes.Length > checkedUpTo)
        {
            DirectoryDestination.RequireRoom(OsFiles.RoomOf(folder), bytes.Length + remainingBytes, folder);
            checkedUpTo = Length + RoomCheckBytes;
        }

        RandomAccess.Write(handle, bytes, Length);
        Length += bytes.Length;
    }

    public int Read(Span<byte> buffer, long offset) => RandomAccess.Read(handle, buffer, offset);

    public void Clear()
    {
        RandomAccess.SetLength(handle, 0);
        (Length, checkedUpTo) = (0, 0);
    }

    /// <summary>Fills the file with a snapshot of the source, and checks that. The result is valid as long as this file.</summary>
    /// <param name="downloaded">From 0 to 1, like the other two.</param>
    public async Task<SourceSnapshot> DownloadAsync(
        SourceMember member, Action<double> downloaded, Action<double> verified, Action<double> read, CancellationToken stop)
    {
        await member.SnapshotAsync(
            (piece, remaining) =>
            {
                var remainingBytes = (long)Math.Min(remaining, 1UL << 60);
                Append(piece.Span, remainingBytes);
                downloaded(Length / Math.Max(1.0, Length + remainingBytes));
            },
            stop);
        reader = new OsFiles(folder).Open(name, writable: false);
        try
        {
            var contents = await Blocking.RunAsync(() => EtcdSnapshotFile.Check(reader, skipHashCheck: false, Cancellable(verified)));
            return new SourceSnapshot(reader, contents, Cancellable(read));
        }
        catch (LutraException invalid)
        {
            throw new RefusedDataException(
                $"The source's snapshot cannot be used: {invalid.Message}", member.Status.Header?.Revision ?? 0, key: default);
        }

        Action<double> Cancellable(Action<double> progress) => done =>
        {
            stop.ThrowIfCancellationRequested();
            progress(done);
        };
    }

    public void Dispose()
    {
        reader?.Dispose();
        handle.Dispose();
        File.Delete(Path.Combine(folder, name));
    }

    private static string FolderOf(LutraNodeOptions options) =>
        Path.Combine(options.Directory, Label.Parse(options.Label).Text, "source");
}

/// <summary>Runs work that reads a whole store on a thread of its own, because clients need the thread pool.</summary>
internal static class Blocking
{
    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
