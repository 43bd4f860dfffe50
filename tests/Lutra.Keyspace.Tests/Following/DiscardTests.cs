using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Views;
using static Lutra.Keyspace.Tests.Following.FollowCopyTests;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>A follower that has discarded its copy keeps nothing of that history, and becomes a copy of another one.</summary>
public sealed class DiscardTests
{
    [Fact]
    public void Power_cuts_replays_and_transfers_around_a_discard_end_in_the_new_history()
    {
        foreach (var seed in Search.Rounds(Tier.Pick(30, full: 2000)))
        {
            var random = new Random(seed);
            using var follower = new Follower();
            using var member = new KeyspaceFixture(KeyspaceFixture.Small);
            for (var history = 0; history < 3; history++)
            {
                using var source = new KeyspaceFixture();
                source.Do(new GrantLeaseCommand(Lease, 60));
                source.Put($"blob {history}", Incompressible.Text(20_000));
                for (var round = random.Next(8); round >= 0; round--)
                    Write(source, random);
                follower.Discard();
                Disturb();
                Assert.Equal((seed, "", 1, (0, 0)), (seed, follower.Fixture.All(), follower.Revision, follower.Fixture.Store.Counts));
                Assert.Null(follower.Copy(source, changesMax: 1 + random.Next(3)));
                Disturb();
                Assert.Equal((seed, Portrait(source)), (seed, Portrait(follower.Fixture)));
                member.Follow(follower.Fixture, () => random.Next(4) == 0);
                Assert.Equal((seed, follower.Fixture.Hash()), (seed, member.Hash()));
            }

            // Flushes and merges get a few steps, so that the cut or the transfer finds them anywhere.
            void Disturb()
            {
                var steps = random.Next(40);
                follower.Fixture.Scheduler.RunUntil(() => steps-- == 0, TimeSpan.FromSeconds(1));
                if (follower.Fixture.Tables.Durable.Index > member.Store.Applied.Index && random.Next(2) == 0)
                    member.Install(follower.Fixture);
                if (random.Next(2) == 0)
                    follower.Fixture.Restart(random);
            }
        }
    }

    [Fact]
    public void Users_stay_and_the_old_tables_are_deleted()
    {
        using var follower = Copy("a", "b");
        follower.Do(new AccountsCommand(follower.Session, false, 4, [("al", new UserAccount("al", "", true, []))], []));
        follower.Do(new LeasesCommand(follower.Session, [(Lease, 900)]));
        follower.Fixture.Flush();
        follower.Fixture.Store.TakeLeaseChanges();
        follower.Refuses(new DiscardCommand(follower.Session, follower.Revision, ""));
        follower.Do(new DivergedCommand(follower.Session, ""));
        follower.Refuses(new DiscardCommand(follower.Session, follower.Revision - 1, ""));
        follower.Discard();
        Assert.Equal([new LeaseChange(Lease, null)], follower.Fixture.Store.TakeLeaseChanges());
        follower.Fixture.Flush();
        Assert.Single(follower.Fixture.Disk.Paths, path => path.EndsWith(".table", StringComparison.Ordinal));
        follower.Fixture.ReopenTables();
        Assert.DoesNotContain(follower.Fixture.TableEntries(), entry => entry.Key[0] is TableKeys.User or TableKeys.Leases);
        Assert.Equal((4UL, "al"), (follower.Fixture.Store.Auth.Revision, Assert.Single(follower.Fixture.Store.Auth.Users).Key));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Force));
    }

    [Fact]
    public void No_read_mixes_the_histories_or_sees_the_empty_store()
    {
        using var follower = Copy("a", "b");
        var store = follower.Fixture.Store;
        using var hold = store.Hold();
        using var old = store.Pin();
        follower.Discard();
        Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(() => store.BeginRead()).Error);
        using (var empty = store.Pin())
            Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(() => new SnapshotSource(empty, default, 0)).Error);
        using var other = SourceOf("c", "d");
        follower.Copy(other);
        Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(() => hold.Pin()).Error);
        using var now = store.Pin();
        Assert.False(now.Knows(old.HistoryFrom(HistoryPlace.Start)));
        Assert.True(now.Knows(now.HistoryFrom(HistoryPlace.Start)));
    }

    [Fact]
    public void A_count_that_an_old_reader_leaves_is_not_used_for_the_same_revision_of_the_new_history()
    {
        using var follower = Copy([.. Enumerable.Range(10, 30).Select(key => $"k{key}")]);
        using var old = follower.Fixture.Store.Pin();
        follower.Discard();
        using var other = SourceOf([.. Enumerable.Range(0, 30).Select(key => $"k{10 + (key % 15)}")]);
        follower.Copy(other);
        Assert.Equal(29, old.Range(Page("k10")).Count);
        Assert.Equal(14, follower.Fixture.Range(Page("k11")).Count);

        static RangeOperation Page(string from) => new(new KeyRange(Text.Bytes(from), Text.Bytes("l")), Limit: 1, Revision: new(30));
    }

    private static KeyspaceFixture SourceOf(params string[] keys)
    {
        var source = new KeyspaceFixture();
        Array.ForEach(keys, key => source.Put(key));
        return source;
    }

    private static Follower Copy(params string[] keys)
    {
        using var source = SourceOf(keys);
        var follower = new Follower();
        follower.Copy(source);
        return follower;
    }
}
