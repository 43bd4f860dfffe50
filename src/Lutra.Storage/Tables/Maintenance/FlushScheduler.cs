using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Reading;
using Lutra.Storage.Tables.Spill;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Chooses what is written from memory next. An entry may be applied before this node's log has it on disk, but it must not reach the
/// manifest until then. Only for the stage of <see cref="TableMaintenance"/>, except that <see cref="Logged"/> is thread-safe.
/// </summary>
internal sealed class FlushScheduler(
    IFiles files, Action wake, TableOptions options, IMergeRule rule, CurrentTableVersion current, Func<ulong> takeNumber,
    Func<ManifestTable, Table> open, TableEvents events)
{
    // Tables without a log never set it, and so never wait.
    private ulong logged = ulong.MaxValue;

    // Whether the next change of Logged must wake the stage.
    private bool awaitsLog;

    /// <inheritdoc cref="TableStore.Logged"/>
    public LogIndex Logged
    {
        get => new(Math.Max(Volatile.Read(ref logged), current.Latest.TableVersion.Durable.Index.Value));
        set
        {
            Volatile.Write(ref logged, value.Value);
            if (Interlocked.Exchange(ref awaitsLog, false))
                wake();
        }
    }

    /// <summary>The job for the oldest data in memory; null if none is due, or if it must wait for the log.</summary>
    public TableJob? Next()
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
        if (memtable.LongestValueBytes <= options.InlineValueBytesMax)
        {
            var build = memtable.Count == 0 ? null : BeginBuild(memtable, TableBuild.Keeping(null));
            return new FlushJob(memtable, build, blobs: null, open, current, events);
        }
        var separation = new BlobSeparation(current.Latest.TableVersion.Blobs.NextGroup, options.InlineValueBytesMax, rule);
        var blobs = BeginBuild(memtable, separation.CopyBlob, TableWriter.ForBlobs(options.BlockBytes));
        var entries = BeginBuild(memtable, separation.CopyEntry);
        return new FlushJob(memtable, entries, blobs, open, current, events);
    }

    private TableBuild BeginBuild(Memtable memtable, EntryCopy copy, TableWriter? writer = null)
    {
        var source = new TableCursor([new MemtableCursor(memtable, uint.MaxValue)]);
        writer ??= new TableWriter(options.BlockBytes, memtable.Count);
        return new TableBuild(files, wake, takeNumber(), source, copy, writer, options.StepBytes);
    }
}
