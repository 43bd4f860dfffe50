using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Raft;

namespace Lutra.Keyspace.Tests.Snapshots;

public sealed class SnapshotTests
{
    [Fact]
    public void S03_a_restored_store_has_the_keys_leases_and_results_of_the_snapshot()
    {
        using var fixture = SnapshotFixture.Furnished();
        var position = fixture.Store.Applied;
        var before = fixture.All();
        using var restored = SnapshotFixture.Restore(SnapshotFixture.Save(fixture));

        Assert.Equal(before, restored.All());
        Assert.Contains("b=leased", before, StringComparison.Ordinal);
        Assert.Equal(position, restored.Store.Applied);
        Assert.Equal(fixture.Store.LogTimeMillis, restored.Store.LogTimeMillis);
        Assert.Equal((8u, true), (restored.Store.FeatureLevel, restored.Store.HasDefaultLimits));
        using (var view = restored.Store.Pin())
        {
            Assert.Equal([7, -9], view.Leases(0, 10).Select(lease => lease.Lease));
            Assert.Equal(["b"], view.KeysOfLease(7).Select(key => Text.From(key)));
        }

        // The log continues after the position. Repeated requests get their first response and do nothing.
        restored.Log.AddRange(fixture.Log);
        restored.TimeMillis = fixture.TimeMillis;
        restored.Store.Begin(SnapshotFixture.Members());
        var revision = restored.Store.Revision;
        restored.Do(new WriteCommand(Text.Put("i", "once")), key: "idem");
        Assert.Equal(revision, restored.Store.Revision);
        restored.Do(new RevokeLeaseCommand(7));
        Assert.Equal("none", restored.Get("b"));
    }

    [Fact]
    public void S10_a_restored_store_begins_at_a_new_revision_with_all_earlier_ones_compacted()
    {
        using var fixture = SnapshotFixture.Furnished();
        var saved = SnapshotFixture.Save(fixture);
        var taken = fixture.Store.Revision.Value;
        for (var write = 0; write < 50; write++)
            fixture.Put("later", $"{write}");
        using var restored = SnapshotFixture.Restore(saved, jump: 1000);

        Assert.Equal(taken + 1000, restored.Store.Revision.Value);
        Assert.Equal(taken + 1000, restored.Store.CompactRevision.Value);
        using var view = restored.Store.Pin();
        // Clients that watched or read the old cluster beyond the snapshot are told.
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => view.ChangesFrom(new ChangePosition(taken + 20))).Error);
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => view.Range(Text.Get("a", taken))).Error);
        Assert.Equal("a=new 2/3/2", Text.Of(view.Range(Text.Get("a", taken + 1000)).KeyValues));
        using var changes = view.ChangesFrom(new ChangePosition(taken + 1000));
    }

    [Fact]
    public void A_restored_store_has_no_members_until_its_cluster_begins_and_keeps_those_over_a_restart()
    {
        using var fixture = SnapshotFixture.Furnished();
        using var restored = SnapshotFixture.Restore(SnapshotFixture.Save(fixture));
        Assert.False(restored.Store.HasBegun);
        Assert.Empty(restored.Store.Configuration.Members);

        restored.Store.Begin(SnapshotFixture.Members());
        Assert.True(restored.Store.HasBegun);
        restored.Flush();
        restored.ReopenTables();
        Assert.True(restored.Store.HasBegun);
        Assert.Equal(SnapshotFixture.Members().Members, restored.Store.Configuration.Members);
    }

    [Fact]
    public void A_snapshot_is_of_the_state_that_was_pinned_whatever_is_written_while_it_is_made()
    {
        using var fixture = SnapshotFixture.Furnished();
        var before = fixture.All();
        using var view = fixture.Store.Pin();
        using var source = new Lutra.Keyspace.Snapshots.SnapshotSource(view, SnapshotFixture.Cluster, 0);
        using var writer = new Lutra.Keyspace.Snapshots.SnapshotWriter(source);
        List<byte> bytes = [];
        while (writer.Next())
        {
            bytes.AddRange(writer.Chunk.Span);
            for (var write = 0; write < 20; write++)
                fixture.Put($"a{write}", new string('x', 100));
            fixture.Flush();
        }
        using var restored = SnapshotFixture.Restore([.. bytes]);
        Assert.Equal(before, restored.All());
    }

    [Fact]
    public void An_empty_store_can_be_saved_and_restored_and_begins_after_position_0()
    {
        using var fixture = new KeyspaceFixture();
        using var restored = SnapshotFixture.Restore(SnapshotFixture.Save(fixture), jump: 5);
        Assert.Equal("", restored.All());
        Assert.Equal(new LogPosition(new LogIndex(1), new Term(1)), restored.Store.Applied);
        Assert.Equal(6, restored.Store.Revision.Value);
    }

    [Fact]
    public void Two_restores_of_one_file_make_the_same_state()
    {
        using var fixture = SnapshotFixture.Furnished();
        var saved = SnapshotFixture.Save(fixture);
        using var first = SnapshotFixture.Restore(saved);
        using var second = SnapshotFixture.Restore(saved);
        Assert.Equal(first.Hash(), second.Hash());
        using var other = SnapshotFixture.Restore(saved, jump: 7);
        Assert.NotEqual(first.Hash(), other.Hash());
    }

    [Fact]
    public void A_restored_store_can_be_saved_and_restored_again()
    {
        using var fixture = SnapshotFixture.Furnished();
        using var once = SnapshotFixture.Restore(SnapshotFixture.Save(fixture));
        using var twice = SnapshotFixture.Restore(SnapshotFixture.Save(once));
        Assert.Equal(fixture.All(), twice.All());
        Assert.Equal(fixture.Store.Revision.Value + 2000, twice.Store.Revision.Value);
    }
}
