using System.Text;
using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Apply;

/// <summary>What the applier's cache says of a key is right, or that it does not know it.</summary>
public sealed class RecentKeysTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(100)]
    public void The_last_value_set_is_returned(int count)
    {
        var recent = new RecentKeys(count);
        var said = new Dictionary<string, LiveKey>();
        var random = new Random(Seeded.Seed(count));
        var found = 0;
        for (var step = 1; step <= 20_000; step++)
        {
            var key = Draw(random);
            if (random.Next(2) == 0)
            {
                said[key] = random.Next(4) == 0 ? default : new LiveKey(step, random.Next(step), random.Next(1, 9), random.Next(3));
                recent.Set(Encoding.UTF8.GetBytes(key), said[key]);
            }
            else if (recent.TryGet(Encoding.UTF8.GetBytes(key), out var live))
            {
                found++;
                Assert.Equal(said[key], live);
            }
        }

        Assert.InRange(found, 100, 9_900);
    }

    [Fact]
    public void A_full_set_evicts_its_oldest_key()
    {
        var recent = new RecentKeys(4);
        foreach (var key in (string[])["a", "b", "c", "d", "b", "e"])
            recent.Set(Encoding.UTF8.GetBytes(key), new LiveKey(1, 1, 1, 0));
        Assert.Equal([false, true, true, true, true], new[] { "a", "b", "c", "d", "e" }.Select(key => recent.TryGet(Encoding.UTF8.GetBytes(key), out _)));
    }

    [Fact]
    public void A_key_is_not_taken_for_a_longer_one_with_the_same_hash()
    {
        // The hash is a CRC-32C that starts from the length. These four bytes give the longer key the hash of "k".
        var recent = new RecentKeys(4);
        recent.Set([(byte)'k', 0x45, 0x2C, 0xBE, 0xA7], new LiveKey(1, 1, 1, 0));
        Assert.False(recent.TryGet("k"u8, out _));
    }

    [Fact]
    public void Nothing_is_evicted_while_the_cache_can_grow()
    {
        var recent = new RecentKeys(RecentKeys.CountDefault);
        for (var i = 0; i < 2_000; i++)
            recent.Set(Encoding.UTF8.GetBytes($"key {i}"), new LiveKey(i + 1, 1, 1, 0));
        for (var i = 0; i < 2_000; i++)
        {
            Assert.True(recent.TryGet(Encoding.UTF8.GetBytes($"key {i}"), out var live));
            Assert.Equal(i + 1, live.ModRevision);
        }
    }

    [Theory]
    [InlineData(RecentKeys.CountDefault - 1, 0, RecentKeys.CountDefault)]
    [InlineData(RecentKeys.CountDefault, 90_000, 100_000)]
    public void A_large_cache_grows_only_after_many_misses_have_read_tables(int costlyMisses, int cachedMin, int cachedMax)
    {
        var recent = new RecentKeys(1 << 20);
        byte[][] keys = [.. Enumerable.Range(0, 100_000).Select(number => Encoding.UTF8.GetBytes($"key {number}"))];
        foreach (var key in keys.Take(costlyMisses))
            recent.CountCostlyMiss(key);
        foreach (var key in keys)
            recent.Set(key, new LiveKey(1, 1, 1, 0));
        Assert.InRange(keys.Count(key => recent.TryGet(key, out _)), cachedMin, cachedMax);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(RecentKeys.KeyBytesMax, true)]
    [InlineData(RecentKeys.KeyBytesMax + 1, false)]
    public void Keys_that_are_too_long_are_not_remembered(int keyBytes, bool isKnown)
    {
        var recent = new RecentKeys(16);
        recent.Set(new byte[keyBytes], new LiveKey(3, 2, 1, 0));
        Assert.Equal(isKnown, recent.TryGet(new byte[keyBytes], out var live));
        Assert.Equal(isKnown, live.Exists);
    }

    [Fact]
    public void Clear_removes_all_keys()
    {
        var recent = new RecentKeys(16);
        recent.Set("a"u8, new LiveKey(3, 2, 1, 0));
        recent.Clear();
        Assert.False(recent.TryGet("a"u8, out _));
    }

    // Keys with common prefixes, some of them too long for the cache.
    private static string Draw(Random random) => new string('k', random.Next(8) == 0 ? random.Next(90, 100) : random.Next(0, 3)) + random.Next(12);
}
