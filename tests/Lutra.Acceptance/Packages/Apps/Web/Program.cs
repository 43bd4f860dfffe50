// Uses the client and each host extension once.
using Lutra;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;

var builder = WebApplication.CreateBuilder(args);
builder.Configuration["store:Prefix"] = "web/";
builder.AddLutraClient("store");
builder.Services.AddHealthChecks().AddLutra();
builder.Services.AddLutraCache();
builder.Services.AddLutraDistributedLocks();
builder.Services.AddDataProtection().PersistKeysToLutra();
builder.Services.AddLeaderService<Announcer>("announcer");
builder.Services.AddStateMachine<Sum, int, int>("sum/");

var app = builder.Build();
var store = app.Services.GetRequiredService<ILutraClient>();
builder.Configuration.AddLutra(store, "settings/", optional: true, reloadOnChange: true);

app.MapHealthChecks("/health");
app.MapGet("/setting", () => app.Configuration["Leader"] ?? "");
app.MapGet("/visit", () => store.UpdateAsync("visits", old => old + "x"));
app.MapGet("/update", () => store.UpdateAsync(["a", "b"], keys => keys.Exists("a")));
app.MapGet("/sum", (Replicated<Sum, int, int> sum) => sum.SubmitAsync(7));
app.MapGet("/protect", (IDataProtectionProvider keys) => keys.CreateProtector("test").Unprotect(keys.CreateProtector("test").Protect("secret")));
app.MapGet("/cache", async (IDistributedCache cache, IDistributedLockProvider locks) =>
{
    await using var handle = await locks.AcquireLockAsync("locks/cache");
    await cache.SetStringAsync("name", "otter", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
    return await cache.GetStringAsync("name");
});
app.MapGet("/watch", async () =>
{
    byte[] key = [0xfb, 0xff];
    await using var lease = await store.HoldLeaseAsync();
    await using var held = await store.Locks.AcquireAsync("locks/watch");
    await using var watch = store.ListAndWatchAsync(KeyRange.Prefix(key)).GetAsyncEnumerator();
    await watch.MoveNextAsync();
    await store.Transaction().If(held.IsHeld).Then(new PutOperation(key, new byte[300_000], lease.Id)).Else(Do.Get("visits")).RunAsync();
    await watch.MoveNextAsync();
    return watch.Current.Events[0].Current.Value.Length;
});
app.Run();

internal sealed class Announcer(ILutraClient store) : ILeaderService
{
    public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        await store.PutAsync("settings/Leader", "elected", cancellationToken: cancellationToken);
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}

internal sealed class Sum : IStateMachine<int, int>
{
    public int Total { get; set; }

    public int Apply(int command, CommandContext context) => Total += command;
}
