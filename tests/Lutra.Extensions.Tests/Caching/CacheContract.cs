using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>What callers expect of every <see cref="IDistributedCache"/>.</summary>
public abstract class CacheContract
{
    private readonly string key = $"key-{Guid.NewGuid()}";

    protected abstract IDistributedCache Cache { get; }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000_000)]
    public async Task A_value_is_returned_as_it_was_set_until_it_is_removed(int length)
    {
        var value = new byte[length];
        new Random(1).NextBytes(value);
        await Cache.SetAsync(key, value);
        Array.Clear(Cache.Get(key)!);
        Assert.Equal(value, await Cache.GetAsync(key));
        Assert.Null(Cache.Get(key.ToUpperInvariant()));
        Cache.Remove(key);
        Cache.Remove(key);
        Cache.Refresh(key);
        Assert.Null(Cache.Get(key));
    }

    [Theory]
    [InlineData("")]
    [InlineData("../a//b?c#d%2F \0 ü")]
    public async Task Any_text_is_a_key(string name)
    {
        await Cache.SetStringAsync(name, "x", options: new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) });
        Assert.Equal("x", await Cache.GetStringAsync(name));
    }

    [Fact]
    public async Task A_cancelled_call_changes_nothing()
    {
        var cancelled = new CancellationToken(canceled: true);
        await Cache.SetStringAsync(key, "old");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cache.SetStringAsync(key, "new", cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cache.SetStringAsync(key, "new", new() { SlidingExpiration = TimeSpan.FromHours(1) }, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cache.RemoveAsync(key, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cache.GetAsync(key, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Cache.RefreshAsync(key, cancelled));
        await Cache.SetStringAsync($"{key}-later", "follows any write that is still in progress");
        Assert.Equal("old", await Cache.GetStringAsync(key));
    }

    [Fact]
    public async Task Entries_expire_on_time_unless_they_were_replaced()
    {
        var second = TimeSpan.FromSeconds(1);
        await Cache.SetStringAsync($"{key}-sliding", "x", options: new() { SlidingExpiration = second });
        await Cache.SetStringAsync($"{key}-absolute", "x", options: new() { AbsoluteExpirationRelativeToNow = second });
        await Cache.SetStringAsync($"{key}-both", "x", options: new() { AbsoluteExpirationRelativeToNow = second, SlidingExpiration = TimeSpan.FromHours(1) });
        await Cache.RefreshAsync($"{key}-both");
        await Cache.SetStringAsync(key, "old", options: new() { SlidingExpiration = second });
        await Cache.SetStringAsync(key, "new", options: new() { SlidingExpiration = TimeSpan.FromHours(1) });
        await ElapseAsync(second * 1.6);
        Assert.Null(await Cache.GetAsync($"{key}-sliding"));
        Assert.Null(await Cache.GetAsync($"{key}-absolute"));
        Assert.Null(await Cache.GetAsync($"{key}-both"));
        Assert.Equal("new", await Cache.GetStringAsync(key));
    }

    [Fact]
    public async Task Reads_and_refreshes_extend_a_sliding_entry()
    {
        foreach (var use in new[] { "read", "refreshed", "idle" })
            await Cache.SetStringAsync($"{key}-{use}", "x", options: new() { SlidingExpiration = TimeSpan.FromSeconds(8) });
        for (var second = 0; second < 9; second++)
        {
            await ElapseAsync(TimeSpan.FromSeconds(1));
            Assert.Equal("x", await Cache.GetStringAsync($"{key}-read"));
            await Cache.RefreshAsync($"{key}-refreshed");
        }

        Assert.Equal("x", await Cache.GetStringAsync($"{key}-refreshed"));
        Assert.Null(await Cache.GetAsync($"{key}-idle"));
    }

    [Fact]
    public async Task The_largest_expirations_are_accepted()
    {
        await Cache.SetStringAsync(key, "absolute", options: new() { AbsoluteExpiration = DateTimeOffset.MaxValue });
        Assert.Equal("absolute", await Cache.GetStringAsync(key));
        await Cache.SetStringAsync(key, "sliding", options: new() { SlidingExpiration = TimeSpan.MaxValue });
        Assert.Equal("sliding", await Cache.GetStringAsync(key));
    }

    [Fact]
    public void Invalid_arguments_are_refused()
    {
        var cache = Cache;
        Assert.Throws<ArgumentNullException>(() => cache.Get(null!));
        Assert.Throws<ArgumentNullException>(() => cache.Remove(null!));
        Assert.Throws<ArgumentNullException>(() => cache.Set(key, null!, new()));
        Assert.Throws<ArgumentNullException>(() => cache.Set(key, [], null!));
        Assert.Throws<ArgumentOutOfRangeException>(() => cache.Set(key, [], new() { AbsoluteExpiration = DateTimeOffset.MinValue }));
    }

    protected abstract Task ElapseAsync(TimeSpan duration);
}

public abstract class LutraCacheContract(ILutraClient client) : CacheContract, IAsyncDisposable
{
    private readonly SettableTime time = new();

    protected override IDistributedCache Cache => field ??= new ServiceCollection()
        .AddSingleton<ILutraClient>(new AgingLeases(client, time)).AddSingleton<TimeProvider>(time)
        .AddLutraCache().BuildServiceProvider().GetRequiredService<IDistributedCache>();

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return client is LutraNode ? default : client.DisposeAsync();
    }

    protected override Task ElapseAsync(TimeSpan duration) => Task.FromResult(time.Now += duration);
}

public sealed class EmbeddedCacheContractTests(RunningStore store) : LutraCacheContract(store.Node);

public sealed class RemoteCacheContractTests(RunningStore store) : LutraCacheContract(store.Connect());

[FullTier]
public sealed class RedisCacheContractTests(RedisServer redis) : CacheContract, IClassFixture<RedisServer>
{
    private readonly Task<StackExchange.Redis.IConnectionMultiplexer> connection = Task.FromResult(redis.Connection);

    protected override IDistributedCache Cache => field ??= new RedisCache(new RedisCacheOptions { ConnectionMultiplexerFactory = () => connection });

    // The clock of Redis cannot be set.
    protected override Task ElapseAsync(TimeSpan duration) => Task.Delay(duration);
}
