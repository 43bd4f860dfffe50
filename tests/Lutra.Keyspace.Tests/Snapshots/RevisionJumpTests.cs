using Lutra.Keyspace.Layout;
using Lutra.Raft;

namespace Lutra.Keyspace.Tests.Snapshots;

public sealed class RevisionJumpTests
{
    [Theory]
    [InlineData("020708000000000000", 1_800_000_000_000_000)]
    [InlineData("040708000000000000", 3_215_520_000_000)]
    public void A_restored_state_jumps_by_the_rule_of_the_release_that_wrote_it(string record, long expected)
    {
        using var fixture = new KeyspaceFixture();
        fixture.Tables.Put(TableKeys.State, 8, Convert.FromHexString(record));
        fixture.Tables.Put(TableKeys.Configuration, 8, Configuration.Empty.Encode());
        fixture.Tables.Publish(new LogPosition(new LogIndex(9), new Term(1)));
        fixture.Store.Reload();
        fixture.Store.ClusterStartMillis = 1_800_000_000_000;
        fixture.Store.Begin(SnapshotFixture.Members());
        Assert.Equal(expected, fixture.Store.Revision.Value);
    }
}
