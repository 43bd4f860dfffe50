using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Replaces the manifest with the steps of <see cref="FileReplacement"/>, but submits the write and the sync, as a stage must. A crash
/// leaves either the old or the new manifest. The tables in it must be durable before.
/// </summary>
internal sealed class ManifestEdit(IFiles files, Action wake, Manifest manifest)
{
    private readonly PendingDiskRequest disk = new(files, wake);
    private IFile? file;
    private State state;

    private enum State
    {
        NotWritten,
        Writing,
        Syncing,
    }

    public Manifest Manifest => manifest;

    public bool IsBusy => disk.IsBusy;

    /// <summary>Nothing was synced yet, so after a failure the edit can begin again.</summary>
    public bool MayBeginAgain => state != State.Syncing;

    /// <summary>Finished once the edit is durable. After an exception call <see cref="BeginAgain"/> or give up.</summary>
    public Work Advance()
    {
        disk.ThrowIfFailed();
        switch (state)
        {
            case State.NotWritten:
                file = files.Create(ManifestFile.NewPath);
                state = State.Writing;
                disk.Submit(file, manifest.ToBytes(), 0, sync: false);
                return Work.Unfinished;
            case State.Writing:
                state = State.Syncing;
                disk.Submit(file!, ReadOnlyMemory<byte>.Empty, 0, sync: true);
                return Work.Unfinished;
            default:
                file!.Dispose();
                files.Rename(ManifestFile.NewPath, ManifestFile.Path);
                files.SyncDirectory(ManifestFile.Folder);
                ManifestFile.SaveCopy(files, manifest);
                return Work.Finished;
        }
    }

    public void Close() => file?.Dispose();

    public void BeginAgain()
    {
        state = State.NotWritten;
        Close();
        file = null;
        if (files.Exists(ManifestFile.NewPath))
            files.Delete(ManifestFile.NewPath);
    }
}
