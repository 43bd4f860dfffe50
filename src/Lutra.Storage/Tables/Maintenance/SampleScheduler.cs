using Lutra.Storage.Files;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Decides when the dead space is estimated, and runs one <see cref="DeadSpaceSample"/> at a time. Only for the stage of
/// <see cref="TableMaintenance"/>, except that <see cref="Request"/> and <see cref="History"/> are thread-safe.
/// </summary>
/// <param name="finished">Gets each complete sample before it is closed.</param>
internal sealed class SampleScheduler(MergeScheduler merges, IMergeRule rule, Func<TableView> pin, Action<DeadSpaceSample> finished)
{
    private volatile bool isRequested = true;
    private volatile HistoryEstimate history = new([]);
    private DeadSpaceSample? running;
    private long flushedBytesSinceSample;

    // Merges pause during a sample, whose view would keep their old tables. They get as many steps before the next one begins.
    private int stepsOwedToMerges;

    public HistoryEstimate History => history;

    public void Request() => isRequested = true;

    public void Flushed(long lengthBytes) => flushedBytesSinceSample += lengthBytes;

    public void MergesHadTurn(bool hadWork) => stepsOwedToMerges = hadWork ? Math.Max(0, stepsOwedToMerges - 1) : 0;

    public bool IsDue(Manifest manifest)
    {
        if (running is not null || stepsOwedToMerges > 0)
            return false;

        // After a compaction it does not wait for a merge that began before and may take minutes.
        if (isRequested)
            return !merges.IsRequested;
        return merges.IsIdle && flushedBytesSinceSample > manifest.Tables.Sum(table => table.LengthBytes) / 8;
    }

    public void Begin()
    {
        isRequested = false;
        flushedBytesSinceSample = 0;
        running = new DeadSpaceSample(pin(), rule, isMerging: !merges.IsIdle);
    }

    /// <summary>False if no sample is running.</summary>
    public bool Step()
    {
        if (running is not { } sample)
            return false;
        stepsOwedToMerges++;
        try
        {
            if (sample.Advance() == Work.Unfinished)
                return true;
            history = sample.History;
            finished(sample);
        }
        catch (DiskException)
        {
            // The next reader of the damaged data will report it.
        }
        End();
        return true;
    }

    /// <summary>Releases the view of the running sample, if there is one.</summary>
    public void End()
    {
        running?.Close();
        running = null;
    }
}
