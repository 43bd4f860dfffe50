using Lutra.Node.Admission;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Server.Tests.Hosting;

public sealed class ClientAccountTests
{
    private const int Part = 100 * 1024;
    private const int MiB = 1024 * 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly FakeTimeProvider time = new();
    private readonly ClientAccounts accounts;
    private TimeSpan applyDelay;

    public ClientAccountTests() =>
        accounts = new(new LutraNodeOptions { MemoryLimitBytes = 256 * MiB, RequestBytesMax = 5 * Part, RequestTimeoutMillis = 60_000 }, time, () => applyDelay);

    [Fact]
    public void Spare_memory_is_taken_only_after_a_chance_to_collect_garbage_and_makes_its_connection_busy()
    {
        var chances = 0;
        accounts.Allocating = () => chances++;
        using var client = accounts.Open("noisy");
        using var response = client.TryReserveResponse(Part)!;
        Assert.False(client.IsBusy);

        Assert.True(response.TryGrow(2 * MiB));
        Assert.Equal((2, true), (chances, client.IsBusy));
    }

    [Fact]
    public async Task A_cancelled_write_keeps_its_room_until_it_ends_and_a_smaller_one_passes()
    {
        using ClientAccount noisy = accounts.Open("noisy"), quiet = accounts.Open("quiet");
        using var cancel = new CancellationTokenSource();
        var applied = new TaskCompletionSource<int>();
        var large = new PutOperation(new byte[1], new byte[2 * MiB]);
        var first = accounts.Writes.RunAsync<int>(noisy, large, scanCost: 0, () => new(applied.Task), cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        var second = accounts.Writes.RunAsync<int>(noisy, large, scanCost: 0, () => new(2), default).AsTask();
        await accounts.Writes.RunAsync<int>(quiet, large with { Value = new byte[Part] }, scanCost: 0, () => new(3), default).AsTask().WaitAsync(Patience);
        Assert.False(second.IsCompleted);
        applied.SetResult(1);
        await second.WaitAsync(Patience);
        Assert.Equal(0, accounts.Writes.Pool.UsedBytes);
    }

    [Theory]
    [InlineData(500, 500)]
    [InlineData(6000, 2000)]
    public async Task A_slow_member_delays_the_next_large_write_but_not_the_response(int delayMillis, int heldMillis)
    {
        using var client = accounts.Open("noisy");
        applyDelay = TimeSpan.FromMilliseconds(delayMillis);
        var large = new PutOperation(new byte[1], new byte[2 * MiB]);
        await accounts.Writes.RunAsync<int>(client, large, scanCost: 0, () => new(1), default);

        time.Advance(TimeSpan.FromMilliseconds(heldMillis - 1));
        var next = accounts.Writes.RunAsync<int>(client, large, scanCost: 0, () => new(2), default).AsTask();
        Assert.False(next.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await next.WaitAsync(Patience);
    }

    [Theory]
    [InlineData(100, 20)]
    [InlineData(100_000, 1)]
    public async Task The_more_keys_writes_scan_the_fewer_are_proposed_at_once(int scanCost, int expected)
    {
        using var client = accounts.Open("noisy");
        var scan = new DeleteOperation(KeyRange.All);
        var (applied, proposed) = (new TaskCompletionSource<int>(), 0);
        var all = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => accounts.Writes.RunAsync(client, scan, scanCost, () =>
        {
            proposed++;
            return new ValueTask<int>(applied.Task);
        }, default).AsTask()));
        Assert.Equal(expected, proposed);
        applied.SetResult(0);
        await all.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_large_request_waits_until_others_have_ended_and_a_small_one_passes_it()
    {
        var first = await RequestAsync(Part);
        var second = RequestAsync(Part);
        (await RequestAsync(1)).Dispose();
        Assert.False(second.IsCompleted);
        first.Dispose();
        first.Dispose();
        (await second).Dispose();
        Assert.Equal(0, accounts.Requests.UsedBytes);
    }

    [Fact]
    public async Task A_request_that_times_out_or_is_cancelled_leaves_nothing_behind()
    {
        using (await RequestAsync(Part))
        {
            var waiting = RequestAsync(Part);
            time.Advance(TimeSpan.FromSeconds(61));
            var refusal = await Assert.ThrowsAsync<LutraException>(() => waiting);
            Assert.Equal(LutraError.Overloaded, refusal.Error);
            Assert.Contains("memory limit", refusal.Message, StringComparison.Ordinal);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RequestAsync(Part, cancellationToken: new CancellationToken(canceled: true)));
        }

        Assert.Equal((0, 1), (accounts.Requests.UsedBytes, accounts.Refused.Value));
    }

    [Fact]
    public async Task A_request_that_is_larger_than_the_pool_goes_alone()
    {
        var huge = await RequestAsync(100 * Part);
        var next = RequestAsync(Part);
        Assert.False(next.IsCompleted);
        huge.Dispose();
        (await next).Dispose();
    }

    [Fact]
    public async Task A_stalled_call_is_aborted_only_when_others_wait()
    {
        var stalled = await RequestAsync(Part);
        stalled.BeginTransfer(stalled.Dispose);
        time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(0, accounts.Dropped.Value);
        var next = RequestAsync(Part);
        time.Advance(TimeSpan.FromSeconds(1));
        (await next).Dispose();
        Assert.Equal(1, accounts.Dropped.Value);
    }

    [Fact]
    public async Task An_abort_that_throws_does_not_escape_the_timer_or_spare_other_calls()
    {
        using var ending = await RequestAsync(Part / 2);
        ending.BeginTransfer(() => throw new ObjectDisposedException("The request's body"));
        var stalled = await RequestAsync(Part / 2);
        stalled.BeginTransfer(stalled.Dispose);
        time.Advance(TimeSpan.FromMinutes(3));
        _ = RequestAsync(Part);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, stalled.Bytes);
    }

    [Fact]
    public async Task A_call_that_waits_for_the_cluster_is_not_aborted()
    {
        using var received = await RequestAsync(Part);
        received.BeginTransfer(received.Dispose);
        received.EndTransfer();
        _ = RequestAsync(Part);
        time.Advance(TimeSpan.FromSeconds(50));
        Assert.Equal(0, accounts.Dropped.Value);
    }

    [Fact]
    public async Task Waiting_connections_take_turns()
    {
        var greedy = accounts.Open("greedy");
        var first = await RequestAsync(Part, greedy);
        var (second, third, other) = (RequestAsync(Part, greedy), RequestAsync(Part, greedy), RequestAsync(Part));
        first.Dispose();
        (await second).Dispose();
        using (await other)
            Assert.False(third.IsCompleted);
        (await third).Dispose();
    }

    [Fact]
    public void One_connection_cannot_take_the_memory_of_the_others()
    {
        var frozen = accounts.Open("frozen");
        var admitted = Enumerable.Range(0, 1000).Count(_ => frozen.ReserveResponseAsync(MiB, default).AsTask().IsCompleted);
        Assert.InRange(admitted * (long)MiB, MiB, accounts.Responses.CapacityBytes / 2);
        Assert.True(accounts.Open("quiet").ReserveResponseAsync(2 * MiB, default).AsTask().IsCompleted);
    }

    [Fact]
    public void A_thousand_frozen_connections_leave_room_for_smaller_responses()
    {
        for (var number = 0; number < 1000; number++)
            _ = accounts.Open("frozen").ReserveResponseAsync(MiB, default).AsTask();
        Assert.InRange(accounts.Responses.UsedBytes, MiB, accounts.Responses.CapacityBytes);
        Assert.True(accounts.Open("quiet").ReserveResponseAsync(Part, default).AsTask().IsCompleted);
    }

    [Fact]
    public void Many_connections_with_one_call_leave_the_pool_to_others()
    {
        for (var number = 0; number < 15_000; number++)
            Assert.True(accounts.Open("watcher").TryCharge(6000));
        Assert.True(accounts.Open("other").TryChargeSpare(10 * MiB));
    }

    [Fact]
    public async Task Requests_are_refused_at_once_when_waiting_ones_fill_the_memory()
    {
        const int Window = 24 * 1024;
        using var first = await RequestAsync(Part);
        var waiting = 0;
        Task last;
        do
        {
            var client = accounts.Open("writer");
            Assert.True(client.TryCharge(Window));
            last = client.ReserveRequestAsync(Part, default).AsTask();
        }
        while (!last.IsCompleted && ++waiting < 5000);
        Assert.InRange(waiting, 1000, 2048);
        Assert.Equal(LutraError.Overloaded, (await Assert.ThrowsAsync<LutraException>(() => last)).Error);
        (await RequestAsync(100)).Dispose();
    }

    [Fact]
    [CheckTier]
    public void What_every_connection_is_guaranteed_does_not_add_up_without_bound()
    {
        for (var number = 0; number < 10_000; number++)
            _ = accounts.Open("writer").ReserveRequestAsync(5000, default).AsTask();
        Assert.InRange(accounts.Requests.UsedBytes, 1, accounts.Requests.CapacityBytes * 5 / 4);
    }

    [Fact]
    public async Task Small_responses_need_a_reservation_once_a_quarter_of_the_stream_pool_is_used()
    {
        using var client = accounts.Open("frozen");
        Assert.Null(await client.ReserveResponseAsync(10_000, default));

        client.Charge((accounts.Streams.CapacityBytes / 4) + Part);
        using var reserved = await client.ReserveResponseAsync(10_000, default);
        Assert.NotNull(reserved);
        Assert.Null(await client.ReserveResponseAsync(2048, default));
    }

    [Fact]
    public void Stalled_flushes_of_a_thousand_connections_fit_in_the_stream_pool()
    {
        var streams = new ClientAccounts(new LutraNodeOptions { MemoryLimitBytes = 256 * MiB }, time).Streams;
        Assert.Equal(64 * 1024, streams.FlushBytesMax);
        for (var number = 0; number < 1000; number++)
            streams.Charge(0, streams.FlushBytesMax);
        Assert.InRange(streams.UsedBytes, 1, streams.CapacityBytes);
    }

    [Fact]
    public void A_connection_with_a_few_calls_is_admitted_when_the_stream_pool_is_full()
    {
        accounts.Embedded.Charge(accounts.Streams.CapacityBytes + AdmissionLimits.CallBytes);
        using var quiet = accounts.Open("quiet");
        Assert.Equal(6, Enumerable.Range(0, 10).Count(_ => quiet.TryCharge(AdmissionLimits.CallBytes)));
    }

    [Fact]
    public async Task Smaller_calls_do_not_starve_a_large_one()
    {
        var held = await accounts.Open("other").ReserveResponseAsync(6 * MiB, default);
        var large = accounts.Open("large").ReserveResponseAsync(12 * MiB, default).AsTask();
        var later = accounts.Open("later").ReserveResponseAsync(2 * MiB, default).AsTask();
        Assert.False(later.IsCompleted);

        held!.Dispose();
        await large.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_crowd_that_has_waited_for_a_second_stays_out_of_the_express_part()
    {
        var crowd = Enumerable.Range(0, 30)
            .Select(_ => accounts.Open("frozen").ReserveResponseAsync(1_000_000, default).AsTask()).ToArray();
        var admitted = crowd.Where(call => call.IsCompleted).Select(call => call.Result!).ToArray();
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Single(admitted, reservation => reservation.IsExpress).Dispose();

        using var quiet = await accounts.Open("quiet").ReserveResponseAsync(1_000_000, default).AsTask().WaitAsync(Patience);
        Assert.True(quiet!.IsExpress);
    }

    [Fact]
    public async Task The_heaviest_connection_is_refused_first_and_dropped_first()
    {
        var (heavy, light) = (accounts.Open("heavy"), accounts.Open("light"));
        var shed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        heavy.Shed = _ => shed.TrySetResult(heavy.Address);
        light.Shed = _ => shed.TrySetResult(light.Address);
        while (heavy.TryCharge(Part))
            Assert.InRange(accounts.Streams.ChargedBytes, 0, accounts.Streams.CapacityBytes);
        Assert.True(light.TryCharge(MiB));
        light.Charge(accounts.Streams.CapacityBytes - accounts.Streams.UsedBytes + 1);
        Assert.Equal("heavy", await shed.Task.WaitAsync(Patience));
    }

    [Fact]
    public async Task Slices_of_connections_alternate_and_a_cancelled_one_is_skipped()
    {
        var (slices, greedy) = (new SliceScheduler(runningMax: 1), accounts.Open("greedy"));
        using var gone = new CancellationTokenSource();
        List<string> order = [];
        var running = await slices.TurnAsync(greedy, default);
        var cancelled = SliceAsync(accounts.Open("gone"), gone.Token);
        Task[] all = [SliceAsync(greedy, default), SliceAsync(greedy, default), SliceAsync(greedy, default), SliceAsync(accounts.Open("quiet"), default)];
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        running.Dispose();
        await Task.WhenAll(all).WaitAsync(Patience);
        Assert.Equal(["greedy", "quiet", "greedy", "greedy"], order);

        async Task SliceAsync(ClientAccount client, CancellationToken cancellationToken)
        {
            using (await slices.TurnAsync(client, cancellationToken))
                order.Add(client.Address);
        }
    }

    [Fact]
    public async Task A_crowd_of_stalled_clients_does_not_delay_those_that_come_after_it()
    {
        var crowd = Enumerable.Range(0, 100).Select(_ => ResponseAsync(6 * MiB)).ToArray();
        Assert.Equal(2, crowd.Count(waiting => waiting.IsCompleted));

        // The express part has room for one at a time.
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => ResponseAsync(1_000_000)).ToArray().Select(async small => (await small)!.Dispose()));

        var large = ResponseAsync(6 * MiB);
        (await crowd[0])!.Dispose();
        (await crowd[1])!.Dispose();
        await Task.WhenAll(large, crowd[2]);

        Task<Reservation?> ResponseAsync(long bytes) => accounts.Open("other").ReserveResponseAsync(bytes, default).AsTask().WaitAsync(Patience);
    }

    [Fact]
    public async Task First_slices_alternate_with_those_of_long_work()
    {
        var (slices, order) = (new SliceScheduler(runningMax: 1), "");
        var running = await slices.TurnAsync(accounts.Embedded, default);
        var all = Task.WhenAll("LLLLff".Select(async kind =>
        {
            using var client = accounts.Open("client");
            using (await (kind == 'f' ? slices.FirstTurnAsync(client, default) : slices.TurnAsync(client, default)))
                order += kind;
        }));
        Assert.True(slices.IsFull);
        running.Dispose();
        await all.WaitAsync(Patience);
        Assert.Equal("fLfLLL", order);
    }

    private Task<Reservation> RequestAsync(long bytes, ClientAccount? client = null, CancellationToken cancellationToken = default) =>
        (client ?? accounts.Open("other")).ReserveRequestAsync(bytes, cancellationToken).AsTask().WaitAsync(Patience, CancellationToken.None);
}
