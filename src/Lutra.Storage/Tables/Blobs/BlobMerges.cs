using Lutra.Storage.Files;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Blobs;

/// <summary>
/// Chooses which blob tables to rewrite: those with many unreferenced blobs, which a sweep finds from the oldest table to the newest, and
/// small ones if there are too many. Only adjacent tables are merged, and always into one.
/// </summary>
internal sealed class BlobMerges(
    IFiles files, Action wake, TableOptions options, CurrentTableVersion current, Func<ulong> nextNumber, Func<ManifestTable, Table> open,
    Func<TableView> pin)
{
    // Each so many small tables above the limit give merges one more turn before a flush.
    private const int SmallTablesPerTurn = 16;

    // Looking for a reference costs about as much as copying so many bytes.
    private const int LookupBytes = 4096;

    private volatile Sweep? sweep;
    // Begins after the current one, which may have passed tables that have more to drop now.
    private double? nextDeadShareMax;
    // A rewrite has failed, probably for lack of space. Until a whole sweep has succeeded, tables are rewritten one at a time.
    private volatile bool isRetrying;
    private BlobSurvey? survey;
    private Merge? merge;
    private (BlobTables? Of, int Count) smallTables;

    /// <summary>False for a sweep that is retried: nothing may wait for its end. Thread-safe.</summary>
    public bool IsSweeping => sweep is not null && !isRetrying;

    /// <summary>That of the running sweep; null if there is none.</summary>
    public double? DeadShareMax => sweep?.DeadShareMax;

    public TableJob? Job => (TableJob?)survey ?? merge?.Job;

    /// <summary>How many more turns merges need before a flush, so that the number of files stays bounded.</summary>
    public int TurnsBehind => Math.Max(0, SmallTables - options.SmallBlobTablesMax) / SmallTablesPerTurn;

    private BlobTables Blobs => current.Latest.TableVersion.Blobs;

    private long TableBytes => MergePolicy.TableBytes(Blobs.LengthBytes, options.TableBytes);

    /// <summary>The number of tables that would fit into one with the next.</summary>
    private int SmallTables
    {
        get
        {
            if (Blobs is var blobs && smallTables.Of != blobs)
                smallTables = (blobs, MergePolicy.CountSmallBlobTables(LengthsOf(blobs), TableBytes));
            return smallTables.Count;
        }
    }

    /// <summary>Rewrites the tables that have more unreferenced bytes than this share of the others.</summary>
    public void RequestSweep(double deadShareMax)
    {
        if (sweep is null)
            BeginSweep(deadShareMax);
        else
            nextDeadShareMax = Math.Min(deadShareMax, nextDeadShareMax ?? deadShareMax);
    }

    /// <summary>Begins the next job, unless there is one.</summary>
    /// <param name="damaged">The numbers of the tables to leave out.</param>
    public void Begin(HashSet<ulong> damaged)
    {
        if (survey is not null)
            return;
        if (merge is null && !isRetrying && SmallTables > options.SmallBlobTablesMax)
        {
            CoveragePoints.SmallBlobTablesMerged.Hit();
            long[] lengths = [.. Blobs.Tables.Select(each => damaged.Contains(each.Record.Number) ? TableBytes : each.Record.LengthBytes)];
            merge = Blobs.Tables[MergePolicy.ChooseSmallBlobTables(lengths, TableBytes)] is { Length: > 1 } small ? MergeOf(small) : null;
        }
        if (merge is not null)
            merge.Job ??= new MergeJob(merge, BeginBuild, open, current);
        while (merge is null && survey is null && sweep is { } running)
            ContinueSweep(running, damaged);
    }

    /// <summary>After a failed job the sweep goes on with other tables, whose space may make room, and then begins again.</summary>
    public void Forget(bool hasFailed)
    {
        survey = null;
        merge?.Job = null;
        if (!hasFailed)
            return;
        merge = null;
        if (sweep is not { } running)
            return;
        isRetrying = true;
        RequestSweep(running.DeadShareMax);
    }

    public void RemoveEnded()
    {
        if (merge is { Sources.Count: 0 })
            merge = null;
    }

    public void Abandon()
    {
        Job?.Abandon();
        (sweep, nextDeadShareMax, survey, merge, isRetrying) = (null, null, null, null, false);
    }

    private void BeginSweep(double? deadShareMax)
    {
        nextDeadShareMax = null;
        sweep = deadShareMax is { } share && Blobs.Tables is [.., var last] ? new Sweep(share, default, last.Record.LargestKey) : null;
        isRetrying &= sweep is not null;
    }

    private void ContinueSweep(Sweep running, HashSet<ulong> damaged)
    {
        bool IsDamaged(Table table) => damaged.Contains(table.Record.Number);
        Table[] rest = [.. Blobs.Tables.Skip(Blobs.FirstFrom(running.From.Span)).SkipWhile(IsDamaged).TakeWhile(each => !IsDamaged(each))];
        if (rest.Length == 0 || rest[0].Record.SmallestKey.Span.SequenceCompareTo(running.Last.Span) > 0)
        {
            BeginSweep(nextDeadShareMax);
            return;
        }
        survey = new BlobSurvey(rest, running.DeadShareMax, isRetrying ? 0 : TableBytes, pin, (passed, chosen) =>
        {
            CoveragePoints.DeadBlobsFound.HitIf(chosen.Length > 0);
            sweep = running with { From = (byte[])[.. passed.Record.LargestKey.Span, 0] };
            merge = chosen.Length == 0 ? null : MergeOf(chosen);
        });
    }

    private TableBuild BeginBuild() => new(
        files, wake, nextNumber(), TableRun.OpenScan(merge!.Sources), CopyReferenced, TableWriter.ForBlobs(options.BlockBytes),
        options.StepBytes);

    /// <summary>An <see cref="EntryCopy"/>. The references are those of the durable manifest, so a crash brings none back.</summary>
    private int CopyReferenced(TableCursor source, TableWriter writer)
    {
        using var view = pin();
        if (view.FindReference(source.Key, source.Version) is null)
            return LookupBytes;
        writer.Append(source.Key, source.Version, source.Value.Span);
        return source.Value.Length;
    }

    private static Merge MergeOf(Table[] tables) => new(tables, includesOldest: false, tableBytesMax: long.MaxValue);

    private static long[] LengthsOf(BlobTables blobs) => [.. blobs.Tables.Select(table => table.Record.LengthBytes)];

    /// <param name="From">The least blob key that was not surveyed yet.</param>
    /// <param name="Last">The greatest blob key when it began.</param>
    private sealed record Sweep(double DeadShareMax, ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> Last);
}
