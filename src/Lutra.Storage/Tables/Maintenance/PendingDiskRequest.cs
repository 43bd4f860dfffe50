using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// One disk request at a time for a stage that must not block: it submits, returns from its step, and is woken when the request completes.
/// </summary>
internal sealed class PendingDiskRequest(IFiles files, Action wake)
{
    private DiskException? failure;
    private volatile bool isBusy;

    /// <summary>A request is in progress: its bytes must not change.</summary>
    public bool IsBusy => isBusy;

    public void Submit(IFile file, ReadOnlyMemory<byte> bytes, long offset, bool sync)
    {
        isBusy = true;
        files.Submit(new DiskRequest(file, bytes, offset, sync, Complete));
    }

    /// <summary>Throws the failure of the last request once.</summary>
    public void ThrowIfFailed()
    {
        if (failure is not { } thrown)
            return;
        failure = null;
        throw thrown;
    }

    private void Complete(DiskException? result)
    {
        failure = result;
        isBusy = false;
        wake();
    }
}
