using System.Security.Cryptography;
using Lutra.Extensions.Tests.Support;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Clients;

public sealed class ApplicationPrefixTests(RunningStore own) : IClassFixture<RunningStore>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly Action<IServiceCollection>[] Services =
    [
        services => services.AddLutraCache(),
        services => services.AddLutraHybridCache(options => options.StoreTimeout = Minute),
        services => services.AddLutraOutputCache(storeTimeout: Minute),
        services => services.AddLutraDistributedLocks(),
        services => services.AddDataProtection().PersistKeysToLutra(),
        services => services.AddScheduledJob<Idle>("jobs/cleanup", "@yearly"),
        services => services.AddLeaderService<Idle>("leaders/idle"),
    ];

    [Fact]
    public async Task Each_service_refuses_a_client_that_has_not_chosen_and_names_the_empty_prefix_first()
    {
        foreach (var service in Services)
        {
            using var host = Build(prefix: null, service);
            var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
            Assert.Matches("\"Prefix\": \"\" in the section \"lutra\".*\"shop/\".*abandon", refused.Message);
        }

        using var named = Build(prefix: null, services => services.AddLutraCache(options => options.Prefix = "own/"));
        await named.StartAsync();
    }

    [Fact]
    public async Task An_empty_or_given_prefix_keeps_the_keys_and_a_wrapped_client_keeps_its_prefix()
    {
        using var deployed = Build("", Services[0]);
        await deployed.Services.GetRequiredService<IDistributedCache>().SetStringAsync("kept", "1");
        Assert.True(await own.Node.ExistsAsync("cache/kept"));

        using var named = Build("other/", services => services.AddLutraCache(options => options.Prefix = "cache/"));
        Assert.Equal("1", await named.Services.GetRequiredService<IDistributedCache>().GetStringAsync("kept"));

        using var wrapped = Build("wrapped", Services[0], services => services.AddSingleton<ILutraClient>(new OlderClient(own.Node)));
        await wrapped.Services.GetRequiredService<IDistributedCache>().SetStringAsync("kept", "1");
        Assert.True(await own.Node.ExistsAsync("wrapped/cache/kept"));
    }

    [Fact]
    public async Task All_services_are_below_the_prefix_and_settings_there_skip_their_keys()
    {
        using var host = Build("shop/", [.. Services, services => services.AddStateMachine<StateMachines.Journal, string, int>("shop/j")]);
        await host.StartAsync();
        var (services, store) = (host.Services, host.Services.GetRequiredService<ILutraClient>());
        await services.GetRequiredService<IDistributedCache>().SetStringAsync("a", "1");
        await services.GetRequiredService<HybridCache>().SetAsync("a", 1, tags: ["tag"]);
        await services.GetRequiredService<IOutputCacheStore>().EvictByTagAsync("tag", default);
        await services.GetRequiredService<Replicated<StateMachines.Journal, string, int>>().SubmitAsync("a");
        services.GetDataProtector("test").Protect("a");
        await using var held = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("locks/a");
        Assert.Null(await store.Locks.TryAcquireAsync("locks/a"));
        Assert.Null(await store.Locks.TryAcquireAsync("shop/locks/a"));
        await Poll.UntilAsync(async () => await store.ExistsAsync("shop/jobs/cleanup.schedule"));
        await Poll.UntilAsync(async () => await store.Elections.LeaderAsync("leaders/idle") is not null);

        string[] folders = ["cache", "data-protection", "hybrid-cache", "j", "jobs", "leaders", "locks", "output-cache"];
        Assert.Equal(folders, await store.ListAsync("shop/").Select(key => key.KeyText().Split('/')[1]).Distinct().ToArrayAsync());
        var preview = await store.PreviewSettingsAsync("shop/", """{"cache":{"size":5},"jobs":{"a.schedule":"@daily"}}""", prune: true);
        Assert.Equal(2, preview.Changes.Count);
        Assert.NotNull(await preview.TryApplyAsync());
        using var settings = new ConfigurationManager();
        settings.AddLutra(store, "shop/");
        Assert.Equal(["5", "@daily"], settings.AsEnumerable().Select(each => each.Value).OfType<string>().Order(StringComparer.Ordinal));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("remote/")]
    [InlineData("embedded/")]
    public async Task Locks_and_the_hybrid_cache_work_when_sessions_have_filled_the_quota(string prefix)
    {
        const int Quota = 1 << 20;
        await own.SetQuotaAsync(prefix, Quota);
        using var host = Build(prefix, services =>
        {
            services.AddLutraCache(options => options.Prefix = $"{prefix}cache/");
            services.AddLutraHybridCache(options => (options.Prefix, options.StoreTimeout) = ($"{prefix}hybrid/", Minute));
            if (prefix == "embedded/")
                services.AddSingleton<ILutraClient>(own.Node);
        });

        for (var page = 0; page < 50; page++)
            await host.Services.GetRequiredService<HybridCache>().SetAsync($"{page}", RandomNumberGenerator.GetBytes(30_000));
        Assert.InRange(await BytesAsync($"{prefix}hybrid/"), Quota / 8, Quota / 4);

        var sessions = host.Services.GetRequiredService<IDistributedCache>();
        var full = await Assert.ThrowsAsync<LutraException>(async () =>
        {
            for (var session = 0; session < 50; session++)
                await sessions.SetAsync($"{session}", RandomNumberGenerator.GetBytes(30_000));
        });
        Assert.Equal(LutraError.QuotaExceeded, full.Error);
        Assert.InRange(await BytesAsync(prefix), Quota * 0.9, Quota * 1.15);
        await using var held = await own.Node.Locks.AcquireAsync($"{prefix}locks/a");
        var cache = host.Services.GetRequiredService<HybridCache>();
        await cache.SetAsync("0", "new");
        Assert.Equal("new", await cache.GetOrCreateAsync("0", _ => ValueTask.FromResult("new")));
    }

    private async Task<double> BytesAsync(string prefix) => (await own.Node.ListAsync(prefix).ToArrayAsync()).Sum(key => key.Value.Length);

    private IHost Build(string? prefix, params Action<IServiceCollection>[] services)
    {
        var builder = Hosts.Create(("lutra:Endpoints", own.Address), ("lutra:Timeout", "2m"), ("lutra:Prefix", prefix));
        builder.AddLutraClient("lutra");
        Array.ForEach(services, add => add(builder.Services));
        return builder.Build();
    }

    private sealed class Idle : ILeaderService, IScheduledJob
    {
        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);

        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
