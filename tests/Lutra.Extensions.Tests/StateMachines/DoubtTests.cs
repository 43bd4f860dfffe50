using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Copy;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Lutra.Extensions.Tests.StateMachines.HallHost;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>A copy that has thrown on an earlier process's command, whose caller got a result, is the last to store a snapshot.</summary>
public sealed class DoubtTests(RunningStore running) : HallTest(running)
{
    [Fact]
    public async Task A_canary_that_throws_reports_it_once_stays_ready_and_loses_nothing()
    {
        var old = await StartAsync<Hall>();
        var canary = await StartAsync<NeedsEmailHall>(Patient);
        await SellAsync(old, 20);
        Assert.Empty(await canary.TicketsAsync());
        Assert.EndsWith("but not for its caller. InvalidOperationException: The email is missing.", Assert.Single(canary.Problems));
        Assert.Equal(HealthStatus.Degraded, await canary.HealthAsync());
        await canary.StopAsync();
        await AssertNothingLostAsync(old);
        Assert.Empty(old.Problems);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(20)]
    public async Task A_lone_host_that_throws_on_replayed_commands_stores_no_snapshot_even_if_it_has_callers(int sales)
    {
        await SellAndKillAsync(sales);
        var faulty = await StartAsync<NeedsEmailHall>(Hasty, Timed, options => options.SnapshotAfterBytes = Often);
        for (var customer = 100; customer < 130; customer++)
            await faulty.SellAsync(customer);
        await faulty.StopAsync();
        Assert.Equal(0, await SnapshotsAsync());
        Assert.Contains(faulty.Warnings, warning => Regex.IsMatch(warning, "stops without a snapshot.*The email is missing"));
    }

    [Fact]
    public async Task A_quiet_host_with_a_large_state_reports_on_its_last_command_without_a_snapshot()
    {
        await using (var first = await StartAsync<Hall>())
        {
            await Task.WhenAll(Enumerable.Range(1, 10_000).Select(customer => first.SellAsync(-customer)));
            await first.StopAsync();
        }

        var old = await StartAsync<Hall>(Timed, Hasty);
        await Poll.UntilAsync(async () => await old.SellAsync(-1) is null && old.Status.State == CopyState.Senior);
        await old.SellAsync(1);
        var (canary, snapshots) = (await StartAsync<NeedsEmailHall>(), await SnapshotsAsync());
        await Poll.UntilAsync(() => canary.Status.State == CopyState.InDoubt);
        Assert.Equal(snapshots, await SnapshotsAsync());
    }

    [Theory]
    [InlineData("time")]
    [InlineData("size")]
    [InlineData("version")]
    public async Task At_a_limit_a_copy_in_doubt_stores_a_snapshot_and_names_the_revision_that_brings_the_results_back(string limit)
    {
        await SellAndKillAsync(3);
        var faulty = await StartAsync<NeedsEmailHall>(limit switch
        {
            "time" => [Hasty, Timed, options => options.PostponedTime = TimeSpan.FromMilliseconds(5)],
            "size" => [Hasty, options => options.SnapshotAfterBytes = Often, options => options.PostponedBytes = 100],
            _ => [options => options.Version = 2],
        });
        if (limit == "version")
            await faulty.EnableVersionAsync(2);
        await Poll.UntilAsync(async () => await SnapshotsAsync() == 1);
        await faulty.StopAsync();

        var revision = Regex.Match(faulty.Problems.Last(), "although it is in doubt.*lutra revert --to ([0-9]+) ").Groups[1].Value;
        await Store.Node.RevertStateMachineAsync(Prefix, new(long.Parse(revision, CultureInfo.InvariantCulture)));
        await AssertNothingLostAsync(await StartAsync<Hall>());
    }

    [Fact]
    public async Task A_sound_copy_without_callers_stores_the_snapshot_that_a_writer_postpones()
    {
        await SellAndKillAsync(3);
        var faulty = await StartAsync<NeedsEmailHall>();
        await faulty.SellAsync(100);
        Told[100] = new(Seat: 4, Price: 10);
        await StartAsync<Hall>(Hasty, options => options.SnapshotAfterBytes = Often, options => options.PostponedBytes = 2000);
        await Poll.UntilAsync(async () => await SnapshotsAsync() == 1);
        await AssertNothingLostAsync(faulty);
    }

    [Fact]
    public async Task Deliberate_exceptions_of_several_writers_raise_no_alarm_and_prevent_no_snapshot()
    {
        Action<StateMachineOptions>[] settings = [Patient, options => options.SnapshotAfterBytes = 3000];
        var hosts = await Task.WhenAll(StartAsync<Hall>(settings), StartAsync<Hall>(settings), StartAsync<Hall>(settings));
        await SellAsync(hosts[0], 1);
        await Task.WhenAll(hosts.Concat(hosts).Select(async host =>
        {
            while (await SnapshotsAsync() < 3)
                Assert.Null(await host.SellAsync(1));
        }));
        Assert.Empty(hosts.SelectMany(host => host.Problems.Concat(host.Warnings)));
    }

    [Fact]
    public async Task Deliberate_exceptions_of_a_program_that_exits_keep_the_final_snapshot_and_cost_no_write_each()
    {
        var host = await StartAsync<Hall>(Patient);
        await SellAsync(host, 30);
        var client = new ScriptedClient(Store.Node);
        await using (var program = await client.ReplicateAsync<Hall, Purchase, Ticket>(Prefix))
        {
            for (var attempt = 0; attempt < 20; attempt++)
                await Assert.ThrowsAsync<InvalidOperationException>(async () => await program.SubmitAsync(new(1, null)));
        }

        await host.StopAsync();
        Assert.InRange(client.Writes, 21, 35);
        Assert.Empty(host.Problems.Concat(host.Warnings));
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    [Fact]
    public async Task A_deliberate_exception_whose_note_a_kill_has_lost_is_no_doubt_but_the_snapshot_mentions_it()
    {
        var host = await StartAsync<Hall>(Hasty);
        await AppendAsync(host, 1, """{"time":1,"command":{"Customer":7}} {"enable":-2,"time":0} {"enable":-5,"time":0}""");
        await AppendAsync(host, 2, """{"time":1,"command":{"Customer":7}} {"enable":-2,"time":2} {"enable":-5,"time":1}""");
        await host.StopAsync();
        Assert.Equal(1, await SnapshotsAsync());
        Assert.Matches("has not confirmed.*lutra revert --to", Assert.Single(host.Warnings));
        Assert.Empty(host.Problems);
    }

    [Fact]
    public async Task A_repeated_report_and_an_unknown_note_raise_no_alarm()
    {
        const string Report = """{"enable":-1,"time":200001} {"enable":-2,"time":2} {"enable":-5,"time":1} {"enable":-99,"time":1}""";
        var host = await StartAsync<Hall>(Hasty);
        await AppendAsync(host, 1, """{"time":1,"command":{"Customer":7}} {"time":1,"command":{"Customer":7}} {"enable":-2,"time":0}""");
        await AppendAsync(host, 2, Report);
        await AppendAsync(host, 3, Report);
        Assert.Empty(host.Problems.Concat(host.Warnings));
    }

    [Fact]
    public async Task A_ticket_that_a_copy_in_doubt_sells_twice_does_not_put_correct_code_in_doubt()
    {
        var old = await StartAsync<Hall>(Hasty);
        await SellAsync(old, 3);
        var canary = await StartAsync<NeedsEmailHall>();
        Assert.NotNull(await canary.SellAsync(1));
        Assert.NotNull(await canary.SellAsync(2));
        await old.StopAsync();
        Assert.Empty(old.Problems);
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    [Fact]
    public async Task The_rollback_of_a_lone_host_in_doubt_is_not_put_in_doubt_by_the_tickets_that_it_sold_twice()
    {
        await SellAndKillAsync(3);
        var faulty = await StartAsync<NeedsEmailHall>(Hasty);
        Assert.NotNull(await faulty.SellAsync(1));
        await faulty.StopAsync();

        var back = await StartAsync<Hall>(Hasty);
        await SellAsync(back, 1);
        await back.StopAsync();
        Assert.Empty(back.Problems);
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }
}
