using Lutra.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Caching;

public sealed class OutputCacheTests(RunningStore store)
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly SettableTime time = new();
    private readonly FakeTimeProvider clock = new();
    private readonly string url = $"http://localhost:{LoopbackPorts.Next()}";
    private readonly string prefix = $"{Guid.NewGuid()}/";

    [Fact]
    public async Task An_eviction_removes_the_responses_with_its_tag_even_if_the_tag_is_used_again()
    {
        var cache = Create();
        await cache.SetAsync("a", [1], ["red", "blue"], Hour, default);
        await cache.SetAsync("b", [2], ["red"], Hour, default);
        await cache.EvictByTagAsync("blue", default);
        await cache.SetAsync("c", [3], ["blue"], Hour, default);

        Assert.Null(await cache.GetAsync("a", default));
        Assert.Equal([2], await cache.GetAsync("b", default));
        Assert.Equal([3], await cache.GetAsync("c", default));
        time.Now += Hour;
        Assert.Null(await cache.GetAsync("b", default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_full_store_takes_evictions(bool hasLease)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var cache = Create(node);
        await cache.SetAsync("a", [1], ["red"], Hour, default);
        await cache.SetAsync("b", [2], ["blue"], Hour, default);
        if (hasLease)
            await cache.EvictByTagAsync("green", default);
        await node.ChangeAlarmAsync(new Alarm(0, AlarmKind.NoSpace), raises: true);

        await cache.EvictByTagAsync("red", default);
        Assert.Null(await cache.GetAsync("a", default));
        Assert.Equal([2], await cache.GetAsync("b", default));
    }

    [Fact]
    public async Task A_key_may_have_any_length_and_an_oversized_response_only_removes_the_old_one()
    {
        var (cache, key) = (Create(), new string('k', 100_000));
        await cache.SetAsync(key, [1], null, Hour, default);
        Assert.NotNull(await cache.GetAsync(key, default));
        await cache.SetAsync(key, new byte[2_000_000], null, Hour, default);
        Assert.Null(await cache.GetAsync(key, default));
    }

    [Theory]
    [InlineData("orders", 0, "1 2 2")]
    [InlineData("others", 0, "1 1 1")]
    [InlineData("others", 11, "1 2 2")]
    public async Task A_response_is_not_stored_if_its_tag_may_have_been_evicted_while_it_was_generated(
        string evicted, int minutes, string expected)
    {
        var (otherReplica, generated) = (Create(), 0);
        await using var app = App(store.Connect());
        app.MapGet("/", async () =>
        {
            if (++generated == 1)
            {
                await otherReplica.EvictByTagAsync(evicted, default);
                clock.Advance(TimeSpan.FromMinutes(minutes));
            }

            return generated;
        }).CacheOutput(policy => policy.Tag("orders"));
        await app.StartAsync();
        await otherReplica.EvictByTagAsync("orders", default);

        // One connection takes a request only after the previous one has ended, and so has stored its response.
        using var http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1 });
        Assert.Equal(expected, $"{await http.GetStringAsync(url)} {await http.GetStringAsync(url)} {await http.GetStringAsync(url)}");
    }

    [Fact]
    public async Task A_request_does_without_a_store_that_does_not_respond()
    {
        using var replicas = new Replicas(2);
        var alone = replicas.Build(0, builder => builder.Configuration["Lutra:RequestTimeout"] = "10m");
        await using var app = App(new OlderClient(alone.Services.GetRequiredService<ILutraClient>()), TimeSpan.FromMilliseconds(50));
        app.MapGet("/", () => true).CacheOutput();
        await app.StartAsync();

        using var http = new HttpClient();
        Assert.Equal("true", await http.GetStringAsync(url));
    }

    private WebApplication App(ILutraClient client, TimeSpan? timeout = null)
    {
        var builder = WebApplication.CreateSlimBuilder([$"--urls={url}", "--Logging:LogLevel:Default=None"]);
        builder.Services.AddSingleton(_ => client).AddSingleton<TimeProvider>(clock).AddLutraOutputCache(null, prefix, timeout ?? Hour);
        var app = builder.Build();
        app.UseOutputCache();
        return app;
    }

    private IOutputCacheStore Create(ILutraClient? client = null) => new ServiceCollection()
        .AddSingleton(client ?? store.Node).AddSingleton<TimeProvider>(time)
        .AddLutraOutputCache(null, prefix, Hour).BuildServiceProvider().GetRequiredService<IOutputCacheStore>();
}
