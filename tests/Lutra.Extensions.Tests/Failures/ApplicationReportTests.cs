using System.Collections.Concurrent;
using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Stores;
using Lutra.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Lutra.Extensions.Tests.Failures;

/// <summary>An application with settings, a view, a watch and a leader service, as the user of one prefix on a real server.</summary>
public sealed class ApplicationReportTests : IAsyncLifetime
{
    // The settings, the view's watch and its probe, the plain watch, and the service that waits in its election.
    private const int Loops = 5;

    private static readonly Permission Shop = new(PermissionKind.ReadWrite, KeyRange.Prefix("shop/"u8.ToArray()));

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-reports-").FullName;
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";
    private readonly ReportClock clock = new();
    private readonly ListLoggerProvider log = new();
    private readonly ConcurrentQueue<string> audit = [];
    private readonly CancellationTokenSource ending = new();
    private LutraNode node = null!;
    private LutraServer? server;
    private LutraClient client = null!;
    private IHost? host;

    public async ValueTask InitializeAsync()
    {
        var options = new LutraNodeOptions { Directory = folder, SegmentSizeBytes = 4 * 1024 * 1024, BcryptCost = 4 };
        node = await LutraNode.StartAsync(options, line => audit.Enqueue(line.Message));
        await node.WaitUntilReadyAsync();
        AuthChange[] accounts =
        [
            new AddUser("root", "root"), new GrantRole("root", "root"), new AddRole("shop"), new GrantPermission("shop", Shop),
            new AddUser("shop", "hunter2"), new GrantRole("shop", "shop"), new EnableAuth(),
        ];
        foreach (var change in accounts)
            await node.Users.ChangeAsync(change);
        await StartServerAsync();
        client = Connect("hunter2");
        new ClientFailures(clock, report => log.Lines.Enqueue(report.Message)).AttachTo(client);
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        await StartServerAsync();
        await (host?.StopAsync() ?? Task.CompletedTask);
        host?.Dispose();
        await client.DisposeAsync();
        await StopServerAsync();
        await node.DisposeAsync();
        ending.Dispose();
        log.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task An_outage_is_reported_with_its_cause_after_30_seconds_and_so_is_its_end()
    {
        await StartApplicationAsync();
        await StopServerAsync();
        await Poll.UntilAsync(() => clock.FailingLoops == Loops);
        await Poll.ValueAsync(CheckHealthAsync, health => health.Description!.Contains(address, StringComparison.Ordinal));
        Assert.Empty(ClientFailures.Of(client).Current);

        clock.Advance(TimeSpan.FromSeconds(30));
        await UntilLoggedAsync("The settings of 'shop/app/' are not current", "The view of 'shop/view/' receives no", "Watches receive no");
        await UntilLoggedAsync("'shop/leader' cannot run");
        Assert.All(ClientFailures.Of(client).Current, failure => Assert.Contains(address, failure, StringComparison.Ordinal));

        await StartServerAsync();
        await UntilLoggedAsync("The settings are current.", "'shop/view/' receives changes again", "Watches receive changes again");
        await UntilLoggedAsync("'shop/leader' can run here again");
        await Poll.ValueAsync(CheckHealthAsync, health => health.Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Restarts_of_the_server_and_idle_watches_are_not_reported()
    {
        await StartApplicationAsync();
        for (var restart = 0; restart < 2; restart++)
        {
            await StopServerAsync();
            await Poll.UntilAsync(() => clock.FailingLoops >= Loops - 1);
            clock.Advance(TimeSpan.FromSeconds(29));
            Assert.Empty(ClientFailures.Of(client).Current);
            await StartServerAsync();
            await Poll.UntilAsync(() => clock.FailingLoops == 0);
        }

        clock.Advance(TimeSpan.FromDays(1));
        await Poll.ValueAsync(CheckHealthAsync, health => health.Status == HealthStatus.Healthy);
        Assert.DoesNotContain(log.Lines, line => line.Contains("for now", StringComparison.Ordinal));
        Assert.DoesNotContain(log.Lines, line => line.Contains("current", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_lost_permission_degrades_the_health_check_at_once_and_until_it_is_granted_again()
    {
        await StartApplicationAsync();
        await node.Users.ChangeAsync(new RevokeRole("shop", "shop"));
        await UntilLoggedAsync("The settings of 'shop/app/' are not current", "The view of 'shop/view/' receives no", "cannot run");

        var health = await Poll.ValueAsync(CheckHealthAsync, health => health.Status != HealthStatus.Unhealthy);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("the user 'shop', and the request was for the prefix \"shop/app/\"", health.Description, StringComparison.Ordinal);

        await node.Users.ChangeAsync(new GrantRole("shop", "shop"));
        await UntilLoggedAsync("The settings are current.", "'shop/view/' receives changes again", "'shop/leader' can run here again");
        await Poll.ValueAsync(CheckHealthAsync, health => health.Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_job_outside_the_prefix_of_its_user_is_reported()
    {
        await StartHostAsync(builder => builder.Services.AddScheduledJob<Idle>("jobs/cleanup", TimeSpan.FromSeconds(1)));
        await UntilLoggedAsync("'jobs/cleanup' cannot run");

        var health = await Poll.ValueAsync(CheckHealthAsync, health => health.Status != HealthStatus.Unhealthy);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("user 'shop', and the request was for the prefix \"jobs/cleanup/\".", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Optional_settings_that_are_not_reloaded_report_a_failure_once_and_leave_the_health_check_alone()
    {
        var options = new LutraConfigurationOptions { Optional = true, OnReloadError = failure => log.Lines.Enqueue(failure.Message) };
        await StartHostAsync(builder => builder.Configuration.AddLutra(client, "other/", options));
        await UntilLoggedAsync("The optional settings of 'other/' were not read");
        clock.Advance(TimeSpan.FromDays(1));
        Assert.Empty(ClientFailures.Of(client).Current);
    }

    [Fact]
    [CheckTier]
    public async Task A_frozen_store_is_reported_although_its_watches_stay_open()
    {
        await StartApplicationAsync();
        await using var root = PatientClient.Connect(address, user: new ClientCredentials("root", "root"));
        const ulong FirstTakeoverOfAStandby = 0x1234_5678_0000_0001;
        var freeze = new Alarm(FirstTakeoverOfAStandby, AlarmKind.Corrupt);
        await root.AlarmAsync(AlarmAction.Activate, freeze, default);

        // The probes of the settings and of the view.
        await Poll.UntilAsync(() => clock.FailingLoops == 2);
        clock.Advance(TimeSpan.FromSeconds(30));
        await UntilLoggedAsync("The settings of 'shop/app/' are not current", "The view of 'shop/view/' receives no");

        await root.AlarmAsync(AlarmAction.Deactivate, freeze, default);
        await UntilLoggedAsync("The settings are current.", "'shop/view/' receives changes again");
    }

    [Fact]
    public async Task A_watch_of_a_store_that_came_back_empty_is_failing_until_the_store_reaches_its_revision()
    {
        await node.Users.ChangeAsync(new DisableAuth());
        var reached = (await node.PutAsync("shop/a", "old")).Revision;
        await using var watch = client.WatchAsync("shop/", ending.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        var next = watch.MoveNextAsync();
        await StopServerAsync();
        await node.DisposeAsync();
        node = await LutraNode.StartInMemoryAsync();
        await StartServerAsync();

        await Poll.UntilAsync(() => ((IRemoteClient)client).Fault?.Contains("store was replaced", StringComparison.Ordinal) is true);
        clock.Advance(TimeSpan.FromSeconds(30));
        await UntilLoggedAsync("the store was replaced");

        Assert.Equal(reached, (await node.PutAsync("shop/a", "missed")).Revision);
        await node.PutAsync("shop/a", "new");
        await next;
        Assert.Equal("new", Assert.Single(watch.Current.Events).Current.Text());
        await UntilLoggedAsync("Watches receive changes again");
    }

    [Fact]
    public async Task A_refusal_that_the_caller_gets_is_not_also_reported()
    {
        await Assert.ThrowsAsync<LutraException>(async () => await client.ViewAsync("other/"));
        await Assert.ThrowsAsync<LutraException>(async () => await client.ListAndWatchAsync("other/").FirstAsync());
        await Assert.ThrowsAsync<LutraException>(async () => await client.WatchAsync("other/").FirstAsync());
        Assert.Empty(ClientFailures.Of(client).Current);
        Assert.Empty(log.Lines);
    }

    [Fact]
    public async Task The_health_check_of_a_user_with_one_prefix_is_not_audited_as_a_denial()
    {
        await StartHostAsync(_ => { });
        await Poll.ValueAsync(CheckHealthAsync, health => health.Status == HealthStatus.Healthy);

        await Assert.ThrowsAsync<LutraException>(async () => await client.PutAsync("other", ""));
        await Poll.UntilAsync(() => audit.Any(IsDenial));
        Assert.Contains("KV/Put", audit.First(IsDenial), StringComparison.Ordinal);

        static bool IsDenial(string line) => line.Contains("denied at", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_refusal_names_the_user_and_the_keys_but_not_the_password(LutraTransport transport)
    {
        await using var shop = Connect("hunter2", transport);
        await using var stale = Connect("hunter1", transport);
        const string Request = "The client uses the user 'shop', and the request was for";
        var transaction = shop.Transaction().If(When.Missing("a")).Then(Do.Put("a", "secret"), Do.DeletePrefix("b/"));
        Assert.EndsWith($"{Request} the key \"a\".", await RefusalAsync(shop.PutAsync("a", "secret")), StringComparison.Ordinal);
        Assert.EndsWith(
            $"{Request} the key \"a\", the prefix \"b/\".", await RefusalAsync(transaction.RunAsync()), StringComparison.Ordinal);
        Assert.EndsWith($"{Request} the prefix \"c/\".", await RefusalAsync(shop.WatchAsync("c/").FirstAsync()), StringComparison.Ordinal);
        Assert.EndsWith($"{Request} all keys.", await RefusalAsync(shop.ListAsync("").FirstAsync()), StringComparison.Ordinal);

        var login = await RefusalAsync(stale.GetAsync("shop/a"));
        Assert.EndsWith("The client uses the user 'shop'.", login, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", login, StringComparison.Ordinal);

        static async Task<string> RefusalAsync<T>(ValueTask<T> call) => (await Assert.ThrowsAsync<LutraException>(call.AsTask)).Message;
    }

    private LutraClient Connect(string password, LutraTransport transport = LutraTransport.Grpc) => new(new LutraClientOptions
    {
        Endpoints = [Endpoints.Parse(address)],
        Credentials = new ClientCredentials("shop", password),
        Transport = transport,
        Prefix = "",
    });

    private async Task StartServerAsync() => server ??= await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });

    private async Task StopServerAsync()
    {
        await server!.DisposeAsync();
        server = null;
    }

    private async Task StartHostAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Hosts.Create();
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton<ILutraClient>(client).AddHealthChecks().AddLutra();
        configure(builder);
        host = builder.Build();
        await host.StartAsync();
    }

    private async Task StartApplicationAsync()
    {
        await node.PutAsync("shop/app/Name", "otter");
        await node.Elections.CampaignAsync("shop/leader", "another replica");
        await StartHostAsync(builder =>
        {
            builder.Configuration.AddLutra(client, "shop/app/", new LutraConfigurationOptions
            {
                ReloadOnChange = true,
                OnReloadError = failure => log.Lines.Enqueue(failure.Message),
                OnReloadResumed = () => log.Lines.Enqueue("The settings are current."),
            });
            builder.Services.AddLeaderService<Idle>("shop/leader", options =>
            {
                options.TimeToLive = TimeSpan.FromMinutes(10);
                options.RestartDelay = TimeSpan.FromMilliseconds(100);
            });
        });
        await client.ViewAsync("shop/view/");
        var watch = client.WatchAsync("shop/idle/", ending.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        _ = watch.MoveNextAsync().AsTask();
        await Poll.UntilAsync(async () => (await node.Locks.StatusAsync("shop/leader")).Waiters.Count == 1);
    }

    private async Task<HealthReportEntry> CheckHealthAsync() =>
        (await host!.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"];

    private Task UntilLoggedAsync(params string[] texts) => Poll.UntilAsync(
        () => texts.All(text => log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal))), () => string.Join('\n', log.Lines));

    private sealed class Idle : ILeaderService, IScheduledJob
    {
        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
