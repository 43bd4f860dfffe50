using System.Globalization;
using System.Threading.Channels;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Leaders;

/// <summary>Runs are read in order, so a run that should not have happened shows in the place of the next expected one.</summary>
public sealed class ScheduledJobTests : IAsyncLifetime
{
    private const string Name = "jobs/report";
    private const string Key = "jobs/report.schedule";
    private const string Daily = "0 3 * * *";

    private readonly FakeTimeProvider time = new(At("03-01 12:00"));
    private readonly Channel<Started> runs = Channel.CreateUnbounded<Started>();
    private readonly List<IHost> hosts = [];
    private LutraNode node = null!;

    public async ValueTask InitializeAsync() => node = await LutraNode.StartInMemoryAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        await node.DisposeAsync();
    }

    [Fact]
    public async Task A_job_runs_once_for_all_replicas_and_not_again_at_a_deployment()
    {
        IHost[] old = [await StartAsync(Daily), await StartAsync(Daily), await StartAsync(Daily)];
        time.SetUtcNow(At("03-02 03:00"));
        await SucceedAsync("03-02 03:00");
        foreach (var host in old)
        {
            await StartAsync(Daily);
            await host.StopAsync();
        }

        time.SetUtcNow(At("03-03 03:00"));
        var second = await SucceedAsync("03-03 03:00");
        Assert.Equal(At("03-02 03:00"), second.LastSuccessDueAt);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(hosts[3])).Status);
    }

    [Fact]
    public async Task A_job_runs_now_if_its_next_time_is_edited_and_then_keeps_its_schedule()
    {
        var first = await StartAsync(Daily);
        await RecordHasAsync("03-02T03:00");
        await node.PutAsync(Key, (await node.GetAsync(Key))!.Text().Replace("03-02T03:00", "03-01T12:00", StringComparison.Ordinal));

        // A replica that keeps running takes up to a minute to read the key again.
        await first.StopAsync();
        await StartAsync(Daily);
        await RecordHasAsync("\"due\":\"2026-03-01T12:00");
        await RecordHasAsync("\"next\":\"2026-03-02T03:00");
    }

    [Fact]
    public async Task An_interval_starts_at_once_and_keeps_its_times_through_restarts_and_late_runs()
    {
        var first = await StartAsync(TimeSpan.FromHours(1));
        await SucceedAsync("03-01 12:00");
        await first.StopAsync();
        time.SetUtcNow(At("03-01 12:30"));
        await StartAsync(TimeSpan.FromHours(1));
        time.SetUtcNow(At("03-01 15:40"));
        await SucceedAsync("03-01 15:00");
        time.SetUtcNow(At("03-01 16:00"));
        await SucceedAsync("03-01 16:00");
    }

    [Theory]
    [InlineData(10, "03-09 03:00")]
    [InlineData(8, "03-10 03:00")]
    public async Task Missed_runs_become_one_unless_that_is_too_late(int latenessHours, string expected)
    {
        var first = await StartAsync(Daily);
        await RecordHasAsync("03-02T03:00");
        await first.StopAsync();
        time.SetUtcNow(At("03-09 12:00").AddTicks(1234));
        await StartAsync(Daily, options => options.MaxLateness = TimeSpan.FromHours(latenessHours));
        await RecordHasAsync("03-10T03:00");
        time.SetUtcNow(At("03-10 03:00"));
        await SucceedAsync(expected);
    }

    [Fact]
    public async Task A_failing_run_is_retried_and_then_degrades_the_health_check_until_a_run_succeeds()
    {
        var host = await StartAsync(TimeSpan.FromDays(1));
        for (var attempt = 1; attempt <= 3; attempt++)
        {
            (await NextAsync("03-01 12:00", attempt)).Outcome.SetException(new InvalidOperationException("Broken."));
            await RecordHasAsync($"\"failures\":{attempt},\"state\":\"failed\"");
            await RecordHasAsync($"\"started\":\"2026-03-01T12:0{attempt - 1}:00");
            time.Advance(TimeSpan.FromMinutes(1));
        }

        await Poll.UntilAsync(async () => (await HealthAsync(host)).Status == HealthStatus.Degraded);
        Assert.EndsWith("its run of 2026-03-01 12:00:00Z: Broken.", (await HealthAsync(host)).Description, StringComparison.Ordinal);
        time.SetUtcNow(At("03-02 12:00"));
        Assert.Null((await SucceedAsync("03-02 12:00")).LastSuccessDueAt);
        await Poll.UntilAsync(async () => (await HealthAsync(host)).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_rolling_deployment_repeats_a_run_without_using_up_its_retries()
    {
        for (var attempt = 1; attempt <= 4; attempt++)
        {
            var host = await StartAsync(TimeSpan.FromDays(1), options => options.Retries = 1);
            await NextAsync("03-01 12:00", attempt);
            await host.StopAsync();
        }
    }

    [Fact]
    public async Task Without_retries_no_run_starts_twice()
    {
        var first = await StartAsync(TimeSpan.FromDays(1), options => options.Retries = 0);
        await NextAsync("03-01 12:00");
        await first.StopAsync();
        var second = await StartAsync(TimeSpan.FromDays(1), options => options.Retries = 0);
        await Poll.UntilAsync(async () => (await HealthAsync(second)).Status == HealthStatus.Degraded);
        time.SetUtcNow(At("03-02 12:00"));
        await SucceedAsync("03-02 12:00");
    }

    [Fact]
    public async Task Another_replica_repeats_the_run_of_one_that_hangs_which_can_then_write_nothing()
    {
        var first = await StartAsync(TimeSpan.FromDays(1), ignoresCancellation: true);
        var paused = await NextAsync("03-01 12:00");
        await StartAsync(TimeSpan.FromDays(1));
        await node.RevokeLeaseAsync((await node.Elections.LeaderAsync(Name))!.Lease);
        await RecordHasAsync("died or lost");
        time.Advance(TimeSpan.FromMinutes(1));
        await SucceedAsync("03-01 12:00", attempt: 2);

        Assert.False((await node.Transaction().If(paused.Run.IsHeld).Then(Do.Put("report", "late")).RunAsync()).Succeeded);
        paused.Outcome.SetException(new InvalidOperationException("Late."));
        await first.StopAsync();
        Assert.Contains("succeeded", (await node.GetAsync(Key))!.Text(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lost_responses_neither_repeat_nor_lose_a_run()
    {
        await StartAsync(TimeSpan.FromDays(1), store: new LosingResponses(node));
        await SucceedAsync("03-01 12:00");
        time.SetUtcNow(At("03-02 12:00"));
        await SucceedAsync("03-02 12:00");
    }

    [Theory]
    [InlineData("0 4 * * *", "03-03 04:00")]
    [InlineData(null, "03-02 15:00")]
    public async Task A_changed_schedule_causes_no_extra_run(string? cron, string expected)
    {
        var first = await StartAsync(Daily);
        time.SetUtcNow(At("03-02 12:00"));
        await SucceedAsync("03-02 03:00");
        await first.StopAsync();
        await StartAsync(cron ?? (object)TimeSpan.FromHours(12));
        await RecordHasAsync($"\"next\":\"2026-{expected.Replace(' ', 'T')}");
        time.SetUtcNow(At(expected));
        await SucceedAsync(expected);
    }

    [Theory]
    [InlineData("03-27 12:00", "03-28 01:30", "03-29 01:00", "03-30 00:30")]
    [InlineData("10-23 12:00", "10-24 00:30", "10-25 00:30", "10-26 01:30")]
    public async Task A_daily_job_runs_once_on_the_day_when_the_clocks_change(string start, params string[] expected)
    {
        time.SetUtcNow(At(start));
        await StartAsync("30 2 * * *", options => options.TimeZone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
        foreach (var due in expected)
        {
            time.SetUtcNow(At(due).AddMinutes(70));
            await SucceedAsync(due);
        }
    }

    [Fact]
    public async Task A_frequent_job_that_keeps_failing_is_reported_until_it_succeeds()
    {
        var host = await StartAsync(TimeSpan.FromMinutes(2));
        await FailAsync("03-01 12:00", attempt: 1);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host)).Status);
        time.SetUtcNow(At("03-01 12:01"));
        await FailAsync("03-01 12:00", attempt: 2);
        time.SetUtcNow(At("03-01 12:02"));
        await FailAsync("03-01 12:02", attempt: 1);
        time.SetUtcNow(At("03-01 12:03"));
        var retry = await NextAsync("03-01 12:02", attempt: 2);
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(host)).Status);
        retry.Outcome.SetResult();
        await Poll.UntilAsync(async () => (await HealthAsync(host)).Status == HealthStatus.Healthy);

        async Task FailAsync(string due, int attempt)
        {
            (await NextAsync(due, attempt)).Outcome.SetException(new IOException("Broken."));
            await RecordHasAsync("\"state\":\"failed\"");
        }
    }

    [Fact]
    public async Task A_run_that_holds_up_the_next_is_reported()
    {
        var host = await StartAsync(TimeSpan.FromHours(1));
        await NextAsync("03-01 12:00");
        time.SetUtcNow(At("03-01 12:59"));
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host)).Status);
        time.SetUtcNow(At("03-01 13:00"));
        Assert.Contains("is still in its run", (await HealthAsync(host)).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_by_a_clock_that_was_far_ahead_is_reported()
    {
        await node.PutAsync(Key, """
            {"schedule":"0 3 * * * UTC","next":"2099-01-02T03:00:00Z","last":
            {"due":"2099-01-01T03:00:00Z","attempt":1,"failures":0,"state":"succeeded","started":"2099-01-01T03:00:00Z","by":"app1"}}
            """);
        var host = await StartAsync(Daily);
        await Poll.UntilAsync(async () => (await HealthAsync(host)).Status == HealthStatus.Degraded);
        Assert.Contains("in the future", (await HealthAsync(host)).Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0 3 * *")]
    [InlineData("0 25 * * *")]
    [InlineData("0 3 30 2 *")]
    [InlineData("H 3 * * *")]
    [InlineData("daily")]
    public void An_expression_that_cannot_run_is_refused_at_once(string cron) => Assert.Contains(
        Name, Assert.Throws<ArgumentException>(() => new ServiceCollection().AddScheduledJob<Job>(Name, cron)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_second_job_with_the_name_and_options_without_effect_are_refused()
    {
        var services = new ServiceCollection().AddScheduledJob<Job>(Name, "@daily").AddScheduledJob<Job>("jobs/seconds", "*/5 * * * * *");
        var zone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        Assert.Throws<ArgumentException>(() => services.AddScheduledJob<Job>(Name, Daily));
        Assert.Throws<ArgumentException>(() => services.AddScheduledJob<Job>("a", TimeSpan.Zero));
        Assert.Throws<ArgumentException>(() => services.AddScheduledJob<Job>("b", TimeSpan.FromDays(1), set => set.TimeZone = zone));
        Assert.Throws<ArgumentException>(() => services.AddScheduledJob<Job>("c", Daily, options => options.MaxLateness = TimeSpan.Zero));
    }

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse($"2026-{time}Z", CultureInfo.InvariantCulture);

    private static async Task<HealthReportEntry> HealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"];

    private async Task<IHost> StartAsync(
        object schedule, Action<ScheduledJobOptions>? configure = null, ILutraClient? store = null, bool ignoresCancellation = false)
    {
        var builder = Hosts.Create();
        builder.Services.AddSingleton(store ?? node).AddSingleton<TimeProvider>(time).AddScoped(_ => new Job(runs, ignoresCancellation));
        builder.Services.AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        if (schedule is TimeSpan interval)
            builder.Services.AddScheduledJob<Job>(Name, interval, configure);
        else
            builder.Services.AddScheduledJob<Job>(Name, (string)schedule, configure);
        hosts.Add(builder.Build());
        await hosts[^1].StartAsync();
        return hosts[^1];
    }

    private async Task<Started> NextAsync(string due, int attempt = 1)
    {
        var started = await runs.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((At(due), attempt), (started.Run.DueAt, started.Run.Attempt));
        return started;
    }

    private async Task<ScheduledRun> SucceedAsync(string due, int attempt = 1)
    {
        var started = await NextAsync(due, attempt);
        started.Outcome.SetResult();
        await RecordHasAsync($"\"last_success\":\"2026-{due.Replace(' ', 'T')}");
        return started.Run;
    }

    private Task RecordHasAsync(string text) =>
        Poll.UntilAsync(async () => (await node.GetAsync(Key))?.Text().Contains(text, StringComparison.Ordinal) == true);

    private sealed record Started(ScheduledRun Run, TaskCompletionSource Outcome);

    private sealed class Job(Channel<Started> runs, bool ignoresCancellation) : IScheduledJob
    {
        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
        {
            var started = new Started(run, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            runs.Writer.TryWrite(started);
            return started.Outcome.Task.WaitAsync(ignoresCancellation ? CancellationToken.None : cancellationToken);
        }
    }

    /// <summary>Loses the response to every write of the record that takes effect.</summary>
    private sealed class LosingResponses(ILutraClient store) : OlderClient(store)
    {
        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            var result = await base.TransactAsync(transaction, options, cancellationToken);
            return result.Succeeded && transaction.Then is [PutOperation { Lease: 0 }]
                ? throw new LutraException(LutraError.OutcomeUnknown, "The test has lost the response.")
                : result;
        }
    }
}
