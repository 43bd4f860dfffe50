using System.Collections.Concurrent;
using System.Globalization;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.Views;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>These tests compact, so they have a store of their own.</summary>
public sealed class LiveViewTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string prefix = $"{Guid.NewGuid()}/";

    [Theory]
    [ClassData(typeof(StoreKinds))]
    public async Task A_caller_reads_its_own_writes_and_handlers_see_whole_transactions(string kind)
    {
        await using var client = StoreKinds.Open(store, kind);
        await client.PutAsync($"{prefix}a", "1");
        await using var view = await client.ViewAsync(prefix);
        var (before, seen) = (view.Snapshot, new ConcurrentQueue<string>());
        view.Changed += _ => throw new InvalidOperationException("A handler fails.");
        view.Changed += change => seen.Enqueue($"{change.Key} {change.Value} {change.IsRemoved} {string.Concat(view.Keys)}");

        var written = await client.Transaction().Then(Do.Delete($"{prefix}a"), Do.Put($"{prefix}b", "2")).RunAsync();
        await view.WaitForAsync(written.Revision);
        Assert.Equal(["a 1 True b", "b 2 False b"], seen);
        Assert.Equal("1", before["a"]);
        await view.WaitForAsync((await client.PutAsync("elsewhere", "1")).Revision);
    }

    [Fact]
    public async Task A_value_that_cannot_be_parsed_is_missing_until_it_is_corrected()
    {
        await store.Node.PutAsync($"{prefix}a", "1");
        await using var view = await store.Node.ViewAsync(prefix, found => int.Parse(found.Text(), CultureInfo.InvariantCulture));
        await view.WaitForAsync((await store.Node.PutAsync($"{prefix}a", "one")).Revision);
        Assert.Empty(view);
        Assert.IsType<FormatException>(view.Errors["a"]);

        await view.WaitForAsync((await store.Node.PutAsync($"{prefix}a", "2")).Revision);
        Assert.Equal((2, 0), (view["a"], view.Errors.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outage_shows_as_staleness_and_the_view_recovers_after_a_compaction(bool lacksProgress)
    {
        var client = new CuttableClient(store.Node) { LacksProgress = lacksProgress };
        await store.Node.PutAsync($"{prefix}a", "1");
        await using var view = await client.ViewAsync(prefix);
        await view.WaitForAsync((await store.Node.PutAsync("elsewhere", "1")).Revision);

        client.IsCut = true;
        await store.Node.DeleteAsync($"{prefix}a");
        var since = TimeProvider.System.GetTimestamp();
        await store.Node.CompactAsync((await store.Node.PutAsync($"{prefix}b", "2")).Revision);
        await Poll.UntilAsync(() => client.HasBrokenWatch && view.Staleness > TimeSpan.FromSeconds(Tier.Pick(1.1, 2)));
        Assert.False(IsFresherThanDeletion());
        Assert.Equal(["a"], view.Keys);

        client.IsCut = false;
        await Poll.UntilAsync(IsFresherThanDeletion);
        Assert.Equal(["b"], view.Keys);

        bool IsFresherThanDeletion() => TimeProvider.System.GetElapsedTime(since) > view.Staleness;
    }

    [Fact]
    public async Task A_replaced_store_may_have_another_value_at_the_same_revision()
    {
        await using LutraNode first = await LutraNode.StartInMemoryAsync(), second = await LutraNode.StartInMemoryAsync();
        await first.PutAsync($"{prefix}a", "old");
        await second.PutAsync($"{prefix}a", "new");
        var client = new CuttableClient(first);
        await using var view = await client.ViewAsync(prefix);

        // The view reaches this revision only once its watch has begun.
        await view.WaitForAsync((await first.PutAsync("elsewhere", "1")).Revision);

        client.Replacement = second;
        await first.StopAsync();
        await Poll.UntilAsync(() => view["a"] == "new");
    }

    [Fact]
    public async Task A_lookup_allocates_nothing()
    {
        await store.Node.PutAsync($"{prefix}a", "1");
        await using var view = await store.Node.ViewAsync(prefix);
        Assert.Contains(0, Enumerable.Range(0, 10).Select(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var isRight = view.TryGetValue("a", out var value) && value == view["a"] && !view.ContainsKey("b");
            return isRight ? GC.GetAllocatedBytesForCurrentThread() - before : -1;
        }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_view_ends_with_its_store(bool isEmbedded)
    {
        ILutraClient client = isEmbedded ? await LutraNode.StartInMemoryAsync() : store.Connect();
        var view = await client.ViewAsync(prefix);
        await client.DisposeAsync();
        await Poll.UntilAsync(() => FollowerSet.Of(client).IsEmpty);
        await Assert.ThrowsAsync<LutraException>(() => view.WaitForAsync(new Revision(long.MaxValue)).AsTask());
    }

    [Fact]
    public async Task Waiting_ends_when_the_view_is_disposed_or_the_store_stops()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var (disposed, stopped) = (await node.ViewAsync(prefix), await node.ViewAsync(prefix));
        Task[] waiting = [disposed.WaitForAsync(new Revision(100)).AsTask(), stopped.WaitForAsync(new Revision(100)).AsTask()];

        await disposed.DisposeAsync();
        await Assert.ThrowsAsync<LutraException>(() => waiting[0]);
        await node.StopAsync();
        await Assert.ThrowsAsync<LutraException>(() => waiting[1]);
        await stopped.DisposeAsync();
    }
}
