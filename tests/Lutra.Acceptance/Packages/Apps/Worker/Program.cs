using System.Reflection;
using Lutra;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Diagnostics.HealthChecks;

// An assembly does not load if it is older than the one that a library was compiled against.
foreach (var library in (string[])["Lutra.Protocol", "Lutra.Keyspace", "Lutra.Node", "Lutra.Extensions.Hosting"])
    Array.ForEach(Assembly.Load(library).GetReferencedAssemblies(), name => Assembly.Load(name));

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.ClearProviders();
builder.AddLutraNode();
builder.Services.AddHealthChecks().AddLutra();
builder.Services.AddLutraHybridCache();
builder.Services.AddLutraDistributedLocks();
builder.Services.AddDataProtection().PersistKeysToLutra();
using var host = builder.Build();
await host.StartAsync();
await host.Services.GetRequiredService<LutraNode>().WaitUntilReadyAsync();

await using (await host.Services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("lock"))
{
    var protector = host.Services.GetDataProtector("names");
    var cache = host.Services.GetRequiredService<HybridCache>();
    var name = await cache.GetOrCreateAsync("name", _ => ValueTask.FromResult(protector.Protect("otter")));
    var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
    Console.WriteLine($"{protector.Unprotect(name)} {health.Status}");
}

await host.StopAsync();
