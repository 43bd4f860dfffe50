using System.Security.Cryptography;
using Lutra.Extensions.Hosting.Caching;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Caching;

public sealed class QuotaRoomTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const int Quota = 1 << 20;

    [Fact]
    public async Task Writes_that_stall_get_the_room_only_once()
    {
        var room = await MeasuredRoomAsync("stalled/", timeout: TimeSpan.FromMilliseconds(20));
        var claims = new List<QuotaRoom.Claim?>();
        for (var write = 0; write < 20; write++)
            claims.Add(await room.TakeAsync(Quota / 16, default));
        Assert.Equal(12, claims.Count(claim => claim is not null));

        claims.ForEach(claim => claim?.Dispose());
        Assert.NotNull(await room.TakeAsync(Quota / 2, default));
    }

    [Theory]
    [InlineData(Quota / 8, true)]
    [InlineData(Quota / 3, false)]
    public async Task A_write_waits_for_earlier_ones_and_gets_what_they_have_left(int bytes, bool fits)
    {
        var prefix = $"waiting-{bytes}/";
        var room = await MeasuredRoomAsync(prefix, Timeout.InfiniteTimeSpan);
        var earlier = await room.TakeAsync(Quota / 2, default);
        var later = room.TakeAsync(bytes, default).AsTask();
        await store.Node.PutAsync($"{prefix}cache/earlier", RandomNumberGenerator.GetBytes(Quota / 2));
        Assert.False(later.IsCompleted);

        earlier!.Value.Dispose();
        Assert.Equal(fits, await later is not null);
    }

    private async Task<QuotaRoom> MeasuredRoomAsync(string prefix, TimeSpan timeout)
    {
        await store.SetQuotaAsync(prefix, Quota);
        var room = new QuotaRoom(store.Node, $"{prefix}cache/", timeout);
        (await room.TakeAsync(0, default))?.Dispose();
        await Poll.UntilAsync(() => room.Quota is not null);
        return room;
    }
}
