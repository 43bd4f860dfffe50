// A shop whose replicas are the cluster: there is no database and no Redis to run. Start three, and stop any one of them:
//   export Lutra__PeerSecret=$(./lutra cert secret) Lutra__Directory=$PWD/lutra-data
//   dotnet run --project samples/Shop -- --urls http://localhost:5001 --Lutra:Label=1 --Lutra:Address=localhost:7101 \
//       --Lutra:ClientAddress=localhost:7201
// The others have the same secret, and numbers that end in 2 and 3. The console is at http://localhost:7201/console.
// Then make a typo in a setting. No replica takes it, not even one that restarts, and the second command says what to undo:
//   ./lutra put settings/Shop/MaxPrice 1,000 --endpoints localhost:7201
//   ./lutra rollout status rollouts/shop/ --endpoints localhost:7201
using Lutra;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Options;
using Shop;

var builder = WebApplication.CreateSlimBuilder(args);
builder.AddLutraNode();
builder.AddLutraJson(ShopJson.Default.Options);
builder.AddLutraSettings("settings/", new LutraConfigurationOptions
{
    Optional = true,
    Rollout = "rollouts/shop/",
    FallbackFile = builder.Configuration["Lutra:Directory"] is { } directory ? Path.Combine(directory, "settings.json") : null,
});
builder.Services.AddLutraHybridCache();
builder.Services.AddLutraOutputCache();
builder.Services.AddLeaderService<Reporting>("leaders/reporting");
builder.Services.AddScheduledJob<Closing>("jobs/closing", "@daily");
builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToLutra();
builder.Services.AddHealthChecks().AddLutra();
builder.Services.AddOptions<ShopOptions>().BindConfiguration("Shop").Validate(shop => shop.MaxPrice > 0);
builder.Services.ConfigureHttpJsonOptions(options => options.SerializerOptions.TypeInfoResolverChain.Insert(0, ShopJson.Default));

var app = builder.Build();
var store = app.Services.GetRequiredService<ILutraClient>();
app.UseOutputCache();
app.MapGet("/alive", () => "yes");
app.MapHealthChecks("/ready");
app.MapGet("/limit", (IOptionsMonitor<ShopOptions> shop) => $"{shop.CurrentValue.MaxPrice}");

// Every replica has all products in memory. The routes await the view, so that the app listens even while there is no majority.
Task<LiveView<Product>> products = store.ViewJsonAsync<Product>("products/").AsTask();
app.MapGet("/products", async () => (await products).Snapshot);
app.MapPut("/products/{name}", async (string name, decimal price, IOptionsMonitor<ShopOptions> shop, CancellationToken aborted) =>
{
    if (price > shop.CurrentValue.MaxPrice)
        return "too dear";
    var written = await store.PutJsonAsync($"products/{name}", new Product(price), aborted);
    await (await products).WaitForAsync(written.Revision, aborted);
    return $"revision {written.Revision}";
});

// An order changes what both caches show, on all replicas.
app.MapPut("/orders/{customer}/{product}", async (string customer, string product, HybridCache cache, IOutputCacheStore responses) =>
{
    var written = await store.PutAsync($"orders/{customer}/{product}", "ordered");
    await cache.RemoveAsync($"basket/{customer}");
    await responses.EvictByTagAsync("orders", CancellationToken.None);
    return $"revision {written.Revision}";
});
app.MapGet("/orders/{customer}", async (string customer, HybridCache cache, CancellationToken aborted) =>
    await cache.GetOrCreateAsync($"basket/{customer}", token => NamesAsync($"orders/{customer}/", token), cancellationToken: aborted));
app.MapGet("/orders", async (CancellationToken aborted) => await NamesAsync("orders/", aborted))
    .CacheOutput(policy => policy.Tag("orders"));

app.MapGet("/report", async () => (await store.GetAsync("report"))?.Text() ?? "There is no report yet.");
app.Run();

ValueTask<string[]> NamesAsync(string prefix, CancellationToken cancellationToken) =>
    store.ListAsync(prefix, cancellationToken).Select(order => order.KeyText()[prefix.Length..]).ToArrayAsync(cancellationToken);
