using Lutra.Keyspace.Counting;

namespace Lutra.Keyspace.Tests.Reads;

public sealed class CountCacheTests
{
    [Theory]
    [InlineData(2000, true)]
    [InlineData(20_000, false)]
    public void The_counts_of_thousands_of_readers_are_kept_within_a_limit(int readers, bool keepsFirst)
    {
        var cache = new CountCache(clearedAt: 0);
        for (var revision = 1; revision <= readers; revision++)
            cache.Add(revision, [.. "items/00500"u8], "items0"u8.ToArray(), count: revision);

        Assert.Equal(keepsFirst ? 1 : null, cache.Find(1, [.. "items/00500"u8], [.. "items0"u8]));
        Assert.Equal(readers, cache.Find(readers, [.. "items/00500"u8], [.. "items0"u8]));
        Assert.Null(cache.Find(readers, [.. "items/00500"u8], []));
    }
}
