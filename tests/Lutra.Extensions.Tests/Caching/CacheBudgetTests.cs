using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Lutra.Extensions.Tests.Support;
using Lutra.Server;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

public sealed class CacheBudgetTests : IAsyncLifetime
{
    private const long Quota = 8 << 20;

    private readonly byte[] value = new byte[100_000];
    private readonly string address = $"localhost:{LoopbackPorts.Next()}";
    private LutraNode node = null!;

    public async ValueTask InitializeAsync()
    {
        new Random(1).NextBytes(value);
        node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, QuotaBytes = Quota });
        await node.WaitUntilReadyAsync();
    }

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Beyond_the_shared_budget_values_stay_in_memory_and_are_still_invalidated()
    {
        await using CacheReplica one = new(node, sizeLimit: 700_000), other = new(node, sizeLimit: 700_000), late = new(node);
        for (var visit = 0; visit < 100; visit++)
        {
            var replica = visit % 2 == 0 ? one : other;
            await replica.GetAsync($"{visit}", value);
            await replica.SetPageAsync($"{visit}", value);
        }

        Assert.InRange(await BytesAsync("hybrid-cache/"), Quota / 16, Quota / 8);
        Assert.InRange(await BytesAsync("output-cache/"), 300_000, 700_000);
        await (await node.Locks.AcquireAsync("locks/a")).DisposeAsync();
        for (var page = 0; page < 10; page++)
            await late.SetPageAsync($"late/{page}", value);
        Assert.InRange(await BytesAsync("output-cache/"), 700_000, Quota / 8);
        Assert.Equal(value, await late.Pages.GetAsync("late/9", default));
        Assert.Equal(value, await other.GetAsync<byte[]>("99", []));

        await one.Values.RemoveAsync("99");
        await one.Pages.EvictByTagAsync("tag", default);
        Assert.Null(await late.Pages.GetAsync("late/9", default));
        Assert.Empty(await other.GetAsync<byte[]>("99", []));
    }

    [Fact]
    public async Task The_quota_of_a_server_already_limits_the_first_value()
    {
        await using var small = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, QuotaBytes = 4 * value.Length });
        await small.WaitUntilReadyAsync();
        await using var server = await LutraServer.StartAsync(small, new LutraServerOptions { Address = address });
        await using var client = PatientClient.Connect(address);
        await using var replica = new CacheReplica(client);

        await replica.Values.SetAsync("first", value);

        Assert.False(await small.ExistsAsync("hybrid-cache/e/first"));
    }

    [Fact]
    public async Task Values_are_stored_although_the_status_call_hangs()
    {
        await using var replica = new CacheReplica(new HangingStatus(node), options => options.StoreTimeout = TimeSpan.FromSeconds(1));
        await Poll.UntilAsync(async () =>
        {
            await replica.Values.SetAsync("key", value);
            return await node.ExistsAsync("hybrid-cache/e/key");
        });
    }

    [Fact]
    public async Task History_counts_until_it_is_compacted_and_live_entries_after_that()
    {
        await using var replica = new CacheReplica(node);
        for (var set = 0; set < 20; set++)
            await replica.Values.SetAsync($"{Math.Min(set, 5)}", value);
        Assert.False(await node.ExistsAsync("hybrid-cache/e/5"));

        await node.CompactAsync(node.Revision);
        await Poll.UntilAsync(async () =>
        {
            await replica.Values.SetAsync("5", value);
            return await node.ExistsAsync("hybrid-cache/e/5");
        });
        for (var set = 0; set < 20; set++)
            await replica.Values.SetAsync($"more/{set}", value);
        Assert.InRange(await BytesAsync("hybrid-cache/"), 600_000, Quota / 8);
    }

    [Fact]
    public async Task Invalidations_stop_adding_history_and_still_take_effect()
    {
        await using CacheReplica one = new(node), other = new(node);
        await other.GetAsync("key", "old");
        await Poll.UntilAsync(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(key => one.Values.RemoveAsync($"{key}".PadRight(1000)).AsTask()));
            return !await node.ExistsAsync("hybrid-cache/changed");
        });
        Assert.InRange(node.Revision.Value * 1000, Quota / 16, Quota / 2);
        await one.Values.RemoveAsync("key");
        await Poll.UntilAsync(async () => await other.GetAsync("key", "new") == "new");

        await Poll.UntilAsync(async () =>
        {
            await node.CompactAsync((await node.PutAsync("order", "taken")).Revision);
            await one.Values.RemoveAsync("key");
            return (await node.GetAsync("hybrid-cache/changed"))?.Text() == "kkey";
        });
    }

    [Fact]
    public async Task Metrics_show_lookups_size_and_a_limit_that_follows_the_quota_of_a_server()
    {
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });
        await using var client = PatientClient.Connect(address);
        await using var replica = new CacheReplica(client, options => options.Prefix = "measured/");
        var seen = new ConcurrentDictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == "Lutra.Cache")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, amount, tags, _) =>
        {
            if (tags is [{ Value: "measured/" }])
                seen.AddOrUpdate(instrument.Name, amount, (_, sum) => instrument.IsObservable ? amount : sum + amount);
        });
        listener.Start();

        for (var lookup = 0; lookup < 3; lookup++)
            await replica.GetAsync("key", value);
        await Poll.UntilAsync(() =>
        {
            listener.RecordObservableInstruments();
            return seen["lutra.cache.limit"] == Quota / 8 && seen["lutra.cache.size"] > value.Length;
        });
        Assert.Equal((2, 1), (seen["lutra.cache.hits"], seen["lutra.cache.misses"]));
    }

    [Theory]
    [InlineData("cache/", 30, true)]
    [InlineData("cache/", 10, false)]
    [InlineData("orders/", 30, false)]
    public async Task Doctor_names_a_cache_that_crowds_the_store(string prefix, int entries, bool isNamed)
    {
        await Task.WhenAll(Enumerable.Range(0, entries).Select(entry => node.PutAsync(Do.Put($"{prefix}{entry}", value)).AsTask()));
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });
        using var http = new HttpClient();
        var report = "";
        await Poll.UntilAsync(async () =>
            (report = await http.GetStringAsync($"http://{address}/doctor/cluster")).Contains(prefix, StringComparison.Ordinal));
        Assert.Equal(isNamed, report.Contains("cache_size", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_distributed_cache_has_no_budget_and_throws_when_the_store_is_full()
    {
        await using var services = new ServiceCollection().AddSingleton<ILutraClient>(node).AddLutraCache().BuildServiceProvider();
        var sessions = services.GetRequiredService<IDistributedCache>();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(session => sessions.SetAsync($"{session}", value)));
        Assert.Equal(20, await node.ListAsync("cache/").CountAsync());
        await node.ChangeAlarmAsync(new Alarm(0, AlarmKind.NoSpace), raises: true);
        await Assert.ThrowsAsync<LutraException>(() => sessions.SetAsync("one more", [1]));
    }

    private ValueTask<long> BytesAsync(string prefix) => node.ListAsync(prefix).Select(found => (long)found.Value.Length).SumAsync();

    private sealed class HangingStatus(ILutraClient store) : OlderClient(store)
    {
        public override ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<NodeStatus>().Task);
    }
}
