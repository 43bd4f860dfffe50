using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Tests.Snapshots.Etcd;
using static Lutra.Keyspace.Tests.Following.FollowCopyTests;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>A follower whose source is lost in the middle of a copy or of a revision still has its last complete revision.</summary>
public sealed class StagedChangesTests
{
    [Fact]
    public void Snapshots_and_a_forced_takeover_have_nothing_of_an_interrupted_copy()
    {
        var interrupted = 0;
        foreach (var seed in Search.Rounds(Tier.Pick(40, full: 2000)))
        {
            var random = new Random(seed);
            using var source = new KeyspaceFixture();
            using var follower = new Follower(seed % 2 == 0 ? KeyspaceFixture.Spilling with { SpillBytes = 400 } : null);
            var store = follower.Fixture;
            source.Do(new GrantLeaseCommand(Lease, 60));
            for (var round = 0; round < 4; round++)
                Write(source, random);
            follower.Copy(source);
            var (entries, image, keys) = (EntriesOf(store), ImageOf(store), KeysOf(store));
            for (var round = 0; round < 4; round++)
                Write(source, random);
            follower.Copy(source, commandsMax: 1 + random.Next(5), changesMax: 1 + random.Next(2));
            if (follower.State.Staged is null)
                continue;
            interrupted++;
            store.Flush();
            Assert.Equal((seed, entries), (seed, EntriesOf(store)));
            Assert.Equal(image, ImageOf(store));
            using (var view = store.Store.Pin())
                Assert.Equal(view.PublishedAttachments(), view.PublishedAttachments(sortedBytesMax: 200));

            follower.Do(new TakeoverCommand(TakeoverAction.Force));
            if (random.Next(2) == 0)
                store.Restart(random);
            Assert.Equal((seed, keys), (seed, KeysOf(store)));
            Assert.Equal(store.Store.Counts.Keys, ImageOf(store).Versions);
            var put = store.Put("new").Revision;
            using var after = store.Store.Pin();
            using var changes = after.ChangesFrom(new ChangePosition(after.CompactRevision.Value));
            Assert.Equal(put, changes.Revision);
        }

        Assert.True(interrupted > 10);
    }

    [Fact]
    public void A_key_keeps_its_lease_until_its_deletion_is_published()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        follower.Copy(source);
        follower.Do(Put(follower.Session, after: 1, revision: 2, Lease));
        var before = KeysOf(follower.Fixture);
        follower.Do(new ChangesCommand(follower.Session, 2, 2, [new ForeignChange(Text.Bytes("k"), ForeignChange.Deletion(3, 0))]));
        follower.Do(new LeasesCommand(follower.Session, [(Lease, 0)]));
        follower.Do(new TakeoverCommand(TakeoverAction.Force));
        Assert.Equal(before, KeysOf(follower.Fixture));
        Assert.Null(follower.Fixture.Do(new RevokeLeaseCommand(Lease)).Refusal);
        Assert.Equal("", follower.Fixture.All());
    }

    [Fact]
    public void The_history_of_a_backup_does_not_reach_across_changes_that_were_only_staged()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        follower.Copy(source);
        follower.Fixture.Store.KeepHistory();
        follower.Do(Put(follower.Session, after: 1, revision: 2) with { Complete = 1 });
        Assert.Equal(-1, follower.Fixture.Store.KeptFloor);
        follower.Do(new TakeoverCommand(TakeoverAction.Force));
        Assert.Equal(follower.Revision, follower.Fixture.Store.KeptFloor);
    }

    private static (Revision Revision, long Versions) ImageOf(KeyspaceFixture store) =>
        EtcdFixture.Check(EtcdFixture.Save(store)) is var image ? (image.Revision, image.Versions) : default;

    /// <summary>Without the mod revisions, which a forced takeover may raise.</summary>
    private static string KeysOf(KeyspaceFixture store)
    {
        using var view = store.Store.Pin();
        var keys = view.Range(new RangeOperation(KeyRange.All)).KeyValues
            .Select(one => $"{Text.From(one.Key)}={Text.From(one.Value)} {one.CreateRevision} {one.Version} {one.Lease}");
        return string.Join(", ", [.. keys, $"{store.Store.Counts}", .. view.KeysOfLease(Lease).Select(key => Text.From(key))]);
    }

    /// <summary>Those of a snapshot, without the versions that are log indexes.</summary>
    private static string EntriesOf(KeyspaceFixture store)
    {
        using var view = store.Store.Pin();
        using var entries = new SnapshotSource(view, default, 0);
        List<string> lines = [];
        while (entries.Next())
        {
            var revision = entries.Key[0] == TableKeys.User ? entries.Version : 0;
            lines.Add($"{Convert.ToHexString(entries.Key)} {revision} {Convert.ToHexString(entries.Value.Span)}");
        }

        return string.Join('\n', lines);
    }
}
