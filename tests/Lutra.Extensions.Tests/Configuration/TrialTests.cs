using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Configuration;

/// <summary>The trial of options stops no host whose stored settings are good.</summary>
public sealed class TrialTests(RunningStore running)
{
    private readonly LutraNode store = running.Node;
    private readonly string prefix = $"{Guid.NewGuid()}/";
    private readonly ListLoggerProvider log = new();

    [Fact]
    public async Task Options_that_need_a_request_stop_nothing_and_still_refuse_what_cannot_be_bound()
    {
        await store.PutAsync($"{prefix}Pool/Min", "20");
        var builder = Builder(prefix);
        builder.Services.AddOptions<Pool>().BindConfiguration("Pool").Configure(_ => throw new InvalidOperationException("No request."));
        using var host = builder.Build();
        await store.PutAsync($"{prefix}Pool/Min", "30");
        await Poll.UntilAsync(() => builder.Configuration["Pool:Min"] == "30");

        await store.PutAsync($"{prefix}Pool/Min", "1,000");
        await UntilLoggedAsync("The setting 'Pool:Min' cannot be bound to Pool.");
        Assert.Equal("30", builder.Configuration["Pool:Min"]);
    }

    [Theory]
    [InlineData("step")]
    [InlineData("validator")]
    [InlineData("both")]
    public async Task A_setting_that_makes_the_options_use_a_service_stops_no_start(string user)
    {
        await store.PutAsync($"{prefix}Pool/Min", "20");
        var builder = Builder(prefix);
        var options = builder.Services.AddSingleton(new Request()).AddOptions<Pool>().BindConfiguration("Pool");
        _ = user switch
        {
            "step" => options.Configure<Request>((pool, request) => pool.Name = pool.Min > 0 ? request.Tenant!.Trim() : null),
            "validator" => options.Validate<Request>((pool, request) => pool.Min == 0 || request.Tenant is not null),
            _ => options.Configure<Request>((pool, request) => pool.Name = request.Tenant)
                .Validate(pool => pool.Min == 0 || pool.Name is not null),
        };
        using var host = builder.Build();
        await host.StartAsync();
        host.Services.GetRequiredService<Request>().Tenant = "otters";
        Assert.Equal(20, host.Services.GetRequiredService<IOptions<Pool>>().Value.Min);
    }

    [Fact]
    public async Task A_new_replica_keeps_to_the_good_settings_of_a_rollout_although_its_options_take_a_service()
    {
        await store.PutAsync($"{prefix}Pool/Min", "20");
        using var first = await StartAsync();
        await Poll.UntilAsync(async () => await store.ExistsAsync($"rollouts/{prefix}good"));
        await store.PutAsync($"{prefix}Pool/Min", "-1");
        await Poll.UntilAsync(async () => await store.ExistsAsync($"rollouts/{prefix}failure"));

        using var second = await StartAsync();
        Assert.Equal(20, second.Services.GetRequiredService<IOptions<Pool>>().Value.Min);

        async Task<IHost> StartAsync()
        {
            var builder = Builder();
            builder.Configuration.AddLutra(store, prefix, new LutraConfigurationOptions { Rollout = $"rollouts/{prefix}" });
            builder.Services.AddSingleton(new Request()).AddOptions<Pool>().BindConfiguration("Pool")
                .Configure<Request>((pool, request) => pool.Name = request.Tenant).Validate(pool => pool.Min >= 0);
            var host = builder.Build();
            await host.StartAsync();
            return host;
        }
    }

    [Fact]
    public async Task A_refusal_names_its_cause_among_other_changes_of_the_same_options()
    {
        await store.ApplySettingsAsync(prefix, """{ "Pool": { "Max": 100, "Min": 10, "Name": "a", "Port": 1 } }""");
        var builder = Builder(prefix);
        builder.Services.AddOptions<Pool>().BindConfiguration("Pool")
            .Validate(pool => pool.Min < pool.Max, "Empty.").Validate(pool => pool.Name != "reserved", "Taken.");
        using var host = builder.Build();
        await store.ApplySettingsAsync(prefix, """{ "Pool": { "Max": 5, "Min": 1, "Name": "reserved", "Port": 2 } }""");
        await UntilLoggedAsync("The setting 'Pool:Name' fails the validation of Pool.");
    }

    [Fact]
    public async Task A_refusal_ends_when_a_change_under_another_prefix_makes_the_settings_fit()
    {
        await store.PutAsync($"{prefix}common/Pool/Min", "10");
        await store.PutAsync($"{prefix}shop/Pool/Max", "100");
        var builder = Builder($"{prefix}common/", $"{prefix}shop/");
        builder.Services.AddOptions<Pool>().BindConfiguration("Pool").Validate(pool => pool.Min < pool.Max);
        using var host = builder.Build();
        await store.PutAsync($"{prefix}common/Pool/Min", "500");
        await UntilLoggedAsync("'Pool:Min' fails");

        await store.PutAsync($"{prefix}shop/Pool/Max", "900");
        await Poll.UntilAsync(() => host.Services.GetRequiredService<IOptionsMonitor<Pool>>().CurrentValue is { Min: 500, Max: 900 });
        await UntilLoggedAsync("are current again");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refused_changes_of_two_prefixes_are_taken_once_they_fit_together(bool hasBrokenThird)
    {
        await store.PutAsync($"{prefix}a/Pool/Min", "10");
        await store.PutAsync($"{prefix}b/Pool/Port", "1");
        await store.PutAsync($"{prefix}c/Pool/Max", "20");
        var builder = Builder($"{prefix}a/", $"{prefix}b/", $"{prefix}c/");
        builder.Services.AddOptions<Pool>().BindConfiguration("Pool").Validate(pool => pool.Max == 2 * pool.Min);
        using var host = builder.Build();
        var pools = host.Services.GetRequiredService<IOptionsMonitor<Pool>>();
        Assert.Equal(10, pools.CurrentValue.Min);
        if (hasBrokenThird)
        {
            await store.PutAsync($"{prefix}b/Pool/Port", "1,000");
            await UntilLoggedAsync("'Pool:Port' cannot be bound");
        }

        await store.PutAsync($"{prefix}a/Pool/Min", "30");
        await UntilLoggedAsync("'Pool:Min' fails");
        await store.PutAsync($"{prefix}c/Pool/Max", "50");
        await UntilLoggedAsync("'Pool:Max' fails");
        Assert.Equal(("10", "20"), (builder.Configuration["Pool:Min"], builder.Configuration["Pool:Max"]));

        await store.PutAsync($"{prefix}c/Pool/Max", "60");
        await UntilLoggedAsync("a/' are current again");
        await UntilLoggedAsync("c/' are current again");
        await Poll.UntilAsync(() => pools.CurrentValue is { Min: 30, Max: 60, Port: 1 });
    }

    [Fact]
    public async Task Changes_of_two_prefixes_that_are_each_valid_alone_are_not_both_taken()
    {
        await store.Transaction().Then(Do.Put($"{prefix}a/Pool/Min", "10"), Do.Put($"{prefix}b/Pool/Max", "100")).RunAsync();
        var builder = Builder($"{prefix}a/", $"{prefix}b/");

        // If the two trials can run at once, they meet here. Each validates its settings twice.
        using var meeting = new Barrier(2);
        var waits = 0;
        builder.Services.AddOptions<Pool>().BindConfiguration("Pool").Validate(pool =>
        {
            if (pool is { Min: 50, Max: 100 } or { Min: 10, Max: 20 } && Interlocked.Increment(ref waits) <= 4)
                meeting.SignalAndWait(TimeSpan.FromMilliseconds(500));
            return pool.Min < pool.Max;
        });
        using var host = builder.Build();
        await store.Transaction().Then(Do.Put($"{prefix}a/Pool/Min", "50"), Do.Put($"{prefix}b/Pool/Max", "20")).RunAsync();
        await Poll.UntilAsync(() => TookBoth() || log.Lines.Any(line => line.Contains("fails the validation", StringComparison.Ordinal)));
        Assert.False(TookBoth());

        bool TookBoth() => (builder.Configuration["Pool:Min"], builder.Configuration["Pool:Max"]) is ("50", "20");
    }

    [Fact]
    public async Task A_host_whose_container_does_not_list_its_services_starts_and_is_told()
    {
        await store.PutAsync($"{prefix}Pool/Min", "20");
        var builder = Builder(prefix);
        builder.ConfigureContainer(new OpaqueContainers());
        using var host = builder.Build();
        Assert.Equal("20", builder.Configuration["Pool:Min"]);
        Assert.Single(log.Lines, line => line.Contains("Settings are not tried", StringComparison.Ordinal));
    }

    private HostApplicationBuilder Builder(params string[] prefixes)
    {
        var builder = Hosts.Create();
        builder.Logging.AddProvider(log);
        foreach (var each in prefixes)
            builder.Configuration.AddLutra(store, each, reloadOnChange: true);
        return builder;
    }

    private Task UntilLoggedAsync(string text) =>
        Poll.UntilAsync(() => log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)), () => string.Join('\n', log.Lines));

    private sealed class Request
    {
        public string? Tenant { get; set; }
    }

    private sealed class Pool
    {
        public int Min { get; set; }

        public int Max { get; set; }

        public string? Name { get; set; }

        public int Port { get; set; }
    }

    private sealed class OpaqueContainers : IServiceProviderFactory<IServiceCollection>
    {
        public IServiceCollection CreateBuilder(IServiceCollection services) => services;

        public IServiceProvider CreateServiceProvider(IServiceCollection containerBuilder) =>
            new Opaque(containerBuilder.BuildServiceProvider());
    }

    private sealed class Opaque(ServiceProvider inner) : IServiceProvider, IDisposable
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IServiceProviderIsService) ? null : inner.GetService(serviceType);

        public void Dispose() => inner.Dispose();
    }
}
