using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Model.Options;

/// <summary>
/// Internal limits and sizes that have no option. The simulator tries extreme values. Settings that <see cref="LutraNodeOptions"/> also has
/// are taken from there.
/// </summary>
internal sealed record NodeTuning
{
    private const int SegmentsOfDiskMin = 32;

    /// <summary>An append is in flight until it is on the follower's disk, so a slow disk needs many.</summary>
    public RaftOptions Raft { get; init; } = new() { InflightAppendsMax = 16_384 };

    public LogOptions Log { get; init; } = new();

    public TableOptions Tables { get; init; } = new();

    public PeerOptions Peers { get; init; } = new();

    /// <summary>The maximum size of one chunk of a state transfer.</summary>
    public int TransferChunkBytes { get; init; } = 128 * 1024;

    /// <summary>How long the tables and the log are kept for an interrupted transfer, so that it can resume.</summary>
    public int CatchUpIdleMillisMax { get; init; } = 120_000;

    /// <summary>The clock of a hosted node; null for that of the system.</summary>
    internal TimeProvider? Time { get; init; }

    /// <summary>Writes the access log, or throws <see cref="IOException"/>; null for the file that the options name.</summary>
    internal Action<ReadOnlySpan<byte>>? AccessLogWriter { get; init; }

    /// <summary>The directory of a hosted node; null for the one that the options name.</summary>
    internal IFiles? Files { get; init; }

    /// <summary>The log may grow to this size, or to twice the size of the tables, for a follower that is catching up or for the backup.</summary>
    public long RetainedLogBytes { get; init; } = 1L << 30;

    /// <summary>The size of an object of the backup before compression, unless a single entry is larger.</summary>
    public int BackupObjectBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Below this <see cref="Node.Backup.Format.LogObject.Cost"/>, the log in a backup is no reason for a new base copy.</summary>
    public long BackupLogCostMin { get; init; } = 256L << 20;

    /// <summary>The log objects of a backup are merged into one for each period of this length.</summary>
    public int BackupMergeMillis { get; init; } = 300_000;

    /// <summary>How long a node that stops waits for the upload of its last writes.</summary>
    public TimeSpan BackupFinishTimeout { get; init; } = TimeSpan.FromSeconds(1.4);

    /// <summary>The approximate number of keys per counted bucket, from 1.</summary>
    public int CountBucketKeys { get; init; } = 512;

    /// <summary>How many recently written keys the applier caches, from 1.</summary>
    public int RecentKeys { get; init; } = 32_768;

    /// <summary>The most memory for the answer of a read; a range that needs more is read in pieces.</summary>
    public long ResponseBytesMax { get; init; } = KeyspaceLimits.ResponseBytesMax;

    /// <summary>How fast the tables are read to find damage.</summary>
    public int ScrubBytesPerSecond { get; init; } = 8 * 1024 * 1024;

    /// <summary>The shortest pause between two such rounds over all tables.</summary>
    public int ScrubPauseMillisMin { get; init; } = 60_000;

    /// <summary>The node stops if a write to the log does not complete for this long.</summary>
    public int StuckDiskStopsAfterMillis { get; init; } = 20_000;

    /// <summary>The size of the history from which a node without a retention warns.</summary>
    public long HistoryWarningBytes { get; init; } = 64L << 20;

    /// <summary>The size limit never discards history that is younger, so that watchers have time to reconnect.</summary>
    public TimeSpan HistoryMinimum { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How often the size of the history is estimated and compared with its limit.</summary>
    public TimeSpan HistoryCheckInterval { get; init; } = TimeSpan.FromSeconds(30);

    public WatchTuning Watches { get; init; } = new();

    public LeaseTuning Leases { get; init; } = new();

    /// <summary>The log takes several segments, so those of the default size shrink with a disk of less than 2 GiB.</summary>
    internal LogOptions LogOf(LutraNodeOptions options, DiskRoom disk)
    {
        if (options.SegmentSizeBytes != OptionTable.SegmentSize.Default)
            return Log with { SegmentSizeBytes = options.SegmentSizeBytes };
        var shareBytes = Math.Clamp(disk.TotalBytes / SegmentsOfDiskMin, LogOptions.FirstSegmentBytes, options.SegmentSizeBytes);
        return Log with { SegmentSizeBytes = 1 << (int)long.Log2(shareBytes) };
    }

    internal TableOptions TablesOf(LutraNodeOptions options) =>
        Tables with { MemtableBytes = options.MemtableBytes, TableBytes = Math.Min(Tables.TableBytes, options.MemtableBytes) };

    /// <summary>The member that receives a request applies its own limits, so a leader takes what any member may accept.</summary>
    internal RaftOptions RaftOf(LutraNodeOptions options) => Raft with
    {
        ElectionTicks = options.ElectionTicks,
        EntryBytesMax = KeyspaceLimits.LargeCommandBytesMax,
        AppliesBeforeDurable = true,
    };
}
