using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>Hosts with different code replace each other. They take snapshots only when they stop, as with a large state.</summary>
public sealed class DeploymentTests(RunningStore running) : JournalTest(running)
{
    private readonly ListLoggerProvider log = new();

    private interface ISale
    {
        int Tickets() => 1;
    }

    [Fact]
    public async Task A_deployment_that_stops_first_keeps_the_results_even_of_a_service_that_is_stopping()
    {
        var old = await StartAsync<Till, Sale>(services => services.AddHostedService<LastSale>());
        await old.Copy.SubmitAsync(new("ann"));
        await old.DisposeAsync();
        var next = await StartAsync<DearTill, Sale>();
        Assert.Equal(20, await next.RevenueAsync());
        await next.DisposeAsync();
        Assert.Equal((1, 0), (await SnapshotsAsync(), Logged("state machine")));
    }

    [Fact]
    public async Task A_deployment_that_starts_first_and_its_rollback_keep_the_results_and_report_the_differences()
    {
        var old = await StartAsync<Till, Sale>();
        await old.Copy.SubmitAsync(new("ann"));
        var next = await StartAsync<DearTill, Sale>();
        await old.DisposeAsync();
        await Poll.UntilAsync(async () => await next.RevenueAsync() == 10);
        Assert.Equal(HealthStatus.Degraded, await next.HealthAsync());

        await next.Copy.SubmitAsync(new("bob"));
        var back = await StartAsync<Till, Sale>();
        await next.DisposeAsync();
        await Poll.UntilAsync(async () => await back.RevenueAsync() == 22);
        Assert.Equal(2, Logged("reads that change the state"));
    }

    [Fact]
    public async Task A_copy_that_loads_while_a_snapshot_is_being_stored_is_compared_with_it()
    {
        var client = new SlowSnapshots(Store.Node);
        var old = await StartAsync<Till, Sale>(services => services.AddSingleton<ILutraClient>(client));
        await old.Copy.SubmitAsync(new("ann"));
        var stopping = old.Host.StopAsync();
        await Poll.UntilAsync(() => !old.Copy.Status.Current.HasChanged);
        var next = await StartAsync<DearTill, Sale>();
        client.Release.SetResult();
        await stopping;
        await Poll.UntilAsync(async () => await next.RevenueAsync() == 10);
    }

    [Fact]
    public async Task Hosts_that_stop_together_leave_a_snapshot_even_if_an_earlier_one_was_never_stored()
    {
        var client = new SlowSnapshots(Store.Node);
        client.Release.SetCanceled();
        var hosts = await Task.WhenAll(StartAsync<Till, Sale>(), StartAsync<Till, Sale>());
        var dying = Keep(await client.ReplicateAsync<Till, Sale, int>(Prefix, new() { SnapshotAfter = TimeSpan.FromMilliseconds(1) }));
        await dying.SubmitAsync(new("ann"));
        await Poll.UntilAsync(() => hosts.All(host => host.Copy.Status.Current is { HasUnsavedCommands: true, HasChanged: false }));
        await dying.DisposeAsync();
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        Assert.Equal(10, await (await StartAsync<DearTill, Sale>()).RevenueAsync());
    }

    [Fact]
    public async Task A_canary_that_has_differed_does_not_overwrite_the_results_of_the_others()
    {
        var (first, second) = (await StartAsync<Till, Sale>(), await StartAsync<Till, Sale>());
        var canary = await StartAsync<DearTill, Sale>();
        await first.Copy.SubmitAsync(new("ann"));
        await first.DisposeAsync();
        await second.Copy.SubmitAsync(new("bob"));
        await Poll.UntilAsync(async () => await canary.RevenueAsync() == 22);
        HallHost.Patient(canary.Copy.Status.Options);
        await canary.DisposeAsync();
        Assert.Equal((2, 0), (await SnapshotsAsync(), Logged("stops without a snapshot")));
        Assert.Equal(20, await (await StartAsync<DearTill, Sale>()).RevenueAsync());
    }

    [Fact]
    public async Task The_rollback_of_a_canary_revives_the_copies_that_its_command_has_stopped_and_reports_the_data_that_they_drop()
    {
        var (old, leaving) = (await StartAsync<Till, Sale>(), await StartAsync<Till, Sale>());
        var canary = await StartAsync<CountingTill, RenamedSale>();
        await canary.Copy.SubmitAsync(new("ann"));
        Assert.Contains("'CustomerId' where this code has 'Customer'", await FailureAsync(old.RevenueAsync));
        await leaving.DisposeAsync();
        Assert.Equal(0, await SnapshotsAsync());

        await canary.DisposeAsync();
        await Poll.UntilAsync(() => old.Copy.Status.Current.Failure is null);
        Assert.Equal((10, 1), (await old.RevenueAsync(), Logged("has data in the property 'Sales'")));
    }

    [Fact]
    public async Task A_renamed_command_stops_a_new_copy_and_each_advice_works()
    {
        await (await StartAsync<Till, Sale>()).Copy.SubmitAsync(new("ann"));
        Assert.Contains("[property: JsonPropertyName(\"Customer\")]", await FailureAsync(() => StartAsync<Till, RenamedSale>()));
        Assert.Equal(10, await (await StartAsync<Till, MappedSale>()).RevenueAsync());
        Assert.Equal(10, await (await StartAsync<Till, EitherSale>()).RevenueAsync());
    }

    [Fact]
    public async Task A_copy_that_ignores_an_added_property_of_a_command_goes_on_and_leaves_the_snapshot_to_an_earlier_submitter()
    {
        var (old, next) = (await StartAsync<Till, Sale>(), await StartAsync<Till, GroupSale>());
        await next.Copy.SubmitAsync(new("bob", Friends: 2));
        await old.Copy.SubmitAsync(new("ann"));
        HallHost.Patient(old.Copy.Status.Options);
        Assert.Equal((20, 1), (await old.RevenueAsync(), Logged("ignores the property 'Friends'")));
        await old.DisposeAsync();
        await next.DisposeAsync();
        Assert.Equal(40, await (await StartAsync<Till, Sale>()).RevenueAsync());
    }

    [Fact, CheckTier]
    public async Task A_host_stops_without_its_store_and_says_that_the_snapshot_is_missing()
    {
        var client = new CuttableClient(Store.Node);
        var old = await StartAsync<Till, Sale>(services => services.AddSingleton<ILutraClient>(client));
        await old.Copy.SubmitAsync(new("ann"));
        await old.RevenueAsync();
        client.IsCut = true;
        await old.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(1, Logged("did not respond in time"));
    }

    [Fact]
    public async Task An_Apply_that_has_run_for_a_minute_fails_the_health_check_and_does_not_keep_the_host_from_ending()
    {
        var replica = await StartAsync<Till, Sale>();
        await replica.Copy.SubmitAsync(new("ann"));
        Assert.Equal(0, replica.Copy.Status.ApplyBegan);
        var release = await replica.Copy.ReadAsync(till => till.Release = new());
        var submitted = replica.Copy.SubmitAsync(new("bob")).AsTask();
        try
        {
            await Poll.UntilAsync(() => replica.Copy.Status.ApplyBegan != 0);
            Assert.NotEqual(HealthStatus.Unhealthy, await replica.HealthAsync());
            replica.Copy.Status.ApplyBegan -= 60_000;
            Assert.Equal(HealthStatus.Unhealthy, await replica.HealthAsync());
            await replica.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(LutraError.OutcomeUnknown, (await Assert.ThrowsAsync<LutraException>(() => submitted)).Error);
        }
        finally
        {
            release.SetResult();
        }
    }

    private int Logged(string text) => log.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    private async Task<int> SnapshotsAsync() => (int)(await Store.Node.GetAsync(Prefix + "log/head"))!.Version - 1;

    private async Task<Replica<TTill, TSale>> StartAsync<TTill, TSale>(Action<IServiceCollection>? configure = null)
        where TTill : Till, new()
        where TSale : class, ISale
    {
        var builder = Hosts.Create();
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton<ILutraClient>(Store.Node).AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        builder.Logging.AddFilter("Microsoft", LogLevel.None);
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        configure?.Invoke(builder.Services);
        builder.Services.AddStateMachine<TTill, TSale, int>(Prefix, options => options.SnapshotAfter = Timeout.InfiniteTimeSpan);
        var replica = Keep(new Replica<TTill, TSale>(builder.Build()));
        await replica.Host.StartAsync();
        await replica.RevenueAsync();
        return replica;
    }

    private sealed record Replica<TTill, TSale>(IHost Host) : IAsyncDisposable
        where TTill : Till, new()
        where TSale : class, ISale
    {
        private Task? stopping;

        public Replicated<TTill, TSale, int> Copy { get; } = Host.Services.GetRequiredService<Replicated<TTill, TSale, int>>();

        public Task<int> RevenueAsync() => Copy.ReadAsync(till => till.Revenue).AsTask();

        public async Task<HealthStatus> HealthAsync() =>
            (await Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

        public async ValueTask DisposeAsync()
        {
            await (stopping ??= Host.StopAsync());
            await ((IAsyncDisposable)Host).DisposeAsync();
        }
    }

    private sealed record Sale(string Customer) : ISale;

    private sealed record RenamedSale(string CustomerId) : ISale;

    private sealed record MappedSale([property: JsonPropertyName("Customer")] string CustomerId) : ISale;

    private sealed record EitherSale(string? Customer, string? CustomerId) : ISale;

    private sealed record GroupSale(string Customer, int Friends) : ISale
    {
        public int Tickets() => 1 + Friends;
    }

    private class Till : IStateMachine<ISale, int>
    {
        public int Revenue { get; set; }

        [JsonIgnore]
        public TaskCompletionSource? Release { get; set; }

        public virtual int Apply(ISale command, CommandContext context)
        {
            Release?.Task.Wait();
            return Revenue += 10 * command.Tickets();
        }
    }

    private sealed class DearTill : Till
    {
        public override int Apply(ISale command, CommandContext context) => Revenue += 12;
    }

    private sealed class CountingTill : Till
    {
        public int Sales { get; set; }

        public override int Apply(ISale command, CommandContext context)
        {
            Sales++;
            return base.Apply(command, context);
        }
    }

    private sealed class LastSale(Replicated<Till, Sale, int> till) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => till.SubmitAsync(new("last"), cancellationToken).AsTask();
    }

    /// <summary>Holds up the chunks of every snapshot but the initial one.</summary>
    private sealed class SlowSnapshots(ILutraClient store) : OlderClient(store)
    {
        public TaskCompletionSource Release { get; } = new();

        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            if (transaction.Then is [PutOperation chunk] && chunk.Key.Span.IndexOf("/snapshots/1-"u8) < 0)
                await Release.Task.WaitAsync(cancellationToken);
            return await base.TransactAsync(transaction, options, cancellationToken);
        }
    }
}
