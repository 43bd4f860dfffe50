namespace Lutra.Node.Model.Options;

/// <summary>Divides the memory that a node may take among its parts.</summary>
internal readonly record struct MemoryBudget(long LimitBytes)
{
    public const long LimitBytesMin = 256L * 1024 * 1024;

    private const long DefaultLimitBytesMax = 4L * 1024 * 1024 * 1024;
    private const int InMemorySegmentBytes = 4 * 1024 * 1024;

    /// <summary>The program's code, its threads and the buffers of its connections.</summary>
    public const long FixedBytes = 96L * 1024 * 1024;

    private static readonly LutraNodeOptions defaults = new();

    /// <summary>What is left for the parts. The pools for clients take their shares in <c>AdmissionLimits</c>.</summary>
    public long DividedBytes => Math.Max(LimitBytes, LimitBytesMin) - FixedBytes;

    /// <summary>A quarter, falling to 12 MiB at the lowest limit, because the cache is always full, and the system caches the same files.</summary>
    public long BlockCacheBytes => Math.Min(DividedBytes / 4, (DividedBytes / 2) - (68L * 1024 * 1024));

    /// <summary>
    /// The largest that fits: three may be in memory, and others that were flushed until the next collection. The least limit has room for
    /// the default.
    /// </summary>
    public int MemtableBytes => (int)Math.Min(DividedBytes / 10, 1 << 30);

    public long RequestBytes => DividedBytes / 5;

    /// <summary>For what waits to be committed, and again for what waits to be applied.</summary>
    public long QueueBytes => DividedBytes / 10;

    /// <summary>The most that one call sorts or collects.</summary>
    public long ResponseBytes => DividedBytes / 20;

    /// <summary>The log and a base copy each hold two or three objects.</summary>
    public long BackupObjectBytes => DividedBytes / 160;

    /// <summary>
    /// For the queue of one watch, within the stream pool. A watch that exceeds it must read its changes from the tables.
    /// </summary>
    public int WatchQueueBytes => (int)Math.Min(DividedBytes / 160, 32 * 1024 * 1024);

    /// <summary>The number of keys that the applier caches, at 136 bytes each.</summary>
    public int RecentKeys => 1 << (int)long.Log2(Math.Min(DividedBytes / 5120, 1 << 20));

    /// <summary>The given limit, or a share of the memory that the runtime finds.</summary>
    public static MemoryBudget Of(LutraNodeOptions options) =>
        new(options.MemoryLimitBytes > 0 ? options.MemoryLimitBytes : DefaultFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));

    /// <summary>In a container the runtime counts three quarters of its memory, so this is half of it.</summary>
    public static long DefaultFor(long availableBytes) => Math.Clamp(availableBytes * 2 / 3, LimitBytesMin, DefaultLimitBytesMax);

    /// <summary>The options with sizes that fit. A size that was set stays as it is.</summary>
    public LutraNodeOptions Fit(LutraNodeOptions options)
    {
        var tuning = options.Tuning;
        return options with
        {
            MemoryLimitBytes = LimitBytes,
            MemtableBytes = options.Values.Find(OptionTable.MemtableSize) ?? Math.Min(defaults.MemtableBytes, MemtableBytes / 2),
            RequestBytesMax = Fit(options.RequestBytesMax, defaults.RequestBytesMax, RequestBytes),
            ApplyBacklogBytesMax = Fit(options.ApplyBacklogBytesMax, defaults.ApplyBacklogBytesMax, QueueBytes),
            SegmentSizeBytes = options.InMemory ? (int)Fit(options.SegmentSizeBytes, defaults.SegmentSizeBytes, InMemorySegmentBytes) : options.SegmentSizeBytes,
            Tuning = tuning with
            {
                Tables = tuning.Tables with { BlockCacheBytes = BlockCacheBytes },
                Raft = tuning.Raft with { UncommittedBytesMax = (int)Math.Min(tuning.Raft.UncommittedBytesMax, QueueBytes) },
                BackupObjectBytes = (int)Math.Min(tuning.BackupObjectBytes, BackupObjectBytes),
                ResponseBytesMax = Math.Min(tuning.ResponseBytesMax, ResponseBytes),
                RecentKeys = tuning.RecentKeys == defaults.Tuning.RecentKeys ? RecentKeys : tuning.RecentKeys,
                Watches = tuning.Watches == defaults.Tuning.Watches ? tuning.Watches with { QueueBytesMax = WatchQueueBytes } : tuning.Watches,
            },
        };
    }

    private static long Fit(long given, long otherwise, long share) => given == otherwise ? Math.Min(given, share) : given;
}
