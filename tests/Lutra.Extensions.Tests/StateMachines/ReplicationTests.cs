using Lutra.Extensions.Tests.Keys;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Json;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class ReplicationTests(RunningStore running) : JournalTest(running)
{
    [Fact]
    public async Task Copies_that_open_at_once_apply_each_command_once_in_one_order_and_trim_the_log()
    {
        string[] kinds = ["node", "grpc", "rest"];
        var copies = await Task.WhenAll(kinds.Select(kind => OpenAsync(Keep(StoreKinds.Open(Store, kind)), Often)));
        var places = await Task.WhenAll(Enumerable.Range(0, 12).Select(async caller =>
        {
            List<(int Place, string Command)> mine = [];
            for (var number = 0; number < 25; number++)
                mine.Add((await copies[caller % 3].SubmitAsync($"{caller}.{number}"), $"{caller}.{number}"));
            return mine;
        }));

        var expected = string.Join(' ', places.SelectMany(mine => mine).Order().Select(each => each.Command));
        foreach (var copy in copies.Append(await OpenAsync()))
            Assert.Equal(expected, await EntriesAsync(copy));
        await SnapshotAsync(copies[0]);
        await Task.WhenAll(copies.Select(copy => copy.DisposeAsync().AsTask()));
        Assert.InRange(await FoldersAsync("log/batches/"), 1, 2);
        Assert.Equal(1, await FoldersAsync("snapshots/"));

        ValueTask<int> FoldersAsync(string under) =>
            Store.Node.ListAsync(Prefix + under).DistinctBy(key => key.KeyText()[..key.KeyText().LastIndexOf('/')]).CountAsync();
    }

    [Fact]
    public async Task A_read_waits_for_what_another_copy_has_acknowledged()
    {
        var (slow, delivery) = (new ScriptedClient(Store.Node), new TaskCompletionSource());
        var (writer, reader) = (await OpenAsync(), await OpenAsync(slow));
        slow.Deliver = (_, stalled) => delivery.Task.WaitAsync(stalled);
        await writer.SubmitAsync("a");
        var read = EntriesAsync(reader);
        await writer.SubmitAsync("b");
        Assert.False(read.IsCompleted);
        delivery.SetResult();
        Assert.StartsWith("a", await read, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_that_delivers_nothing_is_replaced()
    {
        var client = new ScriptedClient(Store.Node);
        var copy = await OpenAsync(client);
        var stalls = 0;
        client.Deliver = (_, stalled) =>
            Interlocked.Increment(ref stalls) == 1 ? Task.Delay(Timeout.Infinite, stalled) : Task.CompletedTask;
        Assert.Equal(1, await copy.SubmitAsync("a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_whose_response_is_lost_is_applied_once_also_if_it_arrives_again_after_trimming(bool wasStored)
    {
        var (client, delivery) = (new ScriptedClient(Store.Node), new TaskCompletionSource());
        var (copy, other) = (await OpenAsync(client), await OpenAsync(snapshotAfterBytes: Often));
        Func<Task<TransactionResult>>? late = null;
        client.Deliver = (_, stalled) => delivery.Task.WaitAsync(stalled);
        client.Write = async (_, send) =>
        {
            if (late is not null)
            {
                var repeated = await send();
                delivery.TrySetResult();
                return repeated;
            }

            late = send;
            if (wasStored)
                await send();
            throw ScriptedClient.Failure(LutraError.OutcomeUnknown);
        };
        Assert.Equal(1, await copy.SubmitAsync("once"));

        for (var snapshot = 0; snapshot < 3; snapshot++)
            await SnapshotAsync(other);
        Assert.False((await late!()).Succeeded);
        Assert.Equal("once", (await EntriesAsync(copy)).TrimEnd('.', ' '));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_compaction_a_waiting_command_gets_its_result_unless_a_snapshot_hides_it(bool isHidden)
    {
        var (client, broken) = (new ScriptedClient(Store.Node), new TaskCompletionSource());
        var (copy, other) = (await OpenAsync(client), await OpenAsync(snapshotAfterBytes: isHidden ? Often : Never));
        HallHost.Hasty(other.Status.Options);
        client.Deliver = async (_, _) =>
        {
            await broken.Task;
            client.Deliver = (_, _) => Task.CompletedTask;
            throw ScriptedClient.Failure(LutraError.Compacted);
        };
        var waiting = copy.SubmitAsync("a").AsTask();
        await Poll.UntilAsync(async () => await EntriesAsync(other) == "a");
        if (isHidden)
            await SnapshotAsync(other);
        broken.SetResult();

        if (isHidden)
            Assert.Equal(LutraError.OutcomeUnknown, (await Assert.ThrowsAsync<LutraException>(() => waiting)).Error);
        else
            Assert.Equal(1, await waiting);
        Assert.Equal("a", (await EntriesAsync(copy)).TrimEnd('.', ' '));
    }

    [Fact]
    public async Task A_command_that_throws_fails_only_its_caller_and_its_earlier_changes_stay()
    {
        var (copy, other) = (await OpenAsync(), await OpenAsync());
        var (throwing, next) = (copy.SubmitAsync("throw").AsTask(), copy.SubmitAsync("next").AsTask());
        await Assert.ThrowsAsync<FormatException>(() => throwing);
        Assert.Equal(2, await next);
        Assert.Equal(("throw next", "throw next"), (await EntriesAsync(other), await EntriesAsync(await OpenAsync())));
    }

    [Fact]
    public async Task A_command_that_is_too_large_fails_only_its_caller()
    {
        var copy = await OpenAsync();
        var large = new string('x', 2 * LutraLimits.RequestSizeBytesMax);
        var calls = new[] { "a", large, "b" }.Select(command => copy.SubmitAsync(command).AsTask()).ToArray();
        Assert.Equal(LutraError.TooLarge, (await Assert.ThrowsAsync<LutraException>(() => calls[1])).Error);
        Assert.Equal((1, 2), (await calls[0], await calls[2]));
    }

    [Fact]
    public async Task Notes_take_no_room_from_the_largest_command()
    {
        var copy = await OpenAsync();
        var largest = LutraLimits.RequestSizeBytesMax;
        for (var step = 64 * 1024; step >= 8; step /= 2)
        {
            if (await Record.ExceptionAsync(() => copy.SubmitAsync(new string('x', largest + step)).AsTask()) is null)
                largest += step;
        }

        var batch = await Store.Node.ListAsync(Prefix + "log/batches/").OrderBy(key => key.Value.Length).LastAsync();
        Assert.EndsWith("x\"}", batch.Text().TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_state_of_several_chunks_is_stored_by_a_process_that_exits_at_once()
    {
        for (var run = 0; run < 4; run++)
        {
            await using var copy = await OpenAsync(snapshotAfterBytes: Often);
            HallHost.Hasty(copy.Status.Options);
            await copy.SubmitAsync(new string('x', 300_000));
        }

        Assert.InRange(await Store.Node.ListAsync(Prefix + "snapshots/").CountAsync(), 3, 5);
        Assert.Equal(1_200_000, await (await OpenAsync()).ReadAsync(state => state.Entries.Sum(entry => entry.Length)));
    }

    [Fact]
    public async Task In_an_outage_commands_time_out_and_one_that_was_not_sent_is_never_applied()
    {
        var (client, sending, back) = (new ScriptedClient(Store.Node), new TaskCompletionSource(), new TaskCompletionSource());
        var other = await OpenAsync();
        var options = new StateMachineOptions { Timeout = TimeSpan.FromSeconds(1), SnapshotAfter = Timeout.InfiniteTimeSpan };
        var copy = Keep(new Replicated<Journal, string, int>(client, Prefix, StateJson.Reflected, options));
        await Poll.UntilAsync(() => copy.Version == 1);
        client.Write = async (_, send) =>
        {
            sending.TrySetResult();
            await back.Task;
            return await send();
        };

        // On a busy machine, a command can time out before the writer has taken it.
        var sent = Task.CompletedTask;
        while (!sending.Task.IsCompleted)
            await Task.WhenAny(sending.Task, sent = copy.SubmitAsync("sent").AsTask());
        var unsent = await Assert.ThrowsAsync<LutraException>(async () => await copy.SubmitAsync("unsent"));
        Assert.Equal(LutraError.Unavailable, unsent.Error);
        Assert.Equal(LutraError.OutcomeUnknown, (await Assert.ThrowsAsync<LutraException>(() => sent)).Error);
        back.SetResult();
        await Poll.UntilAsync(async () => await EntriesAsync(other) != "");
        await copy.DisposeAsync();
        Assert.Equal("sent", await EntriesAsync(other));
    }

    [Fact]
    public async Task Calls_fail_once_the_copy_or_its_store_has_stopped()
    {
        var node = Keep(await LutraNode.StartInMemoryAsync());
        var (disposed, orphaned) = (await OpenAsync(node), await OpenAsync(node));
        await disposed.DisposeAsync();
        await node.DisposeAsync();
        foreach (var copy in new[] { disposed, orphaned })
        {
            Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(async () => await copy.SubmitAsync("a"))).Error);
            Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(() => EntriesAsync(copy))).Error);
        }
    }

    [Fact]
    public async Task Every_copy_sees_the_time_of_the_submitter()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2030, 1, 2, 3, 4, 5, TimeSpan.Zero));
        await using var copy = await Store.Node.ReplicateAsync<Journal, string, int>(Prefix, JournalJson.Default, new() { Time = time });
        await copy.SubmitAsync("context");
        Assert.Equal("2030-01-02 03:04:05Z 1", await EntriesAsync(await OpenAsync()));
    }

    [Fact]
    public async Task The_keys_have_the_documented_format()
    {
        var time = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(1234));
        var copy = await OpenAsync<Journal>(new() { Time = time });
        await copy.SubmitAsync("a");
        var keys = await Store.Node.ListAsync(Prefix).Select(key => $"{key.KeyText()[Prefix.Length..]} = {key.Text()}").ToArrayAsync();
        string[] expected =
        [
            "log/batches/0000000001/ID-1 = {\"time\":1234,\"command\":\"a\"}\n{\"enable\":-2,\"time\":0}\n"
                + "{\"enable\":-5,\"time\":0}\n",
            """log/head = {"generation":1,"position":1,"revision":0,"version":1,"format":1,"id":"1-ID","state_bytes":14"""
                + ""","sha256":"SHA","fingerprint":"FINGERPRINT"}""",
            "log/tail = ID-1",
            """snapshots/1-ID/00000 = {"Entries":[]}""",
        ];
        var checksum = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("""{"Entries":[]}"""u8));
        Assert.Equal(expected, keys.Select(key => System.Text.RegularExpressions.Regex.Replace(
            key.Replace(checksum, "SHA").Replace(JsonFingerprint.Of("""{"Entries":[]}"""u8), "FINGERPRINT"), "[0-9a-f]{32}", "ID")));
    }
}
