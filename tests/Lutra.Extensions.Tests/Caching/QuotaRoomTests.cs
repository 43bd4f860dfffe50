using System.Security.Cryptography;
using Lutra.Extensions.Hosting.Caching;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Caching;

public sealed class QuotaRoomTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const int Quota = 1 << 20;

    private static readonly TimeSpan Patient = TimeSpan.FromMinutes(2);

    private readonly SkippingTime time = new();

    [Fact]
    public async Task Writes_that_stall_get_a_small_part_of_the_room_and_only_once()
    {
        var room = await MeasuredRoomAsync("stalled/", timeout: TimeSpan.FromMilliseconds(500));
        for (var write = 0; write < 3; write++)
            Assert.NotNull(await room.TakeAsync(Quota / 64, default));
        var slow = await Assert.ThrowsAsync<LutraException>(() => room.TakeAsync(Quota / 64, default).AsTask());
        Assert.Equal(LutraError.Overloaded, slow.Error);
    }

    [Fact]
    public async Task Beside_a_write_that_stalls_the_others_fill_three_quarters()
    {
        var room = await MeasuredRoomAsync("beside/", Patient);
        using var stalled = await room.TakeAsync(1, default);
        var written = 0;
        while (await room.TakeAsync(Quota / 10, default) is { } claim)
        {
            await store.Node.PutAsync($"beside/cache/{written++}", RandomNumberGenerator.GetBytes(Quota / 10));
            claim.Dispose();
        }

        Assert.Equal(7, written);
    }

    [Theory]
    [InlineData(Quota / 8, true)]
    [InlineData(Quota / 3, false)]
    public async Task A_write_waits_for_earlier_ones_and_gets_what_they_have_left(int bytes, bool fits)
    {
        var prefix = $"waiting-{bytes}/";
        var room = await MeasuredRoomAsync(prefix, Patient);
        var earlier = await room.TakeAsync(Quota / 2, default);
        var later = room.TakeAsync(bytes, default).AsTask();
        await store.Node.PutAsync($"{prefix}cache/earlier", RandomNumberGenerator.GetBytes(Quota / 2));
        earlier!.Value.Dispose();
        Assert.Equal(fits, await later is not null);
    }

    [Fact]
    public async Task Writes_get_room_in_the_order_of_their_arrival()
    {
        var room = await MeasuredRoomAsync("order/", Patient);
        var waiting = Enumerable.Range(0, 20).Select(_ => room.TakeAsync(Quota / 8, default).AsTask()).ToList();
        for (; waiting.Count > 0; waiting.RemoveAt(0))
        {
            Assert.Same(waiting[0], await Task.WhenAny(waiting));
            (await waiting[0])!.Value.Dispose();
        }
    }

    [Fact]
    public async Task A_replica_that_was_idle_measures_before_it_writes()
    {
        var room = await MeasuredRoomAsync("idle/", Patient);
        await store.Node.PutAsync("idle/other", RandomNumberGenerator.GetBytes(Quota / 5 * 4));
        time.Skipped = TimeSpan.FromMinutes(1);
        Assert.Null(await room.TakeAsync(1, default));
    }

    private async Task<QuotaRoom> MeasuredRoomAsync(string prefix, TimeSpan timeout)
    {
        await store.SetQuotaAsync(prefix, Quota);
        var room = new QuotaRoom(store.Node, $"{prefix}cache/", timeout, time);
        (await room.TakeAsync(0, default))?.Dispose();
        await Poll.UntilAsync(() => room.Quota is not null);
        return room;
    }

    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Skipped { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);
    }
}
