using System.Collections.Concurrent;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;
using Lutra.Storage.Tables.Spill;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// The stage that flushes, merges, installs and deletes. The manifest changes by one edit at a time, and readers see a change once it is
/// durable.
/// </summary>
/// <remarks>
/// Each change is a <see cref="TableJob"/>. An installation goes first, because it replaces the results of all others. A renewal of the
/// manifest and a flush follow, and then deletions, samples and merges. Only <see cref="Step"/> and <see cref="Stop"/> touch jobs and
/// files. The other public members are thread-safe: they leave a request and wake the stage.
/// </remarks>
internal sealed class TableMaintenance : IStage
{
    private readonly IFiles files;
    private readonly IScheduler scheduler;
    private readonly TableOptions options;
    private readonly TableEvents events;
    private readonly CurrentTableVersion current;
    private readonly Func<ManifestTable, Table> open;

    // Tables that have no reader and are not in the manifest, passed on by the thread that released them last.
    private readonly ConcurrentQueue<Table> retired;
    private readonly WriteRetries retries;
    private readonly MergeScheduler merges;
    private readonly FlushScheduler flushes;
    private readonly SampleScheduler samples;

    // Requests of other threads. That for an installation stays until its job has ended.
    private volatile Func<InstallJob>? installRequest;
    private volatile bool manifestIsToBeChecked;
    private long skippedEntries;

    // The stage owns the rest. Invariant: there is an edit while Editing, and none while Preparing.
    private volatile Phase phase;
    private (TableJob Job, ManifestEdit Edit)? editing;

    // The durable manifest, and a number above those of all tables, including unfinished ones.
    private Manifest manifest;
    private ulong nextNumber;

    // The urgent jobs that have begun. Invariant: no flush, merge or sample runs during an installation.
    private TableJob? flush;
    private TableJob? install;

    // Steps of deletions, samples and merges since the last one of an urgent job.
    private long stepsSinceFlush;

    // Merges cannot avoid a damaged table, so none runs until the state was replaced or the scrubber has ended a round.
    private bool isDamaged;

    public TableMaintenance(
        IFiles files, IScheduler scheduler, TableOptions options, IMergeRule rule, TableEvents events,
        Manifest manifest, ulong nextNumber, CurrentTableVersion current, Func<TableView> pin, Func<ManifestTable, Table> open,
        ConcurrentQueue<Table> retired)
    {
        this.files = files;
        this.scheduler = scheduler;
        this.options = options;
        this.events = events;
        this.manifest = manifest;
        this.nextNumber = nextNumber;
        this.current = current;
        this.open = open;
        this.retired = retired;
        retries = new WriteRetries(events with { OutOfSpace = OutOfSpace });
        merges = new MergeScheduler(files, Wake, options, rule, current, TakeNumber, open, pin);
        flushes = new FlushScheduler(files, Wake, options, rule, current, TakeNumber, open, events);
        samples = new SampleScheduler(merges, rule, pin, ReclaimIfWorthwhile);
    }

    private enum Phase
    {
        /// <summary>Jobs take turns to write their files. The first that is ready begins an edit.</summary>
        Preparing,

        /// <summary>One job's change of the manifest is being written. All other jobs wait until it is durable or given up.</summary>
        Editing,

        /// <summary>The store was closed, or the disk failed where no retry is safe. This is final.</summary>
        Stopped,
    }

    public string Name => "tables";

    public StageKind Kind => StageKind.Background;

    /// <inheritdoc cref="TableStore.WriteFailure"/>
    public DiskException? Trouble => retries.Trouble;

    /// <inheritdoc cref="TableStore.IsReclaiming"/>
    public bool IsReclaiming => merges.IsRequested || !retired.IsEmpty;

    /// <inheritdoc cref="TableStore.Logged"/>
    public LogIndex Logged { get => flushes.Logged; set => flushes.Logged = value; }

    private bool IsInstallRequested => installRequest is not null;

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
        samples.Request();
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
    public HistoryEstimate History => samples.History;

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

        installRequest = Create;
        Wake();
    }

    public bool Step()
    {
        if (phase == Phase.Stopped)
            return false;
        Rule.Holds((phase == Phase.Editing) == editing.HasValue, "There is an edit while Editing, and none while Preparing.");
        retries.TakeRequest();
        try
        {
            // An edit may be waiting for the space that a deletion frees.
            return phase == Phase.Editing ? StepEdit() || StepDeletion() : StepInTurn();
        }
        catch (DiskException failure)
        {
            CoveragePoints.TablesFailed.Hit();
            phase = Phase.Stopped;
            events.Failed(failure);
            return false;
        }
    }

    /// <summary>Called when no step runs any more. Closes unfinished files, which are not in the manifest, and leaves them.</summary>
    public void Stop()
    {
        phase = Phase.Stopped;
        samples.End();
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
        if (mayWait && (StepDeletion() || StepSample() || StepMerge()))
        {
            stepsSinceFlush++;
            return true;
        }
        if (urgent is null)
            return false;
        stepsSinceFlush = 0;
        GiveTurn(urgent);
        return true;
    }

    private void GiveTurn(TableJob job)
    {
        Rule.Holds(install is null || job == install, "No flush or merge runs during an installation.");
        if (Prepare(job) == Work.Unfinished)
            return;
        var next = job.Apply(manifest);
        if (next == manifest)
            Finish(job);
        else
            BeginEdit(job, next);
    }

    private void BeginEdit(TableJob job, Manifest next)
    {
        if (Rule.IsChecked)
            CheckEdit(job, next);

        // The names of the tables must be durable before the manifest has them (pitfalls D07, S02).
        files.SyncDirectory(ManifestFile.Folder);
        editing = (job, new ManifestEdit(files, Wake, next with { NextNumber = nextNumber }));
        MoveUnlessStopped(from: Phase.Preparing, to: Phase.Editing);
    }

    private void CheckEdit(TableJob job, Manifest next)
    {
        Rule.Holds(editing is null, "The manifest changes by one edit at a time.");
        Rule.Holds(next.Tables.All(table => table.Number < nextNumber), "The next number is above those of all tables.");
        Rule.Holds(next.Tables.DistinctBy(table => table.Number).Count() == next.Tables.Count, "The manifest names a table once.");
        if (job == install || next.Applied == manifest.Applied)
            return;
        Rule.Holds(next.Applied.Index > manifest.Applied.Index, "The position of the tables never moves back.");
        Rule.Holds(next.Applied.Index <= Logged, "No entry reaches the manifest before the log has it on disk.");
    }

    private void EndEdit()
    {
        editing = null;
        MoveUnlessStopped(from: Phase.Editing, to: Phase.Preparing);
    }

    private void MoveUnlessStopped(Phase from, Phase to) => Interlocked.CompareExchange(ref phase, to, from);

    private bool StepEdit()
    {
        var (job, edit) = editing!.Value;
        if (edit.IsBusy)
            return false;
        if (retries.MustWait)
        {
            // An edit that waits for space must not block an installation, which replaces it anyway.
            var isReplaced = job != install && IsInstallRequested;
            CoveragePoints.ManifestEditAbandonedForInstall.HitIf(isReplaced);
            if (isReplaced)
                GiveUp(job);
            return isReplaced;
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
            GiveUp(job);
            return true;
        }
        manifest = edit.Manifest;
        EndEdit();
        retries.Succeeded();
        Finish(job);
        return true;
    }

    private void Finish(TableJob job)
    {
        if (job is SpillJob)
            retries.Succeeded();
        if (job is FlushJob flushed)
            samples.Flushed(flushed.LengthBytes);
        if (job == install || job is FlushJob { ReplacesAll: true })
        {
            merges.Abandon();
            samples.Request();
            isDamaged = false;
        }
        Forget(job, hasFailed: false);
        job.Finish();
        merges.RemoveEnded();
    }

    private void GiveUp(TableJob job)
    {
        EndEdit();
        Forget(job, hasFailed: true);
        job.Abandon();
    }

    /// <summary>An installation, a renewal of the manifest or a flush; null if there is none, or if it must wait for the disk or for space.</summary>
    private TableJob? NextUrgentJob()
    {
        if (IsDiskBusy)
            return null;
        if (install is null && installRequest is { } requested)
            BeginInstall(requested);
        if (install is not null)
            return install;
        if (retries.MustWait)
            return null;
        if (TakeManifestCheck())
            return new ManifestRenewal();
        flush ??= flushes.Next();
        return flush;
    }

    private bool StepMerge()
    {
        if (IsDiskBusy || retries.MustWait)
            return false;
        if (!retries.MergeIsPaused && !isDamaged)
            merges.Begin(manifest.Applied.Index.Value);
        var job = merges.Next();
        samples.MergesHadTurn(hadWork: job is not null);
        if (job is null)
            return StepSample();
        GiveTurn(job);
        return true;
    }

    /// <summary>A job that fails is dropped, and so never finishes. Its scheduler begins a new one later.</summary>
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

    private bool StepSample()
    {
        if (samples.IsDue(manifest) && !IsInstallRequested)
            samples.Begin();
        var hasSampled = samples.Step();
        Rule.Holds(install is null || !hasSampled, "No sample runs during an installation.");
        return hasSampled;
    }

    private void ReclaimIfWorthwhile(DeadSpaceSample sample)
    {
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

    /// <summary>Whether a check of the manifest was requested and found damage.</summary>
    private bool TakeManifestCheck()
    {
        if (!manifestIsToBeChecked)
            return false;
        manifestIsToBeChecked = false;
        isDamaged = false;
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
        samples.End();
        flush = null;
        install = requested();
    }

    private void Forget(TableJob job, bool hasFailed)
    {
        if (job == flush)
            flush = null;
        else if (job.IsMerge)
            merges.Forget(job, hasFailed);
        else if (job == install)
        {
            install = null;
            installRequest = null;
        }
    }

    private bool StepDeletion()
    {
        if (!retired.TryPeek(out var table))
            return false;
        table.LeaveCache();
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
