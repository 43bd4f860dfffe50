using System.Buffers;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Caching;

public sealed class CacheTests(RunningStore store)
{
    private static readonly DistributedCacheEntryOptions ShortWindow = new() { SlidingExpiration = TimeSpan.FromSeconds(9) };

    private readonly SettableTime time = new();

    [Fact]
    public async Task Entries_are_found_until_they_are_removed()
    {
        var cache = Create();
        await cache.SetAsync("plain", "otter"u8.ToArray(), new DistributedCacheEntryOptions());
        Assert.Equal("otter", await cache.GetStringAsync("plain"));
        Assert.Equal("otter"u8.ToArray(), cache.Get("plain"));
        Assert.Equal(0, (await store.Node.GetAsync("cache/plain"))!.Lease);
        cache.Remove("plain");
        Assert.Null(await cache.GetAsync("plain"));
        Assert.Null(cache.Get("missing"));
        cache.Refresh("missing");
    }

    [Fact]
    public async Task Configured_options_apply_and_buffers_work()
    {
        var cache = (IBufferDistributedCache)new ServiceCollection().AddSingleton<ILutraClient>(store.Node).AddLutraCache()
            .Configure<LutraCacheOptions>(options => options.Prefix = "mine/")
            .BuildServiceProvider().GetRequiredService<IDistributedCache>();
        var found = new ArrayBufferWriter<byte>();
        await cache.SetAsync("a", new ReadOnlySequence<byte>([1, 2]), new());

        Assert.Equal((true, false), (await cache.TryGetAsync("a", found), cache.TryGet("b", found)));
        Assert.Equal([1, 2], found.WrittenSpan.ToArray());
        Assert.NotNull(await store.Node.GetAsync("mine/a"));
    }

    [Fact]
    public async Task Entries_with_a_deadline_share_a_lease_that_outlasts_them_and_is_replaced_if_it_is_revoked()
    {
        var (cache, day) = (Create(), new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromDays(1) });
        var lease = await SetAsync("shared/a");
        Assert.Equal(lease, await SetAsync("shared/b"));
        Assert.InRange((await store.Node.LeaseAsync(lease)).TimeToLive.TotalDays, 1.125, 1.27);

        await store.Node.RevokeLeaseAsync(lease);
        Assert.NotEqual(lease, await SetAsync("shared/c"));

        async Task<long> SetAsync(string key)
        {
            await cache.SetStringAsync(key, "x", day);
            return (await store.Node.GetAsync($"cache/{key}"))!.Lease;
        }
    }

    [Fact]
    public async Task The_store_deletes_expired_entries()
    {
        var storeTime = new FakeTimeProvider();
        await using var node = await LutraNode.StartInMemoryAsync(storeTime);
        var cache = Create(node);
        await cache.SetStringAsync("short", "lived", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(1) });
        Assert.Equal("lived", await cache.GetStringAsync("short"));
        storeTime.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(await node.GetAsync("cache/short"));
        Assert.Null(await cache.GetStringAsync("short"));
    }

    [Fact]
    public async Task A_read_renews_a_sliding_entry_but_never_beyond_its_deadline()
    {
        var cache = Create();
        await cache.SetStringAsync("both", "x", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(10), AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) });
        var lease = await store.Node.LeaseAsync((await store.Node.GetAsync("cache/both"))!.Lease);
        Assert.Equal(600, lease.GrantedTtlSeconds);
        Assert.Equal("x", await cache.GetStringAsync("both"));
        time.Now += TimeSpan.FromHours(1);
        Assert.Null(await cache.GetStringAsync("both"));
    }

    [Fact]
    public async Task A_deadline_in_the_past_is_refused_and_foreign_bytes_are_no_entry()
    {
        var cache = Create();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cache.SetStringAsync("late", "x", new DistributedCacheEntryOptions { AbsoluteExpiration = time.Now.AddSeconds(-1) }));
        foreach (var foreign in new[] { "", "short", "\u0002truncated header", "no entry of a cache" })
        {
            await store.Node.PutAsync("cache/foreign", foreign);
            Assert.Null(await cache.GetAsync("foreign"));
        }
    }

    [Fact]
    public async Task Endless_expirations_need_no_lease()
    {
        await Create().SetStringAsync("endless", "x", options: new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue, SlidingExpiration = TimeSpan.MaxValue });
        Assert.Equal(0, (await store.Node.GetAsync("cache/endless"))!.Lease);
    }

    [Theory]
    [InlineData(9, 2)]
    [InlineData(600, 1)]
    public async Task Reads_rewrite_only_short_sliding_entries_and_those_rarely(int seconds, int versions)
    {
        var (cache, key) = (Create(), $"busy{seconds}");
        await cache.SetStringAsync(key, "x", options: new() { SlidingExpiration = TimeSpan.FromSeconds(seconds) });
        for (var read = 0; read < 20; read++, time.Now += TimeSpan.FromMilliseconds(10))
            Assert.Equal("x", await cache.GetStringAsync(key));
        Assert.Equal(versions, (await store.Node.GetAsync($"cache/{key}"))!.Version);
    }

    [Theory]
    [InlineData(null, "01" + "292300000000" + "2823" + "78")]
    [InlineData(60, "01" + "61EA00000000" + "0000" + "78")]
    public async Task Short_sliding_entries_have_the_layout_of_release_0_2_0(int? absoluteSeconds, string bytes)
    {
        time.Now = DateTimeOffset.FromUnixTimeMilliseconds(1);
        await Create().SetStringAsync(
            "format", "x", options: new() { SlidingExpiration = ShortWindow.SlidingExpiration, AbsoluteExpirationRelativeToNow = absoluteSeconds * TimeSpan.FromSeconds(1) });
        Assert.Equal(bytes, Convert.ToHexString((await store.Node.GetAsync("cache/format"))!.Value.Span));
    }

    [Fact]
    public async Task A_reader_that_renews_only_the_lease_extends_a_short_window()
    {
        ILutraClient client = new AgingLeases(store.Node, time);
        var cache = Create(client);
        await cache.SetStringAsync("renewed", "x", ShortWindow);
        time.Now += TimeSpan.FromSeconds(6);
        await client.KeepAliveAsync((await client.GetAsync("cache/renewed"))!.Lease);
        time.Now += TimeSpan.FromSeconds(6);
        Assert.Equal("x", await cache.GetStringAsync("renewed"));
        time.Now += TimeSpan.FromSeconds(10);
        Assert.Null(await cache.GetStringAsync("renewed"));
    }

    [Theory]
    [InlineData(LutraError.NoSpace)]
    [InlineData(LutraError.Denied)]
    public async Task A_read_succeeds_although_the_store_refuses_writes(LutraError error)
    {
        var cache = Create(new DelayedTransactions(store.Node, Task.FromException(new LutraException(error, "Refused."))));
        await cache.SetStringAsync("refused", "x", ShortWindow);
        time.Now += TimeSpan.FromSeconds(1);
        Assert.Equal("x", await cache.GetStringAsync("refused"));
    }

    [Fact]
    public async Task Concurrent_reads_share_one_rewrite_even_if_the_first_is_cancelled()
    {
        var proceed = new TaskCompletionSource();
        var client = new DelayedTransactions(store.Node, proceed.Task);
        var cache = Create(client);
        await cache.SetStringAsync("shared", "x", ShortWindow);
        time.Now += TimeSpan.FromSeconds(5);
        using var cancel = new CancellationTokenSource();
        var first = cache.GetAsync("shared", cancel.Token);
        await Poll.UntilAsync(() => client.Transactions == 1);
        var others = Enumerable.Range(0, 20).Select(_ => cache.GetStringAsync("shared")).ToArray();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        proceed.SetResult();
        Assert.All(await Task.WhenAll(others), value => Assert.Equal("x", value));
        Assert.Equal(1, client.Transactions);
        Assert.Equal(2, (await store.Node.GetAsync("cache/shared"))!.Version);
        time.Now += TimeSpan.FromSeconds(5);
        Assert.Equal("x", await Create().GetStringAsync("shared"));
    }

    private IDistributedCache Create(ILutraClient? client = null) => new ServiceCollection()
        .AddSingleton(client ?? store.Node).AddSingleton<TimeProvider>(time).AddLutraCache().BuildServiceProvider().GetRequiredService<IDistributedCache>();

    /// <summary>Repeats the result of its first read, so that later readers get as far as the rewrite synchronously.</summary>
    private sealed class DelayedTransactions(ILutraClient store, Task proceed) : OlderClient(store)
    {
        private RangeResult? firstRead;
        private int transactions;

        public int Transactions => Volatile.Read(ref transactions);

        public override async ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
            firstRead ??= await base.RangeAsync(range, options, cancellationToken);

        public override async ValueTask<TransactionResult> TransactAsync(TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref transactions);
            await proceed.WaitAsync(cancellationToken);
            return await base.TransactAsync(transaction, options, cancellationToken);
        }
    }
}
