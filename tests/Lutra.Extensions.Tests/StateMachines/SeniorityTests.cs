using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Lutra.Extensions.Tests.StateMachines.HallHost;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>The running process that submitted its first command earliest stores the snapshot.</summary>
public sealed class SeniorityTests(RunningStore running) : HallTest(running)
{
    [Theory]
    [InlineData("stop", 0)]
    [InlineData("stop", 30)]
    [InlineData("time", 0)]
    [InlineData("time", 30)]
    [InlineData("size", 30)]
    public async Task A_canary_with_any_share_of_the_traffic_leaves_the_snapshot_to_the_senior(string cause, int canarySales)
    {
        var old = await StartAsync<Hall>();
        await SellAsync(old, 3);
        var canary = await StartCanaryAsync(cause);
        await SellToStrangersAsync(canary, canarySales);
        await (cause == "stop" ? canary.StopAsync() : UntilSnapshotsAsync(1));
        await Poll.UntilAsync(() => !canary.Problems.IsEmpty || cause == "stop");
        await AssertNothingLostAsync(await StartAsync<DearHall>());
        Assert.Empty(old.Problems);
    }

    [Theory]
    [InlineData("stop")]
    [InlineData("time")]
    [InlineData("size")]
    public async Task A_senior_that_has_been_quiet_since_before_the_last_snapshot_stores_the_next(string cause)
    {
        var old = await StartAsync<Hall>();
        await SellAsync(old, 1);
        await (await StartAsync<Hall>(Patient)).StopAsync();
        var canary = await StartCanaryAsync(cause);
        await SellToStrangersAsync(canary, 30);
        await (cause == "stop" ? canary.StopAsync() : UntilSnapshotsAsync(2));
        await Poll.UntilAsync(() => old.Status.Current.Cursor?.Head.Generation >= 3);
        Assert.All((await old.TicketsAsync()).Values, ticket => Assert.Equal(10, ticket.Price));
    }

    [Fact]
    public async Task After_the_senior_is_killed_the_next_in_line_goes_before_a_canary()
    {
        var (first, second) = (await StartAsync<Hall>(), await StartAsync<Hall>(Hasty));
        await SellAsync(first, 1);
        await SellAsync(second, 1);
        var canary = await StartAsync<DearHall>(Patient);
        await SellToStrangersAsync(canary, 5);
        await first.DisposeAsync();
        await canary.StopAsync();
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    [Fact]
    public async Task A_senior_that_stops_hands_over_so_that_the_next_waits_for_nobody()
    {
        var (first, second) = (await StartAsync<Hall>(), await StartAsync<Hall>(Patient));
        await SellAsync(first, 1);
        await SellAsync(second, 1);
        Assert.Equal((CopyState.Senior, CopyState.Junior), (first.Status.State, second.Status.State));
        await first.StopAsync();
        await Poll.UntilAsync(() => second.Status.State == CopyState.Senior);
    }

    [Fact]
    public async Task A_lone_host_finds_out_ahead_of_its_stop_that_it_is_the_senior()
    {
        var first = await StartAsync<Hall>();
        await SellAsync(first, 1);
        await first.StopAsync();
        var lone = await StartAsync<Hall>(Hasty);
        Assert.Equal(CopyState.Junior, lone.Status.State);
        await SellAsync(lone, 1);
        await Poll.UntilAsync(() => lone.Status.State == CopyState.Senior);
        Assert.Equal(1, await SnapshotsAsync());
    }

    [Fact]
    public async Task A_senior_that_was_cut_off_takes_its_place_again_without_a_command()
    {
        var old = await StartAsync<Hall>();
        await SellAsync(old, 1);
        old.IsCut = true;
        var later = await StartAsync<Hall>(Hasty, Timed);
        await SellAsync(later, 1);
        await Poll.UntilAsync(() => later.Status is { State: CopyState.Senior, Current.HasUnsavedCommands: false });
        old.IsCut = false;
        await Poll.UntilAsync(() => later.Status.State == CopyState.Junior);
    }

    [Fact]
    public async Task A_command_that_is_on_its_way_while_its_copy_adopts_a_snapshot_gets_its_result()
    {
        var (old, client) = (await StartAsync<Hall>(), new ScriptedClient(Store.Node));
        await SellAsync(old, 1);
        var canary = Keep(await HallHost.StartAsync<DearHall>(client, Prefix, []));
        client.Write = async (_, send) =>
        {
            client.Write = (_, later) => later();
            await old.StopAsync();
            await Poll.UntilAsync(() => canary.Status.Current is { Loads: 2, Cursor: not null });
            return await send();
        };
        Assert.Equal(new Ticket(Seat: 2, Price: 12), await canary.SellAsync(2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_without_callers_stores_the_snapshot_once_the_writers_are_gone(bool isTimed)
    {
        var idle = await StartAsync<Hall>(Hasty);
        await SellAndKillAsync(3);
        await (isTimed ? StartAsync<Hall>(Hasty, Timed) : idle.StopAsync());
        await UntilSnapshotsAsync(1);
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    [Fact]
    public async Task A_lone_host_that_has_only_replayed_commands_takes_no_final_snapshot()
    {
        await SellAndKillAsync(3);
        await (await StartAsync<DearHall>(Hasty)).StopAsync();
        await AssertNothingLostAsync(await StartAsync<Hall>());
    }

    [Fact]
    public async Task A_canary_that_has_lost_a_check_is_the_one_that_reports_a_fault()
    {
        var (old, idle) = (await StartAsync<Hall>(), await StartAsync<Hall>());
        var canary = await StartAsync<LaxHall>(Patient);
        await SellAsync(old, 3);
        Assert.NotNull(await canary.SellAsync(1));
        Assert.NotNull(await canary.SellAsync(2));
        Assert.Null(await old.SellAsync(3));
        await Poll.UntilAsync(async () => await canary.HealthAsync() == HealthStatus.Degraded);
        Assert.EndsWith("threw for its caller, but not in this copy.", Assert.Single(canary.Problems));
        await canary.StopAsync();
        foreach (var correct in new[] { old, idle })
        {
            await AssertNothingLostAsync(correct);
            Assert.Contains("has thrown InvalidOperationException on a command whose caller got a result", Assert.Single(correct.Warnings));
            Assert.Equal(HealthStatus.Healthy, await correct.HealthAsync());
        }
    }

    [Fact]
    public async Task Copies_that_all_throw_on_each_others_commands_agree_again_after_one_snapshot()
    {
        var (first, second) = (await StartAsync<Hall>(), await StartAsync<NeedsEmailHall>(Patient));
        var third = await StartAsync<LaxHall>(Patient);
        await SellAsync(first, 3);
        foreach (var (host, customer) in new[] { (second, 1), (second, 2), (third, 1), (third, 2) })
            Assert.NotNull(await host.SellAsync(customer));
        await (await StartAsync<Hall>(Patient)).StopAsync();
        foreach (var host in new[] { first, second, third })
            await AssertNothingLostAsync(host);
    }

    [Theory]
    [InlineData("""{"time":1,"command":{"Customer":7}} {"time":1,"command":{"Customer":7}}""")]
    [InlineData("""{"time":1,"command":{"Customer":7}} {"enable":-2,"time":0}""")]
    public async Task A_host_of_an_older_release_counts_as_earliest_but_stalls_no_snapshot_for_good(string batch)
    {
        var host = await StartAsync<Hall>(Hasty);
        await SellAsync(host, 5);
        await AppendAsync(host, 1, batch);
        Assert.Equal(CopyState.Junior, host.Status.State);
        await host.StopAsync();
        Assert.Equal(0, await SnapshotsAsync());
        Assert.EndsWith("0.8.0 or earlier has submitted some, and may still be running.", Assert.Single(host.Problems.Concat(host.Warnings)));

        await StartAsync<Hall>(Hasty, Timed);
        await UntilSnapshotsAsync(1);
    }

    [Fact]
    public async Task The_invitation_of_release_0_8_is_returned_in_the_form_that_it_follows()
    {
        var host = await StartAsync<Hall>(Patient);
        await SellAsync(host, 5);
        await AppendAsync(host, 1, """{"enable":-3,"time":100} {"enable":-2,"time":0}""");
        var batches = Store.Node.ListAsync(Prefix + "log/batches/");
        await Poll.UntilAsync(async () => await batches.AnyAsync(batch => batch.Text().Contains("""{"enable":-3,"time":-1}""")));
        Assert.Equal(0, await SnapshotsAsync());
    }

    [Fact]
    public async Task A_quiet_host_of_an_older_release_that_stored_the_snapshot_is_invited_although_it_ignores_the_roll_call()
    {
        var reader = await StartAsync<Hall>();
        await AppendAsync(reader, 1, """{"enable":-2,"time":0} {"snapshot_after":1}""");
        var (stored, at) = (new StoredMachine(Store.Node, Prefix), reader.Status.Current.Cursor!);
        var head = at.Head with { Generation = 2, Position = at.Position, Revision = at.TailRevision.Value };
        Assert.True(await stored.SaveAsync(head, at.HeadRevision, (await stored.ReadSnapshotAsync(at, default))!, default));

        var canary = await StartAsync<DearHall>(Hasty);
        await SellToStrangersAsync(canary, 1);
        await Poll.UntilAsync(() => !canary.Status.Seniority.NeedsRollCall);
        Assert.Equal(CopyState.Junior, canary.Status.State);
    }

    [Fact]
    public async Task A_correct_host_that_starts_while_the_senior_is_quiet_does_not_take_a_canary_for_the_senior()
    {
        var (old, canary) = (await StartAsync<Hall>(), await StartAsync<LaxHall>());
        await SellAsync(old, 2);
        await (await StartAsync<Hall>(Patient)).StopAsync();
        var late = await StartAsync<Hall>();
        Assert.NotNull(await canary.SellAsync(1));
        Assert.NotNull(await canary.SellAsync(2));
        await late.TicketsAsync();
        Assert.Single(late.Warnings);
        Assert.Empty(late.Problems);
    }

    [Fact]
    public async Task Short_programs_that_exit_without_a_word_do_not_hold_up_a_host_that_only_reads()
    {
        const string Sale = """{"time":1,"command":{"Customer":7}} {"enable":-2,"time":0} {"enable":-5,"time":0}""";
        var client = new ScriptedClient(Store.Node);
        var reader = Keep(await HallHost.StartAsync<Hall>(client, Prefix, [Hasty]));
        await AppendAsync(reader, 1, Sale, Guid.NewGuid());
        client.Write = async (transaction, send) =>
        {
            if (ScriptedClient.Puts(transaction, "log/tail"))
                await AppendAsync(reader, 1, Sale, Guid.NewGuid());
            return await send();
        };
        await reader.StopAsync();
        Assert.Equal(1, await SnapshotsAsync());
    }

    private Task<HallHost> StartCanaryAsync(string cause) => StartAsync<DearHall>(cause switch
    {
        "time" => [Patient, Timed],
        "size" => [Patient, options => options.SnapshotAfterBytes = 3000],
        _ => [Patient],
    });
}
