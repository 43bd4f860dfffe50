using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>Copies and streamed revisions leave a follower with the history of its source.</summary>
public sealed class FollowCopyTests
{
    internal const long Lease = 5;

    [Fact]
    public void Interrupted_copies_gaps_and_restarts_end_in_equal_hashes()
    {
        foreach (var seed in Search.Rounds(Tier.Pick(10, full: 1000)))
        {
            var random = new Random(seed);
            using var source = new KeyspaceFixture();
            using var follower = new Follower();
            source.Do(new GrantLeaseCommand(Lease, 60));
            for (var round = 0; round < 25; round++)
            {
                Write(source, random);
                var (before, keysBefore) = (follower.Revision, follower.Fixture.All());
                if (follower.State.IsStreaming && source.Store.CompactRevision.Value <= before)
                    follower.Stream(source, changesMax: 1 + random.Next(4));
                else
                    Assert.Null(
                        follower.Copy(source, random.Next(2) == 0 ? random.Next(12) : int.MaxValue, changesMax: 1 + random.Next(3)));
                if (random.Next(5) == 0)
                    follower.Fixture.Restart();
                if (follower.State.IsStreaming)
                    Assert.Equal((seed, Portrait(source)), (seed, Portrait(follower.Fixture)));
                else
                    Assert.Equal((before, keysBefore), (follower.Revision, follower.Fixture.All()));
            }
        }
    }

    [Fact]
    public void A_source_that_has_lost_or_rewritten_revisions_has_diverged()
    {
        using var source = new KeyspaceFixture();
        using var other = new KeyspaceFixture();
        using var follower = new Follower();
        source.Put("a", "1");
        source.Put("b", "1");
        Assert.Null(follower.Copy(source));
        other.Put("a", "1");
        Assert.Equal("The source is at revision 2, but this cluster has applied revision 3.", follower.Copy(other));
        other.Put("b", "2");
        other.Put("c", "1");
        Assert.Equal("The source has a change at revision 3 that this cluster does not have.", follower.Copy(other));
        Assert.Equal(Portrait(source), Portrait(follower.Fixture));
    }

    [Fact]
    public void A_restore_is_found_although_it_has_raised_and_compacted_the_revision()
    {
        using var source = new KeyspaceFixture();
        using var restored = new KeyspaceFixture();
        using var follower = new Follower();
        source.Put("a", "1");
        source.Put("a", "lost");
        follower.Copy(source);
        restored.Put("a", "1");
        for (var write = 0; write < 5; write++)
            restored.Put("b");
        restored.Compact(restored.Store.Revision.Value);
        Assert.Equal("The source lacks later changes of a key that was written at revision 2.", follower.Copy(restored));
    }

    [Fact]
    public void A_revision_that_was_staged_in_part_must_be_the_same_in_the_source()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        source.Put("a");
        follower.Copy(source);
        follower.Do(new ChangesCommand(follower.Session, 2, 2, [new ForeignChange(Text.Bytes("a"), ForeignChange.Deletion(3, 0))]));
        Assert.Equal("The source lacks changes that this cluster has received of revision 3.", follower.Copy(source));
        source.Delete("a");
        Assert.Null(follower.Copy(source));
        Assert.Equal(Portrait(source), Portrait(follower.Fixture));
    }

    [Fact]
    public void A_revision_is_never_skipped_or_applied_twice()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        follower.Copy(source);
        follower.Refuses(Put(follower.Session, after: 2, revision: 3));
        follower.Refuses(Put(follower.Session, after: 1, revision: 3));
        follower.Do(Put(follower.Session, after: 1, revision: 2));
        follower.Refuses(Put(follower.Session, after: 1, revision: 2));
        var earlier = follower.Session;
        follower.Attach();
        follower.Refuses(Put(earlier, after: 2, revision: 3));
        Assert.Equal(2, follower.Revision);
    }

    [Fact]
    public void A_lease_exists_as_long_as_a_key_needs_it()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        follower.Copy(source);
        follower.Do(Put(follower.Session, after: 1, revision: 2, Lease));
        Assert.Equal(new GrantedLease(Lease, FollowApplier.ProvisionalTtlSeconds, FollowApplier.ProvisionalTtlSeconds), LeaseOf());
        follower.Do(new LeasesCommand(follower.Session, [(Lease, 900)]));
        follower.Do(new LeasesCommand(follower.Session, [(Lease, 0)]));
        Assert.Equal(new GrantedLease(Lease, 900, 0), LeaseOf());
        follower.Do(Put(follower.Session, after: 2, revision: 3));
        follower.Do(new LeasesCommand(follower.Session, [(Lease, 0)]));
        Assert.Equal((null, 0), (LeaseOf(), follower.Fixture.Store.Counts.Leases));

        GrantedLease? LeaseOf()
        {
            using var view = follower.Fixture.Store.Pin();
            return view.Lease(Lease);
        }
    }

    [Fact]
    public void A_put_keeps_the_time_to_live_of_a_known_lease()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        source.Do(new GrantLeaseCommand(Lease, 900));
        follower.Copy(source);
        follower.Do(Put(follower.Session, after: 1, revision: 2, Lease));
        using var view = follower.Fixture.Store.Pin();
        Assert.Equal(new GrantedLease(Lease, 900, 0), view.Lease(Lease));
    }

    [Fact]
    public void The_late_end_of_a_copy_does_not_hide_a_divergence()
    {
        using var follower = new Follower();
        follower.Do(new DivergedCommand(follower.Session, "The source was restored."));
        follower.Refuses(new EndCopyCommand(follower.Session, follower.Revision, Floor: 0));
        Assert.Equal(FollowPhase.Diverged, follower.State.Phase);
    }

    [Fact]
    public void A_gap_ends_the_holds_of_readers()
    {
        using var source = new KeyspaceFixture();
        using var follower = new Follower();
        source.Put("a");
        follower.Copy(source);
        using var hold = follower.Fixture.Store.Hold();
        source.Delete("a");
        source.Put("b");
        source.Compact(source.Put("c").Revision.Value);
        follower.Copy(source, commandsMax: 1, changesMax: 1);
        Assert.Equal(-1, hold.Floor);
        follower.Copy(source);
        Assert.Equal(long.MaxValue, hold.Floor);
    }

    internal static ChangesCommand Put(ulong session, long after, long revision, long lease = 0) => new(
        session, after, revision,
        [new ForeignChange(Text.Bytes("k"), new KeyVersion(revision, false, 0, 2, revision - 1, lease, Text.Bytes("v")))]);

    internal static void Write(KeyspaceFixture source, Random random)
    {
        for (var writes = random.Next(6); writes > 0; writes--)
        {
            var keys = Enumerable.Range(0, 1 + random.Next(4)).Select(_ => $"{random.Next(10)}").Distinct().ToArray();
            source.Result<TransactionResult>(new TransactionOperation([], [.. keys.Select(Change)], []));
        }

        if (random.Next(3) == 0)
            source.Compact(Math.Max(2, source.Store.Revision.Value - random.Next(4)));

        Operation Change(string key) =>
            random.Next(3) == 0 ? Text.Delete(key) : Text.Put(key, new string('v', random.Next(500)), random.Next(2) * Lease);
    }

    internal static string Portrait(KeyspaceFixture store)
    {
        using var view = store.Store.Pin();
        var counted = view.Range(new RangeOperation(KeyRange.All, CountOnly: true)).Count;
        return $"{view.Revision} {view.CompactRevision} {view.HashOfRevisions(default)} {store.Store.Counts.Keys} {counted} "
            + $"{string.Join(',', view.KeysOfLease(Lease).Select(key => Text.From(key)))} {store.All()}";
    }
}
