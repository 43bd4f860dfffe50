using Lutra.Node.Model.Options;
using Lutra.Raft;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Draws the options of a cluster's nodes: often extreme, always valid, such as appends of one entry, tiny memtables, or caches that hold
/// nothing. Each option has its default half of the time, so that extremes do not hide each other.
/// </summary>
internal static class RandomNodeOptions
{
    public static LutraNodeOptions Draw(LutraNodeOptions options, Random random, ulong seed)
    {
        var heartbeat = (int)random.LogUniform(50, 150);
        var drawn = options with
        {
            HeartbeatIntervalMillis = heartbeat,
            ElectionTimeoutMillis = heartbeat * random.Next(8, 16),
            RequestTimeoutMillis = (int)random.LogUniform(1000, 10_000),
            SegmentSizeBytes = (int)random.LogUniform(16, 256) * 1024,
            MemtableBytes = (int)random.LogUniform(4, 128) * 1024,
            Tuning = new NodeTuning
            {
                Raft = new RaftOptions
                {
                    AppendBytesMax = Or(random, 128 * 1024, 1, 65_536),
                    InflightAppendsMax = Or(random, 256, 1, 16),
                    InflightBytesMax = Or(random, 8 * 1024 * 1024, 1, 65_536),
                    PendingReadsMax = Or(random, 65_536, 1, 16),
                    WindowBytes = random.Next(2) == 0 ? 8 * 1024 * 1024 : (int)random.LogUniform(1, 65_536) - 1,
                },
                Log = new LogOptions(SpareSegments: random.Next(1, 3), WriteBytesMax: Or(random, 4 * 1024 * 1024, 4096, 65_536)),
                Tables = new TableOptions(
                    BlockBytes: Or(random, 8 * 1024, 64, 4096), TablesMax: Or(random, 6, 2, 12),
                    BlockCacheBytes: Or(random, 8 * 1024 * 1024, 1, 65_536), TableBytes: Or(random, 16 * 1024 * 1024, 1, 65_536),
                    StepBytes: Or(random, 1024 * 1024, 512, 65_536)),
                Peers = new PeerOptions
                {
                    // At least the start of a transfer and the offer that follows it, which would otherwise be dropped every time.
                    QueueBytesMax = Math.Max(8 * 1024, Or(random, 16 * 1024 * 1024, 1024, 1024 * 1024)),
                    UnreadBytesMax = Or(random, 1024 * 1024, 1, 65_536),
                },
                TransferChunkBytes = Or(random, 128 * 1024, 64, 16_384),
                CountBucketKeys = 2,
                // Few enough that keys are dropped and read again.
                RecentKeys = 16,
            },
            // At least the number of clients of all workloads together.
            RequestsMax = Or(random, options.RequestsMax, 300, 2000),
            RequestBytesMax = Or(random, (int)options.RequestBytesMax, 256 * 1024, 4 * 1024 * 1024),
        };
        // At least the largest request.
        var uncommittedBytesMax = Or(random, 64 * 1024 * 1024, 128 * 1024, 1024 * 1024);
        drawn = drawn with
        {
            Tuning = drawn.Tuning with
            {
                Raft = drawn.Tuning.Raft with { UncommittedBytesMax = uncommittedBytesMax },
                ScrubPauseMillisMin = 2000,
                // Released within the time allowed for recovery.
                CatchUpIdleMillisMax = 15_000,
                StuckDiskStopsAfterMillis = Or(random, 20_000, 6000, 20_000),
                Watches = new WatchTuning
                {
                    QueueBytesMax = Or(random, 1024 * 1024, 1, 65_536),
                    StepChanges = Or(random, 4096, 2, 16),
                    StepBytes = Or(random, 128 * 1024, 200, 4096),
                    RevisionBytesMax = Or(random, 4 * 1024 * 1024, 200, 4096),
                },
                Leases = new LeaseTuning
                {
                    CheckpointedAboveMillis = Or(random, 300_000, 500, 8000),
                    CheckpointEveryMillis = Or(random, 60_000, 100, 4000),
                    // All locks must expire within the time allowed for recovery.
                    LoadedPerTick = Or(random, 20_000, 20, 200),
                    RevokingMax = Or(random, 128, 10, 100),
                },
                // Enough for two connections between each pair of machines.
                Peers = drawn.Tuning.Peers with { ConnectionsMax = Or(random, 512, 24, 64) },
            },
            ApplyBacklogBytesMax = Or(random, 64 * 1024 * 1024, 1, 65_536),
        };
        // So slow that data is compared in several pieces, and so fast that damage is still found in time.
        var tuning = drawn.Tuning with { ScrubBytesPerSecond = Or(random, 8 * 1024 * 1024, 2 * 1024 * 1024, 8 * 1024 * 1024) };
        // So small that transactions and deletions of a few keys take several slices and are spilled.
        tuning = tuning with { Tables = tuning.Tables with { SpillBytes = Or(random, 8 * 1024 * 1024, 200, 2048) } };
        // So small that most values are blobs, and that a few flushes leave too many blob tables.
        var (inlineBytesMax, smallTablesMax) = (Or(random, 8 * 1024, 4, 64), Or(random, 200, 1, 4));
        tuning = tuning with { Tables = tuning.Tables with { InlineValueBytesMax = inlineBytesMax, SmallBlobTablesMax = smallTablesMax } };
        // So small that a few watches are left behind by the live scan.
        tuning = tuning with { Watches = tuning.Watches with { StepMatches = 16 * tuning.Watches.StepChanges } };
        // Simulated reads take no time, so every eighth seed counts each read as slow.
        if (seed % 8 == 2)
            tuning = tuning with { Tables = tuning.Tables with { SlowRead = TimeSpan.Zero } };
        return drawn with { Tuning = tuning };
    }

    private static int Or(Random random, int usual, double least, double most)
    {
        var drawn = (int)random.LogUniform(least, most);
        return random.Next(2) == 0 ? usual : drawn;
    }
}
