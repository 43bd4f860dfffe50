using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Chooses what to merge. The main merge may rewrite the whole store, which takes long. Meanwhile a second one merges the tables that were
/// flushed since, so that readers do not have to check ever more of them. Blob tables are merged on their own.
/// </summary>
internal sealed class MergeScheduler(
    IFiles files, Action wake, TableOptions options, IMergeRule rule, CurrentTableVersion current, Func<ulong> nextNumber,
    Func<ManifestTable, Table> open, Func<TableView> pin)
{
    private readonly BlobMerges blobs = new(files, wake, options, current, nextNumber, open, pin);
    private readonly HashSet<ulong> damaged = [];
    private Merge? main;
    // It may outlast the main one; the next main one then waits for its end.
    private Merge? recent;
    private int turn;
    private readonly Lock requesting = new();
    private volatile MergeRequest? requested;
    // The request that the main merge serves.
    private MergeRequest? served;

    /// <summary>Nothing is merged or has to be.</summary>
    public bool IsIdle => main is null && recent is null && blobs.Job is null && !IsRequested;

    /// <summary>A merge that frees space is running or due.</summary>
    public bool IsRequested => requested is not null || blobs.IsSweeping;

    /// <summary>A disk request of a merge is in progress.</summary>
    public bool IsBusy => main is { Job.IsBusy: true } || recent is { Job.IsBusy: true } || blobs.Job is { IsBusy: true };

    /// <summary>
    /// How many steps of other work come before the next one of a flush. More than one only if there are too many recent runs or small
    /// blob tables: writes then slow down, but never stop.
    /// </summary>
    public int StepsBeforeFlush
    {
        get
        {
            var tooMany = Math.Max(0, RunsBefore(recent ?? main).Length - RecentRunsMax);
            CoveragePoints.TooManyTables.HitIf(tooMany > 0);
            return 1 + tooMany + blobs.TurnsBehind;
        }
    }

    private int RecentRunsMax => 2 * options.TablesMax;

    /// <summary>Merges all runs but the oldest <paramref name="keptRuns"/> once the tables contain the log up to this index. Thread-safe.</summary>
    /// <param name="deadShareMax">Applies to the sweep of the blob tables that follows.</param>
    public void Request(ulong upTo, int keptRuns, double deadShareMax)
    {
        lock (requesting)
        {
            requested = new MergeRequest(
                upTo, Math.Min(keptRuns, requested?.KeptRuns ?? keptRuns), Math.Min(deadShareMax, requested?.DeadShareMax ?? deadShareMax));
        }
    }

    /// <inheritdoc cref="BlobMerges.RequestSweep"/>
    public void RequestSweep(double deadShareMax) => blobs.RequestSweep(deadShareMax);

    /// <summary>Begins merges that are due, and the next table of those that run.</summary>
    /// <param name="applied">The log index that the tables contain.</param>
    public void Begin(ulong applied)
    {
        var due = requested is { } request && applied >= request.UpTo ? request : null;
        if (due is not null && (main is null || served is null))
            EndBetweenTables();
        else if (main is not null)
            recent ??= BeginRecent(main);
        if (main is null && recent is null)
            main = BeginMain(due);
        BeginTable(main);
        BeginTable(recent);
        blobs.Begin(damaged);
    }

    /// <summary>The table to continue with; null if there is none. The merges take turns.</summary>
    public TableJob? Next()
    {
        ReadOnlySpan<TableJob?> jobs = [main?.Job, recent?.Job, blobs.Job];
        for (var tried = 0; tried < jobs.Length; tried++)
        {
            turn = (turn + 1) % jobs.Length;
            if (jobs[turn] is { } job)
                return job;
        }
        return null;
    }

    /// <summary>The table was completed or abandoned.</summary>
    public void Forget(TableJob job, bool hasFailed)
    {
        if (job == blobs.Job)
            blobs.Forget(hasFailed);
        else
            (main?.Job == job ? main : recent!).Job = null;
    }

    /// <summary>Forgets merges that have no sources left.</summary>
    public void RemoveEnded()
    {
        blobs.RemoveEnded();
        if (recent is { Sources.Count: 0 })
            recent = null;
        if (main is not { Sources.Count: 0 })
            return;
        main = null;
        EndRequest();
    }

    /// <summary>Gives up the running merges. Later ones leave out the damaged table and older runs. False if they already did.</summary>
    public bool Avoid(DamagedFileException damage)
    {
        var sweep = blobs.DeadShareMax;
        Abandon();
        if (!ManifestTable.TryParseName(Path.GetFileName(damage.Path), out var number) || !damaged.Add(number))
            return false;
        if (sweep is { } share)
            blobs.RequestSweep(share);
        return true;
    }

    /// <summary>Lets merges try the damaged tables again: the fault may have passed, or a damaged blob may be dead by now.</summary>
    public void ForgetDamage() => damaged.Clear();

    /// <summary>Gives up all merges. What they have completed stays.</summary>
    public void Abandon()
    {
        main?.Job?.Abandon();
        recent?.Job?.Abandon();
        blobs.Abandon();
        (main, recent) = (null, null);
    }

    public void Close()
    {
        main?.Job?.Close();
        recent?.Job?.Close();
        blobs.Job?.Close();
    }

    /// <summary>
    /// Ends merges that began before the compaction for which a merge was requested. They would still write what it made unreadable.
    /// </summary>
    private void EndBetweenTables()
    {
        CoveragePoints.MergeEndedForAll.HitIf(main is { Job: null } || recent is { Job: null });
        main = main is { Job: null } ? null : main;
        recent = recent is { Job: null } ? null : recent;
    }

    private void EndRequest()
    {
        if (served is not null)
            blobs.RequestSweep(served.DeadShareMax);
        // A request made meanwhile still has to be done, even an equal one: a reader may have released history.
        lock (requesting)
            requested = ReferenceEquals(requested, served) ? null : requested;
    }

    private Merge? BeginMain(MergeRequest? due)
    {
        var runs = current.Latest.TableVersion.Runs;
        var lengths = LengthsOf([.. runs.TakeWhile(run => !run.Tables.Any(table => damaged.Contains(table.Record.Number)))]);
        served = due;
        if (due is null)
            return Begin(runs, MergePolicy.Choose(lengths, MergePolicy.RunsMax(lengths.Sum(), options)), hasOlder: false);
        if (lengths.Length == 0)
            EndRequest();
        // A merge since the request may have joined the runs that were to be kept.
        var keptRuns = due.KeptRuns < runs.Length ? due.KeptRuns : 0;
        CoveragePoints.AllTablesMerged.HitIf(keptRuns == 0);
        return Begin(runs, Math.Min(lengths.Length, runs.Length - keptRuns), hasOlder: false);
    }

    private Merge? BeginRecent(Merge running)
    {
        var runs = RunsBefore(running);
        var count = MergePolicy.Choose(LengthsOf(runs), RecentRunsMax);
        CoveragePoints.RecentTablesMerged.HitIf(count > 0);
        return Begin(runs, count, hasOlder: true);
    }

    private Merge? Begin(TableRun[] runs, int count, bool hasOlder)
    {
        if (count == 0)
            return null;
        var tableBytes = MergePolicy.TableBytes(runs.Sum(run => run.LengthBytes), options.TableBytes);
        return new Merge([.. runs.Take(count).SelectMany(run => run.Tables)], includesOldest: count == runs.Length && !hasOlder, tableBytes);
    }

    private void BeginTable(Merge? merge)
    {
        if (merge is not null)
            merge.Job ??= new MergeJob(merge, () => BeginBuild(merge), open, current);
    }

    private TableBuild BeginBuild(Merge merge)
    {
        var writer = new TableWriter(options.BlockBytes, merge.KeyCount);
        var pass = rule.Begin(merge.IncludesOldest);
        if (!merge.NextKey.IsEmpty)
            ShowFirstEntry(pass);
        return new TableBuild(
            files, wake, nextNumber(), TableRun.OpenScan(merge.Sources), TableBuild.Keeping(pass), writer, options.StepBytes, merge.NextKey,
            merge.TableBytesMax);
    }

    private void ShowFirstEntry(IMergePass pass)
    {
        var cursor = TableRun.OpenScan([.. current.Latest.TableVersion.Runs.SelectMany(run => run.Tables)]);
        if (cursor.Seek([], ulong.MaxValue))
            pass.Keep(cursor.Key, cursor.Version, BlobReference.VisiblePart(cursor.Value.Span, cursor.IsReference));
    }

    /// <summary>The runs that are newer than those of a merge; all of them if there is none.</summary>
    private TableRun[] RunsBefore(Merge? merge)
    {
        var latest = current.Latest.TableVersion;
        return merge is null
            ? latest.Runs : TableRun.Split([.. latest.Tables.TakeWhile(table => table.Record.Number != merge.NewestNumber)]);
    }

    private static long[] LengthsOf(TableRun[] runs) => [.. runs.Select(run => run.LengthBytes)];

    private sealed record MergeRequest(ulong UpTo, int KeptRuns, double DeadShareMax);
}
