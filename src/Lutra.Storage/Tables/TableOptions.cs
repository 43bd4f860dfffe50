namespace Lutra.Storage.Tables;

/// <param name="MemtableBytes">A memtable of this size is flushed. Up to three are in memory at a time.</param>
/// <param name="MoreBytesWhenFull">While the disk is full, the last memtable may be larger by this much. Committed entries can then be
/// applied and read, although they cannot be flushed.</param>
/// <param name="BlockBytes">The approximate size of a block, which is read and verified at once; at most 8 KiB.</param>
/// <param name="TablesMax">The number of runs above which a small store merges some. Every read must check each run.</param>
/// <param name="TableBytes">The minimum size of a table, after which a merge starts another one.</param>
/// <param name="BlockCacheBytes">The size of the block cache, shared by all tables.</param>
/// <param name="StepBytes">The approximate size of one read and write of a flush or merge. Between two, others have their turn.</param>
internal sealed record TableOptions(
    int MemtableBytes = 16 * 1024 * 1024, int BlockBytes = 8 * 1024, int TablesMax = 6, long BlockCacheBytes = 8 * 1024 * 1024,
    int MoreBytesWhenFull = 64 * 1024 * 1024, int TableBytes = 16 * 1024 * 1024, int StepBytes = 1024 * 1024)
{
    /// <summary>A batch of this size is spilled to tables of this size instead of growing in memory.</summary>
    public long SpillBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>A flush writes longer values to a blob table.</summary>
    internal int InlineValueBytesMax { get; init; } = 8 * 1024;

    /// <summary>The number of small blob tables above which some are merged. Each costs an open file.</summary>
    internal int SmallBlobTablesMax { get; init; } = 200;

    /// <summary>Blocks are read ahead while a miss of the cache takes this long on average. Zero: always.</summary>
    internal TimeSpan SlowRead { get; init; } = TimeSpan.FromMicroseconds(100);

    /// <summary>Measures these misses. Null: nothing is read ahead.</summary>
    internal TimeProvider? Time { get; init; }
}
