using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Extensions.Tests.Support;
using Lutra.StateMachines;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Lutra.Extensions.Tests.StateMachines.HallHost;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>A copy that may be wrong is the last to store a snapshot.</summary>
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
    [InlineData(1)]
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
            "size" => [options => options.SnapshotAfterBytes = Often, options => options.PostponedBytes = 100],
            _ => [options => options.Version = 2],
        });
        if (limit == "size")
            await faulty.SellAsync(1);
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
    public async Task A_command_that_throws_between_a_request_and_its_batch_prevents_that_snapshot()
    {
        var old = await StartAsync<Hall>();
        var client = new ScriptedClient(Store.Node);
        var canary = Keep(await HallHost.StartAsync<NeedsEmailHall>(client, Prefix, [Hasty]));
        await SellAsync(canary, 1);
        client.Write = async (_, send) =>
        {
            client.Write = (_, later) => later();
            await SellAsync(old, 1);
            return await send();
        };
        await canary.StopAsync();
        await AssertNothingLostAsync(old);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public async Task A_canary_that_computes_other_results_leaves_the_snapshot_to_the_main_writer(int canarySales, bool isTimed)
    {
        var old = await StartAsync<Hall>();
        await SellAsync(old, 3);
        var canary = await StartAsync<DearHall>(isTimed ? [Patient, Timed] : [Patient]);
        await SellAsync(canary, canarySales);
        await (isTimed ? Poll.UntilAsync(async () => await SnapshotsAsync() == 1) : canary.StopAsync());
        var tickets = await (await StartAsync<DearHall>()).TicketsAsync();
        Assert.Equal(Enumerable.Repeat(10, 3 + canarySales), tickets.Values.Select(ticket => ticket.Price));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_without_callers_stores_the_snapshot_once_the_writers_are_gone(bool isTimed)
    {
        var idle = await StartAsync<Hall>(Hasty);
        await SellAndKillAsync(3);
        await (isTimed ? StartAsync<Hall>(Hasty, Timed) : idle.StopAsync());
        await Poll.UntilAsync(async () => await SnapshotsAsync() == 1);
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    [Fact]
    public async Task A_copy_without_callers_that_accepts_a_refused_command_invites_the_writer_and_takes_no_final_snapshot()
    {
        var lax = await StartAsync<LaxHall>(Hasty);
        await using (var old = await StartAsync<Hall>())
        {
            await SellAsync(old, 1);
            Assert.Null(await old.SellAsync(1));
            await Poll.UntilAsync(async () => await SnapshotsAsync() == 1);
            Assert.Null(await old.SellAsync(1));
            await SellAsync(old, 1);
        }

        await lax.StopAsync();
        await AssertNothingLostAsync(await StartAsync<Hall>());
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
    public async Task An_exception_that_its_writer_never_confirms_is_a_warning_and_a_late_note_ends_the_doubt()
    {
        var host = await StartAsync<Hall>(Hasty);
        await SellAsync(host, 2);
        await AppendAsync(host, 1, """{"time":1,"command":{"Customer":1}} {"enable":-2,"time":0}""");
        await Poll.UntilAsync(() => !host.Warnings.IsEmpty);
        Assert.Contains("has not confirmed", Assert.Single(host.Warnings));
        Assert.Empty(host.Problems);

        await AppendAsync(host, 2, """{"enable":-1,"time":400000} {"enable":-2,"time":4} {"enable":-99,"time":1}""");
        await host.StopAsync();
        Assert.Equal(1, await SnapshotsAsync());
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public async Task Exceptions_of_an_older_release_raise_no_alarm_and_leave_the_snapshot_to_the_main_writer(int ownSales, int snapshots)
    {
        var host = await StartAsync<Hall>(Hasty);
        await AppendAsync(host, 1, """{"time":1,"command":{"Customer":7}} {"time":1,"command":{"Customer":7}}""");
        await SellAsync(host, ownSales);
        await host.StopAsync();
        Assert.DoesNotContain("threw", string.Concat(host.Problems.Concat(host.Warnings)));
        Assert.Equal(snapshots, await SnapshotsAsync());
    }

    [Fact]
    public async Task A_lone_host_that_has_only_replayed_commands_takes_no_final_snapshot()
    {
        await SellAndKillAsync(3);
        await (await StartAsync<DearHall>(Hasty)).StopAsync();
        await AssertNothingLostAsync(await StartAsync<Hall>());
    }

    [Fact]
    public async Task One_wrong_result_of_a_canary_puts_the_main_writer_in_doubt_but_does_not_replace_its_results()
    {
        var old = await StartAsync<Hall>();
        var canary = await StartAsync<LaxHall>(Hasty);
        await SellAsync(old, 30);
        Assert.NotNull(await canary.SellAsync(1));
        Assert.NotNull(await canary.SellAsync(2));
        await old.TicketsAsync();
        await SellAsync(old, 1);
        await canary.StopAsync();
        await AssertNothingLostAsync(old);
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
    public async Task A_canary_does_not_become_the_main_writer_by_failing_many_requests()
    {
        var old = await StartAsync<Hall>();
        var canary = await StartAsync<BrokenHall>(Patient);
        await SellAsync(old, 1);
        for (var attempt = 0; attempt < 5; attempt++)
            Assert.Null(await canary.SellAsync(300));

        // The first attempt has succeeded in the correct code.
        Told[300] = new(Seat: 2, Price: 10);
        await SellAsync(old, 1);
        await canary.StopAsync();
        await AssertNothingLostAsync(old);
    }

    [Fact]
    public async Task A_kill_after_an_exception_that_callers_of_all_hosts_get_leaves_no_doubt()
    {
        var host = await StartAsync<Hall>(Hasty);
        await SellAsync(host, 3);
        Assert.Null(await host.SellAsync(1));
        await SellAsync(host, 1);
        await using (var other = await StartAsync<Hall>())
        {
            Assert.Null(await other.SellAsync(1));
            await SellAsync(other, 1);
        }

        await AppendAsync(host, 1, """{"time":1,"command":{"Customer":1}} {"enable":-2,"time":0}""");
        await host.StopAsync();
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    private async Task SellAndKillAsync(int count)
    {
        await using var host = await StartAsync<Hall>();
        await SellAsync(host, count);
    }

    /// <summary>Appends a batch as another process would.</summary>
    private async Task AppendAsync(HallHost reader, int number, string records) =>
        await new StoredMachine(Store.Node, Prefix).AppendAsync(
            reader.Status.Current.Cursor!, $"{Guid.Empty:N}-{number}", System.Text.Encoding.UTF8.GetBytes(records), default);
}
