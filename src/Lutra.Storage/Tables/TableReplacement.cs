using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables;

/// <summary>
/// Replaces the tables of a folder, whatever is wrong with them, by tables from another node. For a folder whose store is not open. The old
/// manifest is replaced last and in one step, so a crash leaves either state.
/// </summary>
/// <param name="received">Complete, synced and newest first.</param>
/// <param name="applied">The log position that they contain.</param>
internal sealed class TableReplacement(IFiles files, IReadOnlyList<string> received, LogPosition applied) : IDisposable
{
    private readonly ReceivedTables incoming = new(files, received);

    /// <summary>Does a bounded part of the work, which may block on the disk. It is finished once the new state is durable.</summary>
    /// <exception cref="DiskException">The disk failed, or a received table is damaged: the old state is as it was.</exception>
    public Work Advance()
    {
        if (!incoming.Verify())
            return Work.Unfinished;
        files.CreateDirectory(ManifestFile.Folder);
        if (files.Exists(ManifestFile.NewPath))
            files.Delete(ManifestFile.NewPath);
        var next = ManifestFile.NextNumber(files);
        var tables = incoming.Move(() => next++);
        // The names of the tables must be durable before the manifest has them (pitfalls D07, S02).
        files.SyncDirectory(ManifestFile.Folder);
        ManifestFile.Create(files, new Manifest(applied, next, tables));
        CoveragePoints.TablesReplaced.Hit();
        return Work.Finished;
    }

    public void Dispose() => incoming.Close();
}
