using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>JSON options are set once, and serve calls, views and caches.</summary>
public sealed partial class RegisteredJsonTests(RunningStore running)
{
    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter<DayOfWeek>() },
    };

    private readonly string prefix = $"{Guid.NewGuid()}/";

    [Theory]
    [InlineData("client")]
    [InlineData("node in place of the client")]
    [InlineData("own")]
    public async Task Calls_views_and_caches_use_the_options_of_the_host(string kind)
    {
        var builder = Hosts.Create(("Lutra:Endpoints", running.Address), ("Lutra:Prefix", prefix), ("Lutra:Timeout", "2m"));
        builder.AddLutraClient("Lutra").AddLutraJson(Options);
        builder.Services.AddLutraHybridCache(cache => cache.StoreTimeout = TimeSpan.FromMinutes(1));
        if (kind == "own")
            builder.Services.AddSingleton<ILutraClient>(_ => Client.LutraClient.Connect(running.Address));
        else if (kind != "client")
            builder.Services.AddLutraNode(node => node.InMemory = true);
        using var host = builder.Build();

        // A registered store has them before the start, when programs seed their data.
        var store = host.Services.GetRequiredService<ILutraClient>();
        if (kind == "own")
            await host.StartAsync();
        var key = $"{prefix}visits/a";
        await store.PutJsonAsync(key, new Visit(DayOfWeek.Monday));
        Assert.Equal("""{"week_day":"Monday"}""", (await store.GetAsync(key))!.Text());
        Assert.Equal(new(DayOfWeek.Monday), await store.GetJsonAsync<Visit>(key));
        if (kind != "own")
            await host.StartAsync();

        await store.UpdateJsonAsync<Visit>(key, old => new(old!.WeekDay + 1));
        await store.UpdateAsync([key], keys => keys.PutJson(key, new Visit(keys.GetJson<Visit>(key)!.WeekDay + 1)));
        Assert.Equal("""{"week_day":"Wednesday"}""", (await store.GetAsync(key))!.Text());
        await using var view = await store.ViewJsonAsync<Visit>($"{prefix}visits/");
        Assert.Equal(DayOfWeek.Wednesday, view["a"].WeekDay);

        await store.PutJsonAsync(key, DayOfWeek.Friday, TimeSpan.FromHours(1));
        Assert.Equal(DayOfWeek.Saturday, await store.UpdateJsonAsync<DayOfWeek>(key, old => old + 1));
        Assert.Equal(DayOfWeek.Saturday, (await store.GetAsync(key))!.Json(store.JsonTypeOf<DayOfWeek>()));

        await host.Services.GetRequiredService<HybridCache>().SetAsync("visit", new Visit(DayOfWeek.Sunday));
        await Poll.UntilAsync(async () => await store.ListAsync($"{prefix}hybrid-cache/")
            .AnyAsync(entry => entry.Text().Contains("""{"week_day":"Sunday"}""", StringComparison.Ordinal)));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Options_read_what_was_stored_with_the_defaults_and_leave_other_stores_alone(bool isGenerated)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutJsonAsync("a", new Stay { Nights = 2, Guest = "Ann" });
        node.UseJson(isGenerated ? StayJson.Default.Options : JsonSerializerOptions.Web);
        await node.UpdateJsonAsync<Stay>("a", old => old);
        Assert.Equal("""{"guest":"Ann","nights":2}""", (await node.GetAsync("a"))!.Text());
        Assert.Equal("Guest", running.Node.JsonTypeOf<Stay>().Properties[0].Name);
    }

    private sealed record Visit(DayOfWeek WeekDay);

    internal sealed class Stay
    {
        public int Nights;

        public string? Guest { get; set; }
    }

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(Stay))]
    private sealed partial class StayJson : JsonSerializerContext;
}
