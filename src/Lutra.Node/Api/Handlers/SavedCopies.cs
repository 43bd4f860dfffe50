using System.Globalization;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Keyspace.Views;
using Lutra.Node.Model;
using Lutra.Storage.Files;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// The etcd snapshots in which a follower saves its copy before it discards it, because the source has lost some of its revisions. Only
/// the operator deletes them.
/// </summary>
/// <param name="open">Opens the node's folder.</param>
internal sealed class SavedCopies(Func<IFiles> open)
{
    /// <summary>So that a source which changes back and forth does not fill the disk.</summary>
    public const int CountMax = 3;

    private const string Folder = "diverged";
    private const string Extension = ".db";
    private const string Unfinished = $"{Folder}/unfinished.tmp";

    /// <summary>Null if the node has no directory.</summary>
    public static SavedCopies? Of(LutraNodeOptions options) =>
        !options.InMemory && Path.Combine(options.Directory, Label.Parse(options.Label).Text) is var folder && Directory.Exists(folder)
            ? new SavedCopies(() => new OsFiles(folder))
            : null;

    /// <summary>The paths of the files; none if the folder cannot be read.</summary>
    public string[] List()
    {
        try
        {
            var files = open();
            return [.. NamesIn(files).Select(name => Path.Combine(files.Location, Folder, name))];
        }
        catch (DiskException)
        {
            return [];
        }
    }

    /// <summary>Returns the path of the file, which is durable and was read back. The same state is saved only once. Blocks.</summary>
    /// <param name="progress">Receives values from 0 to 1. May throw to end the work.</param>
    /// <exception cref="IOException">There are too many files, or the disk is nearly full or has failed.</exception>
    public string Save(KeyspaceView view, Action<double> progress)
    {
        var files = open();
        var name = string.Create(CultureInfo.InvariantCulture, $"revision-{view.Revision.Value}-{view.State.ClearedAt}{Extension}");
        if (!files.Exists($"{Folder}/{name}"))
        {
            if (NamesIn(files).Count() >= CountMax)
            {
                throw new IOException(
                    $"{Path.Combine(files.Location, Folder)} has {CountMax} earlier copies, which is the limit. Move or delete them.");
            }

            files.CreateDirectory(Folder);
            using var copy = new FileReplacement(files, $"{Folder}/{name}", Unfinished);
            Write(files, copy, view, progress);
            copy.Commit();
        }

        // An earlier process may have died before it synced the name.
        files.SyncDirectory(Folder);
        files.SyncDirectory("");
        return Path.Combine(files.Location, Folder, name);
    }

    /// <summary>Deletes what a killed process has left.</summary>
    public void DeleteUnfinished()
    {
        if (open() is var files && files.Exists(Unfinished))
            files.Delete(Unfinished);
    }

    private static IEnumerable<string> NamesIn(IFiles files) =>
        files.List(Folder).Where(name => name.EndsWith(Extension, StringComparison.Ordinal));

    private static void Write(IFiles files, FileReplacement copy, KeyspaceView view, Action<double> progress)
    {
        using var writer = new EtcdSnapshotWriter(view, sortBytesMax: 32 * 1024 * 1024);
        while (writer.Measure())
            progress(0);
        DirectoryDestination.RequireRoom(files.Room, writer.ImageBytes, files.Location);
        while (writer.Next())
        {
            copy.Append(writer.Piece.Span);
            progress(0.7 * copy.File.Length / writer.ImageBytes);
        }

        EtcdSnapshotFile.Check(copy.File, skipHashCheck: false, done => progress(0.7 + (0.3 * done)));
    }
}
