using System.Collections.Concurrent;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Tables;

/// <summary>
/// The stage that flushes, merges, installs and deletes. The manifest changes by one edit at a time, and readers see a change once it is
/// durable.
/// </summary>
internal sealed class TableMaintenance : IStage
{
    private readonly IFiles files;
    private readonly IScheduler scheduler;
    private readonly TableOptions options;
    private readonly IMergeRule rule;
    private readonly TableEvents events;
    private readonly CurrentTableVersion current;
    private readonly Func<TableView> pin;
    private readonly Func<ManifestTable, Table> open;

    // Tables that have no reader and are not in the manifest, passed on by the thread that released them last.
    private readonly ConcurrentQueue<Table> retired;
    private readonly WriteRetries retries;
    private readonly MergeScheduler merges;

    private Manifest manifest;
    private ulong nextNumber;
    private TableJob? flush;
    private TableJob? install;
    private (TableJob Job, ManifestEdit Edit)? editing;
    // Steps of deletions, samples and merges since the last one of an urgent job.
    private long stepsSinceFlush;
    // Merges pause during a sample, whose view would keep their old tables. They get as many steps before the next one begins.
    private int stepsOwedToMerges;
    // Merges cannot avoid a damaged table, so none runs until the state was replaced or the scrubber has ended a round.
    private bool isDamaged;
    private Func<InstallJob>? installRequest;
    private DeadSpaceSample? sample;
    private long flushedSinceSample;
    private volatile HistoryEstimate history = new([]);
    private long skippedEntries;
    private ulong logged = ulong.MaxValue;
    private bool awaitsLog;
    private volatile bool sampleIsWanted = true;
    private volatile bool manifestIsToBeChecked;
    private volatile bool hasStopped;

    public TableMaintenance(
        IFiles files, IScheduler scheduler, TableOptions options, IMergeRule rule, TableEvents events,
        Manifest manifest, ulong nextNumber, CurrentTableVersion current, Func<TableView> pin, Func<ManifestTable, Table> open,
        ConcurrentQueue<Table> retired)
    {
        this.files = files;
        this.scheduler = scheduler;
        this.options = options;
        this.rule = rule;
        this.events = events;
        this.manifest = manifest;
        this.nextNumber = nextNumber;
        this.current = current;
        this.pin = pin;
        this.open = open;
        this.retired = retired;
        retries = new WriteRetries(events with { OutOfSpace = OutOfSpace });
        merges = new MergeScheduler(files, Wake, options, rule, current, TakeNumber, open, pin);
    }

    public string Name => "tables";

    public StageKind Kind => StageKind.Background;

    /// <inheritdoc cref="TableStore.WriteFailure"/>
    public DiskException? Trouble => retries.Trouble;

    /// <inheritdoc cref="TableStore.IsReclaiming"/>
    public bool IsReclaiming => merges.IsRequested || !retired.IsEmpty;

    /// <inheritdoc cref="TableStore.Logged"/>
    public LogIndex Logged
    {
        get => new(Math.Max(Volatile.Read(ref logged), current.Latest.TableVersion.Durable.Index.Value));
        set
        {
            Volatile.Write(ref logged, value.Value);
            if (Interlocked.Exchange(ref awaitsLog, false))
                Wake();
        }
    }

    private bool IsDiskBusy => flush is { IsBusy: true } || merges.IsBusy;

    public void Wake() => scheduler.Ready(this);

    /// <inheritdoc cref="TableStore.RetryWrites"/>
    public void RetryWrites()
    {
        if (retries.Request())
            Wake();
    }

    /// <inheritdoc cref="TableStore.MergeAll"/>
    public void MergeAll() => RequestMerge(keptRuns: 0, deadShareMax: 0);

    /// <inheritdoc cref="TableStore.Reclaim"/>
    public void Reclaim()
    {
        sampleIsWanted = true;
        Wake();
    }

    /// <inheritdoc cref="TableView.ReportSkipped"/>
    public void ReportSkipped(int entries)
    {
        if (merges.IsRequested)
            return;
        var skipped = Interlocked.Add(ref skippedEntries, entries);
        if (MergePolicy.IsWorthMergingForReaders(current.Latest.TableVersion.EstimatedBytes, skipped, options.MemtableBytes))
            RequestMerge(keptRuns: 0);
    }

    /// <inheritdoc cref="TableStore.History"/>
    public HistoryEstimate History => history;

    /// <inheritdoc cref="TableStore.ReportDamage"/>
    public void ReportDamage(DamagedFileException damage) => (events.Damaged ?? events.Failed)(damage);

    /// <summary>Writes the manifest again if its file is damaged. Thread-safe.</summary>
    public void CheckManifest()
    {
        manifestIsToBeChecked = true;
        Wake();
    }

    public void RequestInstall(IReadOnlyList<string> received, LogPosition applied, Action installed)
    {
        InstallJob Create() => new(files, received, applied, installed, TakeNumber, open, current, events);

        Volatile.Write(ref installRequest, Create);
        Wake();
    }

    public bool Step()
    {
        if (hasStopped)
            return false;
        retries.TakeRequest();
        try
        {
            // An edit may be waiting for the space that a deletion frees.
            return editing is { } edit ? StepEdit(edit.Job, edit.Edit) || DeleteRetired() : StepInTurn();
        }
        catch (DiskException failure)
        {
            CoveragePoints.TablesFailed.Hit();
            hasStopped = true;
            events.Failed(failure);
            return false;
        }
    }

    /// <summary>Called when no step runs any more. Closes unfinished files, which are not in the manifest, and leaves them.</summary>
    public void Stop()
    {
        hasStopped = true;
        sample?.Close();
        flush?.Close();
        merges.Close();
        install?.Close();
        editing?.Edit.Close();
    }

    /// <summary>Writes wait for flushes. Deletions, samples and merges can each take minutes, so they take turns with a flush.</summary>
    private bool StepInTurn()
    {
        var urgent = NextUrgentJob();
        var mayWait = urgent is null || (urgent == flush && stepsSinceFlush < merges.StepsBeforeFlush);
        if (mayWait && (DeleteRetired() || StepSample() || StepMerge()))
        {
            stepsSinceFlush++;
            return true;
        }
        stepsSinceFlush = urgent is null ? stepsSinceFlush : 0;
        return Step(urgent);
    }

    private bool Step(TableJob? job)
    {
        if (job is null)
            return false;
        if (Prepare(job) == Work.Unfinished)
            return true;
        var next = job.Apply(manifest);
        if (next == manifest)
        {
            Finish(job);
            return true;
        }
        // The names of the tables must be durable before the manifest has them (pitfalls D07, S02).
        files.SyncDirectory(ManifestFile.Folder);
        editing = (job, new ManifestEdit(files, Wake, next with { NextNumber = nextNumber }));
        return true;
    }

    private bool StepEdit(TableJob job, ManifestEdit edit)
    {
        if (edit.IsBusy)
            return false;
        if (retries.MustWait)
        {
            // An edit that waits for space must not block an installation, which replaces it anyway.
            var isReplaced = job != install && Volatile.Read(ref installRequest) is not null;
            CoveragePoints.ManifestEditAbandonedForInstall.HitIf(isReplaced);
            return isReplaced && GiveUp(job);
        }
        try
        {
            if (edit.Advance() == Work.Unfinished)
                return true;
        }
        catch (DiskFullException full) when (edit.MayBeginAgain)
        {
            CoveragePoints.ManifestFoundNoRoom.Hit();
            edit.BeginAgain();
            if (!job.IsMerge)
            {
                retries.Failed(full);
                return false;
            }

            // Its own table may have taken the last space, and flushes would wait behind the edit for ever.
            retries.MergeFailed(full);
            return GiveUp(job);
        }
        manifest = edit.Manifest;
        editing = null;
        retries.Succeeded();
        Finish(job);
        return true;
    }

    private void Finish(TableJob job)
    {
        if (job is SpillJob)
            retries.Succeeded();
        if (job is FlushJob flushed)
            flushedSinceSample += flushed.LengthBytes;
        if (job == install || job is FlushJob { ReplacesAll: true })
        {
            merges.Abandon();
            (sampleIsWanted, isDamaged) = (true, false);
        }
        Forget(job, hasFailed: false);
        job.Finish();
        merges.RemoveEnded();
    }

    private bool GiveUp(TableJob job)
    {
        editing = null;
        Forget(job, hasFailed: true);
        job.Abandon();
        return true;
    }

    /// <summary>An installation, a renewal of the manifest or a flush; null if there is none, or if it must wait for the disk or for space.</summary>
    private TableJob? NextUrgentJob()
    {
        if (IsDiskBusy)
            return null;
        if (install is null && Volatile.Read(ref installRequest) is { } requested)
            BeginInstall(requested);
        if (install is not null)
            return install;
        if (retries.MustWait)
            return null;
        return TakeManifestCheck() ? new ManifestRenewal() : flush ??= BeginFlush();
    }

    private bool StepMerge()
    {
        if (IsDiskBusy || retries.MustWait)
            return false;
        if (!retries.MergeIsPaused && !isDamaged)
            merges.Begin(manifest.Applied.Index.Value);
        var job = merges.Next();
        stepsOwedToMerges = job is null ? 0 : Math.Max(0, stepsOwedToMerges - 1);
        return Step(job) || StepSample();
    }

    private Work Prepare(TableJob job)
    {
        try
        {
            return job.Prepare();
        }
        catch (DamagedFileException damage) when (job.IsMerge && events.Damaged is { } report)
        {
            CoveragePoints.MergeFoundDamage.Hit();
            isDamaged = !merges.Avoid(damage);
            report(damage);
            return Work.Unfinished;
        }
        catch (DiskException failure) when (job != install && failure is not DamagedFileException)
        {
            // A failed table is deleted and written again with another number, because nothing depends on it yet.
            CoveragePoints.TableWriteRetried.Hit();
            job.Abandon();
            if (job.IsMerge)
                retries.MergeFailed(failure);
            else
                retries.Failed(failure);
            Forget(job, hasFailed: true);
            return Work.Unfinished;
        }
    }

    /// <summary>Flushes first, because a merge judges by the state that its tables contain.</summary>
    private void RequestMerge(int keptRuns, double deadShareMax = MergePolicy.DeadShareMax)
    {
        if (keptRuns == 0)
            Volatile.Write(ref skippedEntries, 0);
        merges.Request(current.Latest.Applied.Index.Value, keptRuns, deadShareMax);
        current.RequestFlush();
        Wake();
    }

    private void OutOfSpace(bool isOut)
    {
        if (current.DiskIsFull(isOut))
            events.RoomAgain();
        events.OutOfSpace(isOut);
    }

    private ulong TakeNumber() => nextNumber++;

    private TableJob? BeginFlush()
    {
        // Read first: no memtable begins to wait during a spill, so those that are older than the batch are found below.
        var spilled = current.Spilled;
        if (current.Latest.TableVersion.Waiting is [.., var oldest])
            return IsLogged(oldest.Applied) ? BeginFlush(oldest) : null;
        if (spilled?.Unwritten is { } unwritten)
            return new SpillJob(spilled, BeginBuild(unwritten, TableBuild.Keeping(null)), open, events);
        return spilled?.Uncommitted is { } applied && IsLogged(applied) ? new SpillCommit(spilled, applied, events) : null;
    }

    private bool IsLogged(LogPosition applied)
    {
        // Set first, so that no wakeup is missed.
        Interlocked.Exchange(ref awaitsLog, true);
        return applied.Index <= Logged;
    }

    private FlushJob BeginFlush(Memtable memtable)
    {
        if (current.Format < TableFormat.Version4 || memtable.LongestValueBytes <= options.InlineValueBytesMax)
        {
            var build = memtable.Count == 0 ? null : BeginBuild(memtable, TableBuild.Keeping(null));
            return new FlushJob(memtable, build, blobs: null, open, current, events);
        }
        var separation = new BlobSeparation(current.Latest.TableVersion.Blobs.NextGroup, options.InlineValueBytesMax, rule, current.Format);
        var blobs = BeginBuild(memtable, separation.CopyBlob, TableWriter.ForBlobs(options.BlockBytes));
        var entries = BeginBuild(memtable, separation.CopyEntry);
        return new FlushJob(memtable, entries, blobs, open, current, events);
    }

    private TableBuild BeginBuild(Memtable memtable, EntryCopy copy, TableWriter? writer = null)
    {
        var source = new TableCursor([new MemtableCursor(memtable, uint.MaxValue)]);
        writer ??= new TableWriter(options.BlockBytes, memtable.Count, current.Format);
        return new TableBuild(files, Wake, TakeNumber(), source, copy, writer, options.StepBytes);
    }

    /// <summary>Estimates the dead space, and requests a merge if that is worthwhile. False if there is nothing to check.</summary>
    private bool StepSample()
    {
        if (sample is null)
        {
            // After a compaction it does not wait for a merge that began before and may take minutes.
            var isWanted = sampleIsWanted
                ? !merges.IsRequested : merges.IsIdle && flushedSinceSample > manifest.Tables.Sum(table => table.LengthBytes) / 8;
            if (!isWanted || stepsOwedToMerges > 0 || Volatile.Read(ref installRequest) is not null)
                return false;
            (sampleIsWanted, flushedSinceSample) = (false, 0);
            sample = new DeadSpaceSample(pin(), rule, isMerging: !merges.IsIdle);
        }
        stepsOwedToMerges++;
        try
        {
            if (sample.Advance() == Work.Unfinished)
                return true;
            history = sample.History;
            var runs = sample.Runs;
            if (MergePolicy.ChooseForSpace(runs, options.MemtableBytes) is > 0 and var count)
            {
                CoveragePoints.DeadSpaceFound.Hit();
                RequestMerge(keptRuns: runs.Length - count);
            }
            else if (MergePolicy.IsWorthSweeping(sample.Blobs, options.MemtableBytes))
            {
                merges.RequestSweep(MergePolicy.DeadShareMax);
            }
        }
        catch (DiskException)
        {
            // The next reader of the damaged data will report it.
        }
        sample.Close();
        sample = null;
        return true;
    }

    /// <summary>Whether a check of the manifest was requested and found damage.</summary>
    private bool TakeManifestCheck()
    {
        if (!manifestIsToBeChecked)
            return false;
        (manifestIsToBeChecked, isDamaged) = (false, false);
        merges.ForgetDamage();
        try
        {
            ManifestFile.Read(files);
            return false;
        }
        catch (DiskException)
        {
            CoveragePoints.ManifestRenewed.Hit();
            return true;
        }
    }

    private void BeginInstall(Func<InstallJob> requested)
    {
        // Their results are about to be replaced.
        CoveragePoints.FlushAbandonedForInstall.HitIf(flush is not null || !merges.IsIdle);
        flush?.Abandon();
        merges.Abandon();
        sample?.Close();
        (flush, sample) = (null, null);
        install = requested();
    }

    private void Forget(TableJob job, bool hasFailed)
    {
        if (job == flush)
            flush = null;
        else if (job.IsMerge)
            merges.Forget(job, hasFailed);
        else if (job == install)
            (install, installRequest) = (null, null);
    }

    private bool DeleteRetired()
    {
        if (!retired.TryPeek(out var table))
            return false;
        try
        {
            if (files.AdvanceDeletion(table.Path) == Work.Unfinished)
                return true;
            retries.RoomWasMade();
        }
        catch (DiskException)
        {
            // It stays until the store is opened the next time, because the manifest does not have it.
            CoveragePoints.RetiredTableNotDeleted.Hit();
        }
        retired.TryDequeue(out _);
        return true;
    }
}
