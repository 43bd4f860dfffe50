using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.Updates;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Keys;

public sealed class UpdatePacingTests(RunningStore store)
{
    private readonly FakeTimeProvider time = new();

    [Theory]
    [InlineData(127, 0, 0, 0)]
    [InlineData(128, 0, 0, 4)]
    [InlineData(4096, 0, 0, 64)]
    [InlineData(128, UpdatePacing.StarvingLosses, 0, 0)]
    [InlineData(128, 0, 1000, 0)]
    public async Task Only_a_process_that_keeps_winning_a_key_leaves_a_gap(long version, int losses, int idleMillis, int gapMillis)
    {
        var (pacing, client) = (new UpdatePacing(time), ClientThat(succeeds: true));
        await CommitAsync(pacing, client, version - 1, losses: 0);
        time.Advance(TimeSpan.FromMilliseconds(idleMillis));

        var commit = CommitAsync(pacing, client, version, losses);
        for (var waited = 0; waited < gapMillis; waited++)
        {
            Assert.Equal(1, client.Writes);
            time.Advance(TimeSpan.FromMilliseconds(1));
        }

        await commit.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_winner_pauses_for_a_second_after_it_has_lost_and_a_loser_retries_at_once()
    {
        var (pacing, client) = (new UpdatePacing(time), ClientThat(succeeds: true));
        Assert.Equal(TimeSpan.Zero, await CommitAsync(pacing, client, version: 1, losses: 0));
        Assert.Equal(TimeSpan.Zero, await CommitAsync(pacing, ClientThat(succeeds: false), version: 2, losses: 0));
        var pauses = await CommitAsync(pacing, client, version: 3, losses: 1) + await CommitAsync(pacing, client, version: 4, losses: 0);
        Assert.InRange(pauses, TimeSpan.FromTicks(1), TimeSpan.FromMilliseconds(7));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, await CommitAsync(pacing, client, version: 5, losses: 0));
    }

    private static async Task<TimeSpan> CommitAsync(UpdatePacing pacing, ILutraClient client, long version, int losses)
    {
        var found = new KeyValue("key"u8.ToArray(), default, default, default, version);
        return (await pacing.CommitAsync(client, new TransactionOperation([], [Do.Put("key", "")], []), found, losses, default)).Wait;
    }

    private ScriptedClient ClientThat(bool succeeds) =>
        new(store.Node) { Write = (_, _) => Task.FromResult(new TransactionResult(default, succeeds, [])) };
}
