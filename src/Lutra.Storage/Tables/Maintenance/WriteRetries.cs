using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// When to retry after a table could not be written. A flush retries once immediately. After that, and if the disk is full, it waits for
/// the node's next <see cref="TableStore.RetryWrites"/>. Merges wait longer each time, because nothing depends on them.
/// </summary>
internal sealed class WriteRetries(TableEvents events)
{
    private const int MergeWaitMax = 64;

    private volatile bool isRequested;
    private volatile DiskException? trouble;
    private volatile bool hasToWait;
    private int failuresInRow;
    private int mergeFailuresInRow;
    private volatile int mergeWait;
    private bool isFull;

    /// <summary>Why tables cannot be written now; null if they can.</summary>
    public DiskException? Trouble => trouble;

    public bool MustWait => hasToWait;

    public bool MergeIsPaused => mergeWait > 0;

    /// <summary>Requests another attempt. Returns false if nothing waits for one. Thread-safe.</summary>
    public bool Request()
    {
        if (!hasToWait && mergeWait == 0)
            return false;
        isRequested = true;
        return true;
    }

    public void TakeRequest()
    {
        if (!isRequested)
            return;
        isRequested = false;
        hasToWait = false;
        mergeWait = Math.Max(0, mergeWait - 1);
    }

    public void Failed(DiskException failure)
    {
        trouble = failure;
        failuresInRow++;
        hasToWait = failure is DiskFullException || failuresInRow > 1;
        if (failure is not DiskFullException || isFull)
            return;
        CoveragePoints.TablesOutOfSpace.Hit();
        isFull = true;
        events.OutOfSpace(true);
    }

    public void MergeFailed(DiskException failure)
    {
        trouble = failure;
        CoveragePoints.MergeFailed.Hit();
        mergeWait = Math.Min(MergeWaitMax, 1 << Math.Min(mergeFailuresInRow, 16));
        mergeFailuresInRow++;
    }

    public void Succeeded()
    {
        trouble = null;
        failuresInRow = 0;
        mergeFailuresInRow = 0;
        if (!isFull)
            return;
        CoveragePoints.TablesHaveSpaceAgain.Hit();
        isFull = false;
        events.OutOfSpace(false);
    }

    /// <summary>A table was deleted, so there may be enough space now.</summary>
    public void RoomWasMade()
    {
        hasToWait = false;
        mergeWait = 0;
    }
}
