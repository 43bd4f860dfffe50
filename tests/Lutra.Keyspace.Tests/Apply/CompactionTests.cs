using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests;

public sealed class CompactionTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    public CompactionTests()
    {
        fixture.Put("a", "1");
        fixture.Put("a", "2");
        fixture.Delete("a");
        fixture.Put("b", "1");
        fixture.Put("a", "3");
        fixture.Put("b", "2");
    }

    [Fact]
    public void A_view_that_fails_to_open_releases_its_tables()
    {
        using var fresh = new KeyspaceFixture(KeyspaceFixture.MergesAlways with { BlockCacheBytes = 0 });
        fresh.Put("a", "1");
        fresh.Flush();
        fresh.Disk.Faults.MisreadIn = 1;
        Assert.Throws<DamagedFileException>(() => fresh.Store.Pin());
        fresh.Merge();
        Assert.Single(fresh.Disk.Paths, path => path.EndsWith(".table", StringComparison.Ordinal));
    }

    [Fact]
    public void A_compaction_returns_the_current_revision_and_uses_none()
    {
        var applied = fixture.Compact(4);
        Assert.Equal(new CompactResult(new Revision(7)), applied.Result);
        Assert.Equal(7, fixture.Store.Revision.Value);
        Assert.Equal(4, fixture.Store.CompactRevision.Value);
    }

    [Fact]
    public void Reads_below_the_compacted_revision_are_refused()
    {
        fixture.Compact(4);
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => fixture.All(revision: 3)).Error);
        Assert.Equal("", fixture.All(revision: 4));
        Assert.Equal("b=1 5/5/1", fixture.All(revision: 5));
        Assert.Equal("a=3 6/6/1, b=2 5/7/2", fixture.All());
    }

    [Fact]
    [Reaches("keyspace: future revision compacted")]
    public void A_refused_compaction_of_a_future_revision_leaves_the_history_readable()
    {
        Assert.Equal(LutraError.FutureRevision, KeyspaceFixture.Refused(fixture.Compact(8)).Error);
        fixture.Merge();
        Assert.Equal("a=1 2/2/1", fixture.All(revision: 2));
    }

    [Theory]
    [InlineData(8, LutraError.FutureRevision)]
    [InlineData(4, LutraError.Compacted)]
    [InlineData(3, LutraError.Compacted)]
    [InlineData(0, LutraError.Compacted)]
    [InlineData(-5, LutraError.Compacted)]
    public void The_compacted_revision_only_rises_and_never_above_the_current_one(long revision, LutraError expected)
    {
        fixture.Compact(4);
        Assert.Equal(expected, KeyspaceFixture.Refused(fixture.Compact(revision)).Error);
        Assert.Equal(4, fixture.Store.CompactRevision.Value);
        Assert.Null(fixture.Compact(7).Refusal);
    }

    [Fact]
    public void Revision_0_can_be_compacted_once()
    {
        Assert.Null(fixture.Compact(0).Refusal);
        Assert.Equal(LutraError.Compacted, KeyspaceFixture.Refused(fixture.Compact(0)).Error);
        Assert.Equal("a=1 2/2/1", fixture.All(revision: 2));
    }

    // Changes of a: put at 2 and 3, deleted at 4, put at 6. Changes of b: put at 5 and 7. A full merge keeps what can still be read, and
    // the tombstone at exactly the compacted revision, which a watch from there must see.
    [Theory]
    [InlineData(2, "a@6 a@4 a@3 a@2 b@7 b@5", "2 3 4 5 6 7")]
    [InlineData(3, "a@6 a@4 a@3 b@7 b@5", "3 4 5 6 7")]
    [InlineData(4, "a@6 a@4 b@7 b@5", "4 5 6 7")]
    [InlineData(5, "a@6 b@7 b@5", "5 6 7")]
    [InlineData(6, "a@6 b@7 b@5", "6 7")]
    [InlineData(7, "a@6 b@7", "7")]
    public void A_merge_leaves_the_newest_version_at_the_floor_and_all_above_it(long floor, string versions, string index)
    {
        fixture.Compact(floor);
        fixture.Merge();
        var left = fixture.TableEntries();
        Assert.Equal(versions, string.Join(' ', left.Where(entry => entry.Key[0] == TableKeys.User).Select(entry => $"{From(entry.Key.AsMemory(1))}@{entry.Version}")));
        Assert.Equal(index, string.Join(' ', left.Where(entry => entry.Key[0] == TableKeys.Revisions).Select(entry => entry.Version)));
    }

    [Fact]
    public void Space_comes_back_after_a_deletion_and_a_compaction_without_a_further_write()
    {
        using var store = new KeyspaceFixture(KeyspaceFixture.Small);
        for (var key = 0; key < 500; key++)
            store.Put($"many/{key}", new string('x', 50));
        store.Flush();
        var before = store.Tables.Sizes.TableBytes;
        store.Result<DeleteResult>(new DeleteOperation(KeyRange.Prefix("many/"u8.ToArray())));
        store.Scheduler.RunUntilIdle();
        Assert.True(store.Tables.Sizes.TableBytes > before);

        // Deletions at exactly the compacted revision can still be watched.
        store.Put("after");
        store.Compact(store.Store.Revision.Value);
        store.Scheduler.RunUntilIdle();
        Assert.True(store.Tables.Sizes.TableBytes < before / 10, $"{store.Tables.Sizes.TableBytes} of {before}");
    }

    [Fact]
    public void What_is_counted_as_readable_is_what_a_merge_of_everything_keeps()
    {
        var rule = new KeyspaceMergeRule();
        foreach (var seed in Search.Rounds(30))
        {
            var random = new Random(seed);
            using var store = new KeyspaceFixture(KeyspaceFixture.Small, (ulong)seed);
            store.Do(new GrantLeaseCommand(1, 60));
            store.Do(new GrantLeaseCommand(2, 60));
            for (var write = 0; write < 60; write++)
            {
                if (random.Next(3) == 0)
                    store.Do(new WriteCommand(Delete($"{random.Next(9)}")), key: random.Next(3) == 0 ? $"{write}" : null);
                else
                    store.Put($"{random.Next(9)}", lease: random.Next(3));
            }
            store.Do(new RevokeLeaseCommand(1));
            store.Compact(random.Next(2, (int)store.Store.Revision.Value + 1));
            store.Flush();
            List<string> readable = [];
            using (var view = store.Tables.Pin())
            using (var cursor = view.OpenCursor())
            {
                for (var found = cursor.Seek([], ulong.MaxValue); found; found = cursor.Next())
                {
                    if (rule.IsReadable(view, cursor.Key, cursor.Version, cursor.Value.Span))
                        readable.Add($"{Convert.ToHexString(cursor.Key)}@{cursor.Version}");
                }
            }

            store.Tables.MergeAll();
            store.Scheduler.RunUntilIdle();
            Assert.Equal(store.TableEntries().Select(entry => $"{Convert.ToHexString(entry.Key)}@{entry.Version}"), readable);
        }
    }

    [Fact]
    public void S07_a_merge_goes_by_the_floor_on_disk_not_by_one_that_a_power_cut_would_take_back()
    {
        fixture.Flush();
        fixture.Compact(7);
        // A running merge must not know the new compact revision, because the entry that raises it is only in memory.
        using (var view = fixture.Tables.Pin())
        using (var cursor = view.OpenCursor())
        {
            var pass = new KeyspaceMergeRule().Begin(includesOldest: true);
            for (var found = cursor.Seek([], ulong.MaxValue); found; found = cursor.Next())
            {
                var isRaisedState = cursor.Key.SequenceEqual(TableKeys.State) && cursor.Version == 7;
                if (!isRaisedState && cursor.Key[0] == TableKeys.User)
                    Assert.True(pass.Keep(cursor.Key, cursor.Version, cursor.Value.Span));
            }
        }

        fixture.ReopenTables(powerCut: new Random(1));
        Assert.Equal(0, fixture.Store.CompactRevision.Value);
        Assert.Equal("a=2 2/3/2", fixture.All(revision: 3));
    }

    [Fact]
    public void K07_an_earlier_view_still_reads_compacted_versions()
    {
        using var before = fixture.Store.Pin();
        fixture.Compact(7);
        fixture.Merge();
        Assert.Equal("a=2 2/3/2", Of(before.Range(new RangeOperation(KeyRange.All, Revision: new Revision(3))).KeyValues));
    }

    [Fact]
    public void A_tombstone_is_kept_while_an_older_table_may_hold_the_key()
    {
        var pass = new KeyspaceMergePass(includesOldest: false);
        var state = new ByteWriter();
        (StateRecord.Initial with { Revision = 9, Floor = 9 }).Write(state);
        var tombstone = new ByteWriter();
        KeyVersion.WriteTombstone(tombstone, 0);
        Assert.True(pass.Keep(TableKeys.State, 5, state.Written));
        Assert.True(pass.Keep([TableKeys.User, 1], 4, tombstone.Written));
        Assert.False(pass.Keep([TableKeys.User, 1], 3, tombstone.Written));
    }

    [Fact]
    public void An_idempotency_key_is_kept_by_a_merge_that_has_only_an_older_state()
    {
        var record = new ByteWriter();
        IdempotencyRecord.Write(record, number: 7, timeMillis: 1000, requestHash: 0, outcome: [0]);
        Assert.True(new KeyspaceMergePass(includesOldest: false).Keep([TableKeys.Idempotency, 1], 9, record.Written));
    }

    public void Dispose() => fixture.Dispose();
}
