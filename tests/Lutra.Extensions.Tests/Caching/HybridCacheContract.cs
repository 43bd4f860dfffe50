using System.Buffers;
using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>What callers expect of every <see cref="HybridCache"/>.</summary>
public abstract class HybridCacheContract : IAsyncDisposable
{
    private readonly ServiceProvider services;
    private readonly HybridCache cache;
    private int computed;

    protected HybridCacheContract(Action<IServiceCollection> add)
    {
        var registered = new ServiceCollection().AddSingleton<IHybridCacheSerializer<Custom>, Custom>();
        var json = new JsonSerializerOptions { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals };
        registered.AddKeyedSingleton<JsonSerializerOptions>(typeof(IHybridCacheSerializer<double>), json);
        add(registered);
        services = registered.BuildServiceProvider();
        cache = services.GetRequiredService<HybridCache>();
    }

    public async ValueTask DisposeAsync()
    {
        await services.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_value_is_computed_once_until_it_is_set_or_removed()
    {
        Assert.Equal((1, 1, 2), (await GetAsync("a"), await GetAsync("a"), await GetAsync("A")));
        await cache.SetAsync("a", 10);
        Assert.Equal(10, await GetAsync("a"));
        await cache.RemoveAsync(["a", "missing"]);
        Assert.Equal((3, 2), (await GetAsync("a"), await GetAsync("A")));
    }

    [Fact]
    public async Task A_tag_removes_its_entries_and_the_wildcard_all()
    {
        Assert.Equal((1, 2, 3), (await GetAsync("a", "red"), await GetAsync("b", "red", "blue"), await GetAsync("c")));
        await cache.RemoveByTagAsync("blue");
        Assert.Equal((1, 4, 3), (await GetAsync("a", "red"), await GetAsync("b", "red", "blue"), await GetAsync("c")));
        await cache.RemoveByTagAsync("*");
        Assert.Equal((5, 6), (await GetAsync("a", "red"), await GetAsync("c")));
    }

    [Fact]
    public async Task Concurrent_misses_share_a_computation_that_outlives_a_cancelled_caller()
    {
        using var first = new CancellationTokenSource();
        TaskCompletionSource started = new(), release = new();
        var cancelled = cache.GetOrCreateAsync("a", ComputeAsync, cancellationToken: first.Token).AsTask();
        await started.Task;
        var others = Enumerable.Range(0, 10).Select(_ => cache.GetOrCreateAsync("a", ComputeAsync).AsTask()).ToArray();

        await first.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        release.SetResult();
        Assert.All(await Task.WhenAll(others), value => Assert.Equal(1, value));

        async ValueTask<int> ComputeAsync(CancellationToken token)
        {
            started.TrySetResult();
            await release.Task.WaitAsync(token);
            return Interlocked.Increment(ref computed);
        }
    }

    [Fact]
    public async Task Concurrent_misses_share_a_computation_even_if_they_write_nothing()
    {
        var options = new HybridCacheEntryOptions
        {
            Flags = HybridCacheEntryFlags.DisableLocalCacheWrite | HybridCacheEntryFlags.DisableDistributedCacheWrite,
        };
        TaskCompletionSource started = new(), release = new();
        var first = cache.GetOrCreateAsync("a", ComputeAsync, options).AsTask();
        await started.Task;
        var second = cache.GetOrCreateAsync("a", ComputeAsync, options).AsTask();
        release.SetResult();
        Assert.Equal((1, 1, 2), (await first, await second, await GetAsync("a")));

        async ValueTask<int> ComputeAsync(CancellationToken token)
        {
            started.TrySetResult();
            await release.Task.WaitAsync(token);
            return Interlocked.Increment(ref computed);
        }
    }

    [Fact]
    public async Task The_computation_is_cancelled_with_its_last_caller()
    {
        using var caller = new CancellationTokenSource();
        var started = new TaskCompletionSource<CancellationToken>();
        var call = cache.GetOrCreateAsync("a", ComputeAsync, cancellationToken: caller.Token).AsTask();
        var computation = await started.Task;

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Poll.UntilAsync(() => computation.IsCancellationRequested);

        async ValueTask<int> ComputeAsync(CancellationToken token)
        {
            started.SetResult(token);
            await Task.Delay(Timeout.Infinite, token);
            return 0;
        }
    }

    [Fact]
    public async Task A_failure_reaches_the_caller_and_is_not_cached()
    {
        await Assert.ThrowsAsync<FormatException>(() => cache.GetOrCreateAsync<int>("a", _ => throw new FormatException()).AsTask());
        Assert.Equal(1, await GetAsync("a"));
    }

    [Fact]
    public async Task Callers_get_copies_unless_the_type_is_immutable()
    {
        (await cache.GetOrCreateAsync("list", _ => new ValueTask<List<int>>([1]))).Add(2);
        Assert.Equal([1], await cache.GetOrCreateAsync("list", _ => new ValueTask<List<int>>([])));
        Assert.Same(await FrozenAsync(), await FrozenAsync());

        ValueTask<Frozen> FrozenAsync() => cache.GetOrCreateAsync("frozen", _ => new ValueTask<Frozen>(new Frozen(1)));
    }

    [Fact]
    public async Task Null_text_bytes_tuples_and_own_serializers_survive()
    {
        await RoundTripAsync<List<int>?>(null, []);
        await RoundTripAsync("ü", "");
        await RoundTripAsync("", "other");
        await RoundTripAsync<byte[]>([0, 255], []);
        await RoundTripAsync((1, "one"), (0, ""));
        await RoundTripAsync<List<(int, string)>>([(7, "nested")], []);
        await RoundTripAsync(new Custom(7), new Custom());

        async Task RoundTripAsync<T>(T value, T other)
        {
            var key = $"{computed++}";
            await cache.SetAsync(key, value);
            Assert.Equal(value, await cache.GetOrCreateAsync(key, _ => new ValueTask<T>(other)));
        }
    }

    [Fact]
    public async Task A_delegate_in_a_field_beside_properties_is_left_out()
    {
        await cache.SetAsync("a", new WithCallback { Number = 7, Callback = () => 1 });
        var found = await cache.GetOrCreateAsync("a", _ => new ValueTask<WithCallback>(new WithCallback()));
        Assert.Equal(new WithCallback { Number = 7 }, found);
    }

    [Fact]
    public async Task Json_options_among_the_keyed_services_apply() =>
        Assert.Equal(double.NaN, await cache.GetOrCreateAsync("a", _ => ValueTask.FromResult(double.NaN)));

    [Fact]
    public async Task Flags_switch_the_caches_and_the_computation_off()
    {
        var uncached = HybridCacheEntryFlags.DisableLocalCache | HybridCacheEntryFlags.DisableDistributedCache;
        Assert.Equal(0, await GetWithAsync(HybridCacheEntryFlags.DisableUnderlyingData));
        Assert.Equal((1, 2), (await GetWithAsync(uncached), await GetWithAsync(uncached)));
        Assert.Equal(3, await GetWithAsync(HybridCacheEntryFlags.DisableDistributedCache));
        Assert.Equal(3, await GetWithAsync(HybridCacheEntryFlags.DisableUnderlyingData));

        ValueTask<int> GetWithAsync(HybridCacheEntryFlags flags) =>
            cache.GetOrCreateAsync("a", _ => new ValueTask<int>(++computed), new() { Flags = flags });
    }

    [Fact]
    public async Task An_entry_expires_and_an_overlong_key_is_not_cached()
    {
        await cache.SetAsync("a", -1, new() { Expiration = TimeSpan.FromMilliseconds(100) });
        await Poll.UntilAsync(async () => await GetAsync("a") > 0);
        Assert.NotEqual(await GetAsync(new string('k', 1025)), await GetAsync(new string('k', 1025)));
    }

    private ValueTask<int> GetAsync(string key, params string[] tags) =>
        cache.GetOrCreateAsync(key, _ => new ValueTask<int>(++computed), tags: tags);

    [ImmutableObject(true)]
    private sealed record Frozen(int Number);

    private sealed record WithCallback
    {
        public Func<int>? Callback;

        public int Number { get; init; }
    }

    // JSON would lose the number.
    private sealed record Custom : IHybridCacheSerializer<Custom>
    {
        private readonly byte number;

        public Custom()
        {
        }

        internal Custom(byte number) => this.number = number;

        public Custom Deserialize(ReadOnlySequence<byte> source) => new(source.FirstSpan[0]);

        public void Serialize(Custom value, IBufferWriter<byte> target) => target.Write([value.number]);
    }
}

public sealed class MicrosoftHybridCacheContract() : HybridCacheContract(services => services.AddHybridCache());

public sealed class LutraHybridCacheContract(RunningStore store) : HybridCacheContract(services =>
    services.AddSingleton<ILutraClient>(store.Node).AddLutraHybridCache(HybridCacheTests.Patient($"{Guid.NewGuid()}/")));
