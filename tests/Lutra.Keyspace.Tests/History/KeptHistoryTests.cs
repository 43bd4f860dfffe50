using Lutra.Keyspace.History;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests.History;

public sealed class KeptHistoryTests
{
    [Fact]
    public void A_store_that_keeps_its_history_has_every_change_after_compactions_and_merges()
    {
        const int Writes = 200;
        using var fixture = HistoryReads.Stamping(KeyspaceFixture.Small);
        var floor = fixture.Store.KeepHistory();
        for (var write = 0; write < Writes; write++)
        {
            fixture.TimeMillis += HeldHistory.HoldMillisMax;
            fixture.Do(new Commands.WriteCommand(Text.Put("a", $"{write}")));
            fixture.Compact(fixture.Store.Revision.Value);
            fixture.Flush();
        }

        var changes = fixture.Run(state => new HistoryCursor(new HistoryQuery(KeyRange.All), state.Revision, floor)).ToPage().Items;
        Assert.Equal(Enumerable.Range(0, Writes).Select(write => $"{write}"), changes.Select(change => Text.From(change.Current.Value)));
        Assert.Equal(Writes, changes.Select(change => change.Time).Distinct().Count());
    }
}
