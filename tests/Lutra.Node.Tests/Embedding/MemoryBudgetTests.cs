using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(256)]
    [InlineData(4096)]
    [InlineData(65_536)]
    public void All_parts_together_are_within_the_limit(long limitMiB)
    {
        var budget = new MemoryBudget(limitMiB * MiB);
        var fitted = budget.Fit(new LutraNodeOptions());
        var parts = fitted.Tuning.Tables.BlockCacheBytes + (3L * fitted.MemtableBytes) + fitted.RequestBytesMax + fitted.ApplyBacklogBytesMax
            + fitted.Tuning.Raft.UncommittedBytesMax + fitted.Tuning.ResponseBytesMax;
        Assert.InRange(parts, 16 * MiB, budget.LimitBytes - (64 * MiB));
    }

    [Theory]
    [InlineData(100, 64, 8)]
    [InlineData(1000, 64, 16)]
    [InlineData(2048, 64, 64)]
    [InlineData(100, 32, 32)]
    public void Segments_of_the_default_size_shrink_with_the_disk(long diskMiB, int optionMiB, int segmentMiB)
    {
        var options = new LutraNodeOptions { SegmentSizeBytes = optionMiB << 20 };
        Assert.Equal(segmentMiB << 20, options.Tuning.LogOf(options, new DiskRoom(0, diskMiB * MiB)).SegmentSizeBytes);
    }

    [Fact]
    public void The_usual_sizes_stay_where_there_is_enough_memory()
    {
        var fitted = new MemoryBudget(MemoryBudget.DefaultFor(16_384 * MiB)).Fit(new LutraNodeOptions());
        Assert.Equal(new LutraNodeOptions().MemtableBytes, fitted.MemtableBytes);
        Assert.Equal(new LutraNodeOptions().RequestBytesMax, fitted.RequestBytesMax);
        Assert.Equal(1000 * MiB, fitted.Tuning.Tables.BlockCacheBytes);
    }

    [Theory]
    [InlineData(256, 32_768, 1)]
    [InlineData(2048, 262_144, 12)]
    [InlineData(65_536, 1_048_576, 32)]
    public void The_key_cache_and_the_queues_of_watches_grow_with_the_limit(long limitMiB, int keys, long queueMiB)
    {
        var tuning = new MemoryBudget(limitMiB * MiB).Fit(new LutraNodeOptions()).Tuning;
        Assert.Equal((keys, queueMiB), (tuning.RecentKeys, tuning.Watches.QueueBytesMax / MiB));
    }

    [Fact]
    public void The_default_is_half_of_a_container_and_never_less_than_a_node_needs()
    {
        Assert.Equal(512 * MiB, MemoryBudget.DefaultFor(1024 * MiB * 3 / 4));
        Assert.Equal(4096 * MiB, MemoryBudget.DefaultFor(1_000_000 * MiB));
        Assert.Equal(MemoryBudget.LimitBytesMin, MemoryBudget.DefaultFor(64 * MiB));
    }

    [Fact]
    public void Sizes_that_were_set_are_kept_or_refused()
    {
        var set = new LutraNodeOptions { MemtableBytes = 64 * 1024 * 1024 };
        Assert.Equal(set.MemtableBytes, new MemoryBudget(256 * MiB).Fit(set).MemtableBytes);
        Assert.Equal(16 * MiB, new MemoryBudget(256 * MiB).Fit(set with { MemtableBytes = 16 * 1024 * 1024 }).MemtableBytes);
        Assert.Equal(8 * MiB, new MemoryBudget(256 * MiB).Fit(new LutraNodeOptions()).MemtableBytes);
        Assert.Empty(set.Errors());
        Assert.StartsWith("MemtableBytes is 67108864, but must be at most 16777216", Assert.Single((set with { MemoryLimitBytes = 256 * MiB }).Errors()));
        Assert.StartsWith(
            "MemoryLimitBytes is 1000, but must be at least 256MiB",
            Assert.Single(new LutraNodeOptions { MemoryLimitBytes = 1000 }.Errors()));
    }
}
