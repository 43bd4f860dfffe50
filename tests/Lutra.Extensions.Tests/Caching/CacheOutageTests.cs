using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

public sealed class CacheOutageTests
{
    [Fact]
    public async Task After_one_timeout_no_call_waits_for_the_store()
    {
        using var replicas = new Replicas(2);
        var alone = replicas.Build(0, builder => builder.Configuration["Lutra:RequestTimeout"] = "10m");
        var store = alone.Services.GetRequiredService<ILutraClient>();
        await using var replica = new CacheReplica(store, options => options.StoreTimeout = TimeSpan.FromMilliseconds(50));
        Assert.Equal(1, await replica.GetAsync("key", 1));

        Task[] calls =
        [
            replica.Values.SetAsync("key", 2).AsTask(), replica.Values.RemoveAsync("key").AsTask(), replica.GetAsync("key", 3).AsTask(),
            replica.Pages.GetAsync("page", default).AsTask(), replica.Pages.EvictByTagAsync("tag", default).AsTask(),
        ];
        Assert.All(calls, call => Assert.True(call.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task A_program_that_ends_waits_for_its_deferred_invalidations()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var client = new CuttableClient(node);
        var job = new CacheReplica(client);
        await job.Values.SetAsync("key", "old");
        client.IsCut = true;
        await job.Values.RemoveAsync("key");

        var ending = job.DisposeAsync();
        client.IsCut = false;
        await ending;
        Assert.False(await node.ExistsAsync("hybrid-cache/e/key"));
    }

    [Theory]
    [InlineData(0, "old")]
    [InlineData(1001, "new")]
    public async Task Invalidations_take_effect_after_the_outage_and_too_many_clear_the_caches(int further, string unrelated)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var client = new CuttableClient(node);
        await using CacheReplica cut = new(client), other = new(node);
        foreach (var key in (string[])["set", "removed", "unrelated"])
            Assert.Equal(await cut.GetAsync(key, "old"), await other.GetAsync(key, "not computed"));
        await other.SetPageAsync("page", [1]);

        client.IsCut = true;
        await cut.Values.SetAsync("set", "new");
        await cut.Values.RemoveAsync(Enumerable.Repeat("further", further).Prepend("removed"));
        await cut.Pages.EvictByTagAsync("tag", default);
        Assert.Equal(("new", "new", "old"), await ReadAsync(cut));
        Assert.Equal(("old", "old", "old"), await ReadAsync(other));

        client.IsCut = false;
        await Poll.UntilAsync(async () => await other.Pages.GetAsync("page", default) is null);
        Assert.Equal(("new", "new", unrelated), await ReadAsync(other));

        static async Task<(string, string, string)> ReadAsync(CacheReplica replica) =>
            (await replica.GetAsync("set", "new"), await replica.GetAsync("removed", "new"), await replica.GetAsync("unrelated", "new"));
    }
}
