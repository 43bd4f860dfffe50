using System.Text.Json;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>Two replicas of a cache. These tests compact, so they have a store of their own.</summary>
public sealed class HybridCacheTests(RunningStore store) : IClassFixture<RunningStore>, IAsyncDisposable
{
    private static readonly HybridCacheEntryOptions FromMemory = new()
    {
        Flags = HybridCacheEntryFlags.DisableDistributedCache | HybridCacheEntryFlags.DisableUnderlyingData,
    };

    private readonly string prefix = $"{Guid.NewGuid()}/";
    private readonly List<ServiceProvider> replicas = [];

    public static TheoryData<string> Changes => ["set", "remove", "tag", "all"];

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in replicas)
            await replica.DisposeAsync();
    }

    /// <summary>Options with which a slow machine does not count as an outage.</summary>
    internal static Action<LutraHybridCacheOptions> Patient(string prefix) => options =>
    {
        options.Prefix = prefix;
        options.StoreTimeout = options.MaxStaleness = TimeSpan.FromMinutes(2);
    };

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_change_reaches_the_memory_of_the_other_replica(string change)
    {
        await using var remote = store.Connect();
        var (one, other) = (Replica(store.Node), Replica(remote));
        Assert.Equal("old", await GetAsync(one, "old", "tag"));
        Assert.Equal("old", await GetAsync(other, "not computed"));
        Assert.Equal("old", await RememberedAsync(other));

        await ChangeAsync(one, change);
        Assert.NotEqual("old", await RememberedAsync(one));
        await Poll.UntilAsync(async () => await RememberedAsync(other) is null);
        Assert.Equal("new", await GetAsync(other, "new"));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_value_that_a_factory_with_a_context_computes_during_a_change_is_not_cached(string change)
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        var computed = await one.GetOrCreateAsync(
            "key".AsSpan(),
            async (_, _) =>
            {
                await ChangeAsync(other, change);
                return "old";
            },
            tags: ["tag"]);
        Assert.Equal("old", computed);
        Assert.Equal("new", await GetAsync(other, "new"));
        await Poll.UntilAsync(async () => await GetAsync(one, "new") == "new");
    }

    [Fact]
    public async Task A_factory_sees_the_options_of_its_entry_and_may_change_them()
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        await one.GetOrCreateAsync(
            "key",
            (entry, _) =>
            {
                Assert.Equal(TimeSpan.FromHours(1), entry.Expiration);
                entry.Flags = HybridCacheEntryFlags.DisableDistributedCacheWrite;
                return ValueTask.FromResult("own");
            },
            new HybridCacheEntryOptions { Expiration = TimeSpan.FromHours(1) });
        Assert.Equal("own", await RememberedAsync(one));
        Assert.Equal("new", await GetAsync(other, "new"));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_value_that_was_being_computed_during_a_change_is_not_cached(string change)
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        var old = await one.GetOrCreateAsync("key", async _ =>
        {
            await ChangeAsync(other, change);
            return "old";
        }, tags: ["tag"]);

        Assert.Equal(("old", "new", "new"), (old, await GetAsync(one, "new"), await GetAsync(other, "new")));
    }

    [Fact]
    public async Task A_forced_computation_replaces_the_value_everywhere()
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        await GetAsync(other, "old");
        await one.GetOrCreateAsync(
            "key", _ => new ValueTask<string>("new"), new() { Flags = HybridCacheEntryFlags.DisableDistributedCacheRead });
        await Poll.UntilAsync(async () => await GetAsync(other, "not computed") == "new");
    }

    [Fact]
    public async Task A_forced_computation_that_fails_keeps_the_value()
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        await GetAsync(one, "good");
        var flags = HybridCacheEntryFlags.DisableLocalCacheRead | HybridCacheEntryFlags.DisableDistributedCacheRead;
        await Assert.ThrowsAsync<IOException>(
            () => one.GetOrCreateAsync<string>("key", _ => throw new IOException(), new() { Flags = flags }, ["new tag"]).AsTask());
        Assert.Equal(("good", "good"), (await RememberedAsync(one), await GetAsync(other, "lost")));
    }

    [Fact]
    public async Task Changes_of_other_keys_evict_nothing()
    {
        var cache = Replica(store.Node);
        var inMemory = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableDistributedCache };
        Assert.Equal(5000, await SumAsync(computed: 1));
        GC.Collect();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(key => cache.SetAsync($"other/{key}", 1).AsTask()));
        await cache.RemoveByTagAsync("7");
        Assert.Equal(4999, await SumAsync(computed: 0));

        ValueTask<int> SumAsync(int computed) => AsyncEnumerable.Range(0, 5000)
            .Select((int key, CancellationToken token) =>
                cache.GetOrCreateAsync($"{key}", _ => ValueTask.FromResult(computed), inMemory, [$"{key}"], token))
            .SumAsync();
    }

    [Fact]
    public async Task Another_type_reads_the_right_value_or_none()
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        Assert.Equal("computed", await ReadAsAsync(12345, "computed"));
        Assert.Equal("computed", await ReadAsAsync(new byte[] { 255 }, "computed"));
        Assert.Equal(7, await ReadAsAsync("12345", 7));
        Assert.Equal(12345L, await ReadAsAsync(12345, 7L));
        Assert.Equal(7f, await ReadAsAsync(123456789, 7f));
        Assert.Equal(7, (await ReadAsAsync(new { Cost = 5 }, new { Price = 7 })).Price);
        Assert.Equal(7, (await ReadAsAsync(new { Of = new[] { new { A = 5 } } }, new { Of = new[] { new { A = 5, B = 7 } } })).Of[0].B);
        Assert.Equal(2, (await ReadAsAsync(new { A = 1, B = 2 }, new { B = 0, A = 0 })).B);

        async Task<TNew> ReadAsAsync<TOld, TNew>(TOld stored, TNew computed)
        {
            var key = $"{Guid.NewGuid()}";
            await one.SetAsync(key, stored);
            return await other.GetOrCreateAsync(key, _ => ValueTask.FromResult(computed));
        }
    }

    [Fact]
    public async Task A_value_that_is_set_only_in_memory_outdates_those_of_the_store_and_the_other_replica()
    {
        var (one, other) = (Replica(store.Node), Replica(store.Node));
        await GetAsync(other, "old");
        await one.SetAsync("key", "mine", new() { Flags = HybridCacheEntryFlags.DisableDistributedCache });

        Assert.Equal("mine", await RememberedAsync(one));
        await Poll.UntilAsync(async () => await GetAsync(other, "new") == "new");
    }

    [Fact]
    public async Task A_replaced_store_empties_the_memory_although_neither_store_has_an_announcement()
    {
        await using var empty = await LutraNode.StartInMemoryAsync();
        var client = new CuttableClient(store.Node);
        var cache = Replica(client);
        await GetAsync(cache, "old");
        Assert.Equal("old", await RememberedAsync(cache));

        client.IsCut = true;
        await Poll.UntilAsync(() => client.HasBrokenWatch);
        (client.Replacement, client.IsCut) = (empty, false);
        await Poll.UntilAsync(async () => await RememberedAsync(cache) is null);
    }

    [Fact]
    public async Task A_caller_that_leaves_while_its_claim_is_written_leaves_no_claim()
    {
        using var leaving = new CancellationTokenSource();
        var client = new LateClient(store.Node, leaving);
        var call = Replica(client).GetOrCreateAsync("key", _ => new ValueTask<string>("value"), cancellationToken: leaving.Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(call.AsTask);

        client.Responses.SetResult();
        await Poll.UntilAsync(async () => !await store.Node.ExistsAsync($"{prefix}e/key"));
    }

    [Fact]
    public async Task A_full_store_still_removes_entries_everywhere()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var (one, other) = (Replica(new OlderClient(node)), Replica(new OlderClient(node)));
        await one.SetAsync("key", "old");
        await Poll.UntilAsync(async () => await GetAsync(other, "not computed") == await RememberedAsync(other));
        await node.ChangeAlarmAsync(new Alarm(0, AlarmKind.NoSpace), raises: true);

        await one.RemoveAsync("key");
        await Poll.UntilAsync(async () => await GetAsync(other, "new") == "new");

        await one.RemoveAsync("key");
        await Poll.UntilAsync(async () => await GetAsync(other, "newer") == "newer");

        await node.ChangeAlarmAsync(new Alarm(0, AlarmKind.NoSpace), raises: false);
        await Poll.UntilAsync(async () => await GetAsync(other, "newest") == await RememberedAsync(other));
    }

    [Fact]
    public async Task The_defaults_of_AddHybridCache_do_not_replace_the_serializers()
    {
        await using var services = new ServiceCollection().AddSingleton<ILutraClient>(store.Node).AddHybridCache().Services
            .AddLutraHybridCache(Patient(prefix) + (options => options.JsonSerializerOptions = JsonSerializerOptions.Web))
            .BuildServiceProvider();
        var cache = services.GetRequiredService<HybridCache>();
        await cache.SetAsync<string?>("key", null);
        await cache.SetAsync("json", new { Price = 1 });

        Assert.Null(await GetAsync(Replica(store.Node), "not computed"));
        Assert.EndsWith("""{"price":1}""", (await store.Node.GetAsync($"{prefix}e/json"))!.Text(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_caller_that_comes_after_a_change_does_not_share_an_earlier_computation()
    {
        var cache = Replica(store.Node);
        await cache.GetOrCreateAsync("key", async _ =>
        {
            await cache.RemoveAsync("key", CancellationToken.None);
            Assert.Equal("new", await GetAsync(cache, "new"));
            return "old";
        }).AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("new", await RememberedAsync(cache));
    }

    [Fact]
    public async Task A_replica_that_is_cut_off_stops_trusting_its_memory()
    {
        var client = new CuttableClient(store.Node);
        var cache = Replica(client, options => options.MaxStaleness = TimeSpan.FromSeconds(3));
        await Poll.UntilAsync(async () => await GetAsync(cache, "old") == await RememberedAsync(cache));

        client.IsCut = true;
        await Poll.UntilAsync(async () => await RememberedAsync(cache) is null);
        Assert.Equal(("1", "2"), (await GetAsync(cache, "1"), await GetAsync(cache, "2")));
    }

    [Fact]
    public async Task A_change_that_was_compacted_during_an_outage_is_not_missed()
    {
        var client = new CuttableClient(store.Node);
        var (one, other) = (Replica(store.Node), Replica(client));
        await GetAsync(other, "old");
        await Poll.UntilAsync(() => client.HasDelivered);

        client.IsCut = true;
        await one.RemoveAsync("key");
        await one.RemoveAsync("unrelated");
        await store.Node.CompactAsync((await store.Node.PutAsync("elsewhere", "")).Revision);
        await Poll.UntilAsync(() => client.HasBrokenWatch);
        Assert.Equal("old", await RememberedAsync(other));

        client.IsCut = false;
        await Poll.UntilAsync(async () => await RememberedAsync(other) is null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_replica_computes_for_all_and_another_takes_over_if_it_fails(bool fails)
    {
        var client = new CuttableClient(store.Node);
        var (one, other) = (Replica(store.Node, Share), Replica(client, Share));
        await other.SetAsync("warm", 1);
        await Poll.UntilAsync(() => client.Watches == 1);
        Task<string>? waiting = null;
        var computing = one.GetOrCreateAsync("key", async _ =>
        {
            waiting = GetAsync(other, "by the other").AsTask();
            await Poll.UntilAsync(() => client.Watches == 2);
            return fails ? throw new FormatException() : "by one";
        }).AsTask();

        await ((Task)computing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(fails ? "by the other" : "by one", await waiting!.WaitAsync(TimeSpan.FromMinutes(1)));

        static void Share(LutraHybridCacheOptions options) => options.SharedComputationTimeout = TimeSpan.FromMinutes(10);
    }

    [Fact]
    public async Task A_tag_lives_as_long_as_its_longest_entry_and_nothing_is_left_after_that()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        await using var node = await LutraNode.StartInMemoryAsync(time);
        await using var services = new ServiceCollection().AddSingleton<ILutraClient>(node).AddSingleton<TimeProvider>(time)
            .AddLutraHybridCache(Patient("")).BuildServiceProvider();
        var cache = services.GetRequiredService<HybridCache>();
        await cache.SetAsync("key", "long", new() { Expiration = TimeSpan.FromHours(1), LocalCacheExpiration = TimeSpan.Zero }, ["tag"]);
        await cache.SetAsync("other", "short", new() { Expiration = TimeSpan.FromMinutes(1) }, ["tag"]);

        time.Advance(TimeSpan.FromMinutes(59));
        Assert.Equal("long", await GetAsync(cache, "not computed"));
        time.Advance(TimeSpan.FromMinutes(20));
        Assert.Equal(["changed", "size"], await node.ListAsync("").Select(found => found.KeyText()).ToArrayAsync());
    }

    private static ValueTask ChangeAsync(HybridCache cache, string change) => change switch
    {
        "set" => cache.SetAsync("key", "new"),
        "remove" => cache.RemoveAsync("key"),
        _ => cache.RemoveByTagAsync(change == "tag" ? "tag" : "*"),
    };

    private static ValueTask<string> GetAsync(HybridCache cache, string computed, params string[] tags) =>
        cache.GetOrCreateAsync("key", _ => new ValueTask<string>(computed), tags: tags);

    private static ValueTask<string?> RememberedAsync(HybridCache cache) =>
        cache.GetOrCreateAsync("key", _ => new ValueTask<string?>("never computed"), FromMemory);

    private HybridCache Replica(ILutraClient client, Action<LutraHybridCacheOptions>? configure = null)
    {
        replicas.Add(new ServiceCollection().AddSingleton(client).AddLutraHybridCache(Patient(prefix) + configure).BuildServiceProvider());
        return replicas[^1].GetRequiredService<HybridCache>();
    }

    /// <summary>Cancels the caller once its claim is committed, and holds the response back.</summary>
    private sealed class LateClient(ILutraClient store, CancellationTokenSource caller) : OlderClient(store)
    {
        public TaskCompletionSource Responses { get; } = new();

        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            var result = await base.TransactAsync(transaction, options, cancellationToken);
            if (transaction.Then is not [PutOperation { Lease: not 0 }])
                return result;
            await caller.CancelAsync();
            await Responses.Task.WaitAsync(cancellationToken);
            return result;
        }
    }
}
