using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Lutra.Settings.Rollouts;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Configuration;

/// <summary>An application never sees settings that its options refuse.</summary>
public sealed class BadSettingTests(RunningStore running) : IDisposable
{
    private readonly LutraNode store = running.Node;
    private readonly string prefix = $"{Guid.NewGuid()}/";
    private readonly RolloutStore rollout = new(running.Node, $"rollouts/{Guid.NewGuid()}/");
    private readonly ConcurrentQueue<string> errors = [];
    private readonly List<IHost> hosts = [];

    public void Dispose() => hosts.ForEach(host => host.Dispose());

    [Theory]
    [InlineData("Shop/Max", "hunter2", "'Shop:Max' cannot be bound to Shop.")]
    [InlineData("Shop/Max", "70001", "'Shop:Max' fails the validation of Shop.")]
    [InlineData("Eu/Max", "hunter2", "'Eu:Max' cannot be bound to Shop 'eu'.")]
    [InlineData("Logging/LogLevel/Default", "hunter2", "'Logging:LogLevel:Default' cannot be bound to LoggerFilterOptions.")]
    public async Task A_refused_change_is_named_without_its_value_and_waits_for_its_correction(string key, string value, string told)
    {
        await SetAsync("Shop/Max", "100");
        var host = await StartAsync();
        await store.Transaction().Then(Do.Put(prefix + key, value), Do.Put($"{prefix}Shop/Name", "new")).RunAsync();
        var health = await UntilAsync(host, HealthStatus.Degraded);
        Assert.Contains($"The setting {told}", health);
        Assert.DoesNotContain(value, health);
        ((IConfigurationRoot)host.Services.GetRequiredService<IConfiguration>()).Reload();
        Assert.Equal((100, null), (ShopOf(host).Max, ShopOf(host).Name));

        await SetAsync(key, "5");
        await UntilAsync(host, HealthStatus.Healthy);
        await Poll.UntilAsync(() => ShopOf(host).Name == "new");
    }

    [Fact]
    public async Task A_rule_across_two_options_is_tried_if_it_reads_the_other_from_its_factory()
    {
        await store.ApplySettingsAsync(prefix, """{ "Shop": { "Max": 100 }, "Order": { "Size": 50 } }""");
        var host = await StartAsync();
        await SetAsync("Shop/Max", "10");
        Assert.Contains("'Shop:Max' fails the validation of Order.", await UntilAsync(host, HealthStatus.Degraded));
        Assert.Equal(100, ShopOf(host).Max);

        await store.ApplySettingsAsync(prefix, """{ "Shop": { "Max": 500 }, "Order": { "Size": 200 } }""");
        await Poll.UntilAsync(() => host.Services.GetRequiredService<IOptionsMonitor<Order>>().CurrentValue.Size == 200);
    }

    [Theory]
    [InlineData("Cart", "Cart")]
    [InlineData("Gift", "Cart 'gift'")]
    public async Task A_rule_across_two_options_is_tried_with_the_new_values_of_both(string section, string options)
    {
        await store.ApplySettingsAsync(prefix, $$"""{ "Shop": { "Max": 100 }, "{{section}}": { "Size": 50 } }""");
        var host = await StartAsync();
        await SetAsync("Shop/Max", "10");
        Assert.Contains($"'Shop:Max' fails the validation of {options}.", await UntilAsync(host, HealthStatus.Degraded));
        Assert.Equal(100, ShopOf(host).Max);

        await SetAsync("Shop/Max", "60");
        await Poll.UntilAsync(() => ShopOf(host).Max == 60);
    }

    [Fact]
    public async Task Options_that_are_derived_from_others_are_tried_too()
    {
        await store.ApplySettingsAsync(prefix, """{ "Shop": { "Max": 100 }, "Half": { "Size": -1 } }""");
        var host = await StartAsync();
        await SetAsync("Shop/Max", "1");
        Assert.Contains("'Shop:Max' fails the validation of Cart 'half'.", await UntilAsync(host, HealthStatus.Degraded));
    }

    [Fact]
    public async Task Options_that_are_only_computed_from_others_are_tried_too()
    {
        await SetAsync("Shop/Max", "100");
        var host = await StartAsync();
        await SetAsync("Shop/Max", "13");
        Assert.Contains("'Shop:Max' fails the validation of Computed.", await UntilAsync(host, HealthStatus.Degraded));
    }

    [Fact]
    public async Task Options_that_are_first_read_for_a_trial_do_not_keep_its_settings()
    {
        await SetAsync("Eu/Max", "100");
        var host = await StartAsync();
        await store.ApplySettingsAsync(prefix, """{ "Shop": { "Max": 500 }, "Gift": { "Size": 400 } }""");
        await UntilAsync(host, HealthStatus.Degraded);
        Assert.Equal(1, host.Services.GetRequiredService<IOptions<Shop>>().Value.Max);
    }

    [Theory]
    [InlineData("Order/Rates/eu")]
    [InlineData("Order/Steps/0")]
    public async Task A_bad_element_is_refused_if_the_binder_is_strict(string key)
    {
        await SetAsync(key, "5");
        var host = await StartAsync();
        await SetAsync(key, "1,000");
        Assert.Contains($"'{key.Replace('/', ':')}' cannot be bound to Order.", await UntilAsync(host, HealthStatus.Degraded));
    }

    [Fact]
    public async Task Options_are_protected_between_the_build_of_a_host_and_its_start()
    {
        await SetAsync("Shop/Max", "100");
        var first = await StartAsync(Options(rollout.Prefix));
        await UntilReportedAsync(ReplicaReport.Ready);
        await first.StopAsync();
        await SetAsync("Shop/Max", "1,000");
        Assert.Equal(100, ShopOf(Build(Options(rollout.Prefix))).Max);
    }

    [Fact]
    public async Task A_host_without_any_service_of_Lutra_is_protected_too()
    {
        await SetAsync("Shop/Max", "100");
        hosts.Add(new HostBuilder()
            .ConfigureAppConfiguration(configuration => configuration.AddLutra(store, prefix, Options()))
            .ConfigureServices(services => services.AddOptions<Shop>().BindConfiguration("Shop")).Build());
        await SetAsync("Shop/Max", "1,000");
        await Poll.UntilAsync(() => !errors.IsEmpty);
        Assert.Equal(100, ShopOf(hosts[0]).Max);
    }

    [Fact]
    public async Task A_provider_that_is_added_to_a_running_host_is_protected_too()
    {
        await SetAsync("Shop/Max", "100");
        var host = await StartAsync(add: _ => { });
        ((IConfigurationBuilder)host.Services.GetRequiredService<IConfiguration>()).AddLutra(store, prefix, Options());
        await SetAsync("Shop/Max", "1,000");
        await UntilAsync(host, HealthStatus.Degraded);
        Assert.Equal(100, ShopOf(host).Max);
    }

    [Fact]
    public async Task Required_settings_are_never_empty_except_at_a_start_in_Development_or_with_an_embedded_node()
    {
        Assert.Contains("lutra apply", (await Assert.ThrowsAsync<LutraException>(() => StartAsync())).Message);
        var embedded = await StartAsync(add: each => each.AddLutra(store, prefix, Options()));
        IHost[] empty = [await StartAsync(environment: Environments.Development), embedded];
        foreach (var host in empty)
            Assert.Contains("has no settings", await UntilAsync(host, HealthStatus.Degraded));

        await SetAsync("Shop/Max", "100");
        foreach (var host in empty)
            await UntilAsync(host, HealthStatus.Healthy);
        await store.DeletePrefixAsync(prefix);
        await UntilAsync(empty[0], HealthStatus.Degraded);
        Assert.Equal(100, ShopOf(empty[0]).Max);
    }

    [Fact]
    public async Task Refused_settings_fail_a_start_unless_they_are_optional()
    {
        await SetAsync("Shop/Max", "70001");
        Assert.Contains("'Shop:Max'", (await Assert.ThrowsAsync<LutraException>(() => StartAsync())).Message);
        var host = await StartAsync(add: each => each.AddLutra(store, prefix, optional: true));
        await UntilAsync(host, HealthStatus.Degraded);
        Assert.Equal(1, ShopOf(host).Max);
    }

    [Theory]
    [InlineData("Shop/Max")]
    [InlineData("Logging/LogLevel/Default")]
    public async Task A_rollout_names_the_revision_to_undo_and_a_new_replica_starts_on_the_last_good_settings(string key)
    {
        await SetAsync("Shop/Max", "100");
        var first = await StartAsync(Options(rollout.Prefix));
        await UntilReportedAsync(ReplicaReport.Ready);
        var bad = await SetAsync(key, "1,000x");
        await store.PutAsync($"unrelated/{prefix}", "");
        var failure = (await Poll.ValueAsync(() => rollout.ReadAsync(default), state => state.Failure is not null)).Failure!;
        Assert.Equal([bad.Value], failure.Undo);
        Assert.Contains(key.Replace('/', ':'), failure.Reason);

        var second = await StartAsync(Options(rollout.Prefix));
        Assert.Equal(100, ShopOf(second).Max);
        await UntilAsync(second, HealthStatus.Degraded);
        await UntilReportedAsync(ReplicaReport.Halted, ReplicaReport.Halted);

        await first.StopAsync();
        await SetAsync(key, "5");
        await UntilReportedAsync(ReplicaReport.Ready);
        Assert.Null((await rollout.ReadAsync(default)).Failure);
    }

    [Fact]
    public async Task After_a_compaction_a_halted_rollout_lets_a_reader_start_only_from_its_file_or_on_corrected_settings()
    {
        await using var own = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true });
        var folder = Directory.CreateTempSubdirectory("lutra-fallback-");
        var file = Path.Combine(folder.FullName, "settings.json");
        var keys = new RolloutStore(own, "rollouts/shop/");
        await own.PutAsync("shop/Extra", "");
        await keys.RecordGoodAsync((await own.PutAsync("shop/Max", "100")).Revision.Value, default);
        Assert.Equal("100", Read(file));
        var bad = (await own.PutAsync("shop/Max", "bad")).Revision.Value;
        await keys.RecordFailureAsync(new("other", "It crashed.", bad, [bad]), bad - 1, default);
        await own.CompactAsync(own.Revision);

        // Writing the same value again is no correction.
        await own.PutAsync("shop/Max", "bad");
        Assert.Equal("100", Read(file));
        Assert.Contains("Correct the settings", Assert.Throws<LutraException>(() => Read(null)).Message, StringComparison.Ordinal);
        await own.DeleteAsync("shop/Max");
        Assert.Null(Read(null));
        await own.CompactAsync((await own.PutAsync("shop/Max", "5")).Revision);
        Assert.Equal("5", Read(null));
        folder.Delete(recursive: true);

        string? Read(string? fallback)
        {
            using var configuration = new ConfigurationManager();
            configuration.AddLutra(own, "shop/", Options(keys.Prefix, fallback));
            return configuration["Max"];
        }
    }

    [Fact]
    public async Task A_change_that_no_replica_has_seen_is_refused_by_the_next_one_to_start()
    {
        await SetAsync("Shop/Max", "100");
        var first = await StartAsync(Options(rollout.Prefix));
        await UntilReportedAsync(ReplicaReport.Ready);
        await first.StopAsync();
        await SetAsync("Shop/Max", "1,000");
        Assert.Equal(100, ShopOf(await StartAsync(Options(rollout.Prefix))).Max);
        await Poll.ValueAsync(() => rollout.ReadAsync(default), state => state.Failure is not null);
    }

    [Fact]
    public async Task A_good_change_that_no_replica_saw_before_the_bad_one_is_the_last_good_one()
    {
        await SetAsync("Shop/Max", "100");
        var first = await StartAsync(Options(rollout.Prefix));
        await UntilReportedAsync(ReplicaReport.Ready);
        await first.StopAsync();
        await SetAsync("Shop/Max", "50");
        var bad = await SetAsync("Shop/Max", "1,000");

        var slow = Build(Options(rollout.Prefix));
        var second = await StartAsync(Options(rollout.Prefix));
        var failure = (await Poll.ValueAsync(() => rollout.ReadAsync(default), state => state.Failure is not null)).Failure!;
        Assert.Equal([bad.Value], failure.Undo);
        Assert.Equal((50, 100), (ShopOf(second).Max, ShopOf(slow).Max));

        await slow.StartAsync();
        await Poll.UntilAsync(() => ShopOf(slow).Max == 50);
    }

    [Fact]
    public async Task The_fallback_file_has_the_last_good_settings_for_a_start_without_the_store()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-fallback-");
        var options = Options(file: Path.Combine(folder.FullName, "settings.json"));
        await SetAsync("Shop/Max", "100");
        var host = await StartAsync(options);
        await SetAsync("Shop/Max", "200");
        await Poll.UntilAsync(() => ShopOf(host).Max == 200);
        await SetAsync("Shop/Max", "1,000");
        await UntilAsync(host, HealthStatus.Degraded);
        Assert.Equal(200, ShopOf(await StartAsync(options)).Max);

        var nowhere = Endpoints.ParseList($"localhost:{LoopbackPorts.Next()}");
        await using var down = new LutraClient(new() { Endpoints = nowhere, ConnectTimeout = TimeSpan.Zero });
        Assert.Equal(200, ShopOf(await StartAsync(add: each => each.AddLutra(down, prefix, options))).Max);
        folder.Delete(recursive: true);
    }

    private static Shop ShopOf(IHost host) => host.Services.GetRequiredService<IOptionsMonitor<Shop>>().CurrentValue;

    private static async Task<string?> UntilAsync(IHost host, HealthStatus status)
    {
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        return (await Poll.ValueAsync(() => checks.CheckHealthAsync(), health => health.Status == status)).Entries["lutra"].Description;
    }

    private LutraConfigurationOptions Options(string? reportsUnder = null, string? file = null) => new()
    {
        ReloadOnChange = true,
        Rollout = reportsUnder,
        FallbackFile = file,
        OnReloadError = error => errors.Enqueue(error.Message),
    };

    private async Task<Revision> SetAsync(string key, string value) => (await store.PutAsync(prefix + key, value)).Revision;

    private async Task UntilReportedAsync(params string[] states)
    {
        var request = await rollout.RequestReportsAsync(default);
        await Poll.ValueAsync(
            () => rollout.ReadReplicasAsync(exceptKey: null, default),
            reports => reports.Select(each => each.Answers >= request ? each.State : "").SequenceEqual(states));
    }

    private async Task<IHost> StartAsync(
        LutraConfigurationOptions? options = null, string? environment = null, Action<IConfigurationBuilder>? add = null)
    {
        var host = Build(options, environment, add);
        await host.StartAsync();
        return host;
    }

    private IHost Build(LutraConfigurationOptions? options, string? environment = null, Action<IConfigurationBuilder>? add = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment ?? Environments.Production });
        (add ?? (each => each.AddLutra(running.Address, prefix, options ?? Options())))(builder.Configuration);
        builder.Logging.AddConfiguration(builder.Configuration.GetSection("Logging"));
        builder.Services.AddOptions<Shop>().BindConfiguration("Shop").ValidateDataAnnotations().ValidateOnStart();
        builder.Services.Configure<Shop>("eu", builder.Configuration.GetSection("Eu"));
        builder.Services.AddOptions<Order>().BindConfiguration("Order", binder => binder.ErrorOnUnknownConfiguration = true)
            .Validate<IOptionsFactory<Shop>>((order, shop) => order.Size == 0 || order.Size <= shop.Create("").Max);
        builder.Services.AddOptions<Cart>().BindConfiguration("Cart")
            .Validate<IOptionsMonitor<Shop>>((cart, shop) => cart.Size == 0 || cart.Size <= shop.CurrentValue.Max);
        builder.Services.AddSingleton<IValidateOptions<Cart>, GiftRule>().AddOptions<Cart>("gift").BindConfiguration("Gift");
        builder.Services.AddOptions<Cart>("half").BindConfiguration("Half")
            .PostConfigure<IOptionsMonitor<Shop>>((cart, shop) => cart.Size = cart.Size < 0 ? shop.CurrentValue.Max / 2 : 1)
            .Validate(cart => cart.Size > 0);
        builder.Services.AddOptions<Computed>().Validate(computed => computed.Max != 13)
            .Configure<IServiceProvider>((own, all) => own.Max = all.GetRequiredService<IOptionsMonitor<Shop>>().CurrentValue.Max);
        builder.Services.AddOptions<Unused>().BindConfiguration("Unused").Validate(_ => false);
        builder.Services.AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        hosts.Add(builder.Build());
        return hosts[^1];
    }

    private sealed class Unused;

    private sealed class Computed
    {
        public int Max { get; set; }
    }

    private sealed class Cart
    {
        public int Size { get; set; }
    }

    private sealed class GiftRule(IOptions<Shop> shop) : IValidateOptions<Cart>
    {
        public ValidateOptionsResult Validate(string? name, Cart options) => name == "gift" && options.Size > 0
            && options.Size > shop.Value.Max ? ValidateOptionsResult.Fail("too large") : ValidateOptionsResult.Success;
    }

    private sealed class Order
    {
        public int Size { get; set; }

        public Dictionary<string, int> Rates { get; } = [];

        public List<int> Steps { get; } = [];
    }

    private sealed class Shop
    {
        [Range(1, 1000)]
        public int Max { get; set; } = 1;

        public string? Name { get; set; }
    }
}
