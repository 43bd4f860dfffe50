using Lutra.Keyspace.Commands;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests;

public sealed class PutAndDeleteTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new();

    [Fact]
    public void An_empty_store_is_at_revision_1_and_the_first_write_makes_2()
    {
        Assert.Equal(1, fixture.Store.Revision.Value);
        Assert.Equal(2, fixture.Put("a").Revision.Value);
        Assert.Equal(2, fixture.Store.Revision.Value);
    }

    [Fact]
    public void Large_values_are_not_read_to_delete_their_range_unless_they_may_have_a_lease()
    {
        fixture.Put("a", new string('x', 5000));
        fixture.Put("b", new string('y', 5000));
        fixture.Flush();
        fixture.ReopenTables();
        var table = Assert.Single(fixture.Disk.Paths, path => path.EndsWith(".table", StringComparison.Ordinal));
        fixture.Disk.Corrupt(table, fixture.Disk.ReadAll(table).AsSpan().IndexOf("yyy"u8), 1);
        Assert.Equal(2, fixture.Result<DeleteResult>(new DeleteOperation(Range("a", "c"))).Deleted);
        Assert.Equal("none", fixture.Get("b"));

        fixture.Do(new GrantLeaseCommand(7, 60));
        fixture.Put("c", lease: 7);
        Assert.Equal(1, fixture.Result<DeleteResult>(new DeleteOperation(Range("c", "d"))).Deleted);
        fixture.Put("c");
        fixture.Do(new RevokeLeaseCommand(7));
        Assert.Equal("c= 7/7/1", fixture.Get("c"));
    }

    [Fact]
    public void A_key_keeps_its_create_revision_and_counts_its_versions_until_it_is_deleted()
    {
        fixture.Put("k", "1");
        fixture.Put("other");
        fixture.Put("k", "2");
        Assert.Equal("k=2 2/4/2", fixture.Get("k"));

        fixture.Delete("k");
        Assert.Equal("none", fixture.Get("k"));

        fixture.Put("k", "3");
        Assert.Equal("k=3 6/6/1", fixture.Get("k"));
    }

    [Fact]
    public void A_put_of_the_same_value_is_a_revision_too()
    {
        fixture.Put("k", "v");
        Assert.Equal(3, fixture.Put("k", "v").Revision.Value);
        Assert.Equal("k=v 2/3/2", fixture.Get("k"));
    }

    [Fact]
    public void A_put_answers_with_what_was_there_if_asked()
    {
        Assert.Null(fixture.Result<PutResult>(Put("k", "1") with { ReturnPrevious = true }).Previous);
        Assert.Equal("k=1 2/2/1", Of(fixture.Result<PutResult>(Put("k", "2") with { ReturnPrevious = true }).Previous));
        Assert.Null(fixture.Put("k", "3").Previous);
        fixture.Delete("k");
        Assert.Null(fixture.Result<PutResult>(Put("k", "4") with { ReturnPrevious = true }).Previous);
    }

    [Fact]
    public void A_put_can_keep_the_value_and_is_still_a_version()
    {
        fixture.Put("k", "v");
        fixture.Result<PutResult>(Put("k") with { IgnoreValue = true });
        Assert.Equal("k=v 2/3/2", fixture.Get("k"));
        fixture.Result<PutResult>(Put("k", "w") with { IgnoreLease = true });
        Assert.Equal("k=w 2/4/3", fixture.Get("k"));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_put_that_keeps_the_value_or_the_lease_needs_an_existing_key(bool value, bool lease)
    {
        fixture.Put("gone");
        fixture.Delete("gone");
        foreach (var key in new[] { "never", "gone" })
            Assert.Equal(LutraError.KeyNotFound, fixture.Refused(Put(key) with { IgnoreValue = value, IgnoreLease = lease }).Error);
        Assert.Equal(3, fixture.Store.Revision.Value);
    }

    [Fact]
    public void A_put_with_a_missing_lease_writes_nothing()
    {
        Assert.Equal(LutraError.LeaseNotFound, fixture.Refused(Put("k", "v", lease: 5)).Error);
        Assert.Equal(1, fixture.Store.Revision.Value);
        Assert.Equal("none", fixture.Get("k"));
    }

    [Fact]
    public void A_delete_without_matching_keys_uses_no_revision()
    {
        fixture.Put("a");
        var missed = fixture.Delete("b");
        Assert.Equal((2, 0), (missed.Revision.Value, missed.Deleted));
        Assert.Equal(2, fixture.Store.Revision.Value);

        var hit = fixture.Delete("a");
        Assert.Equal((3, 1), (hit.Revision.Value, hit.Deleted));
        Assert.Equal(0, fixture.Delete("a").Deleted);
    }

    [Theory]
    [InlineData("a", "c", "a b")]
    [InlineData("b", "", "b c d")]
    [InlineData("", "", "a b c d")]
    [InlineData("c", "a", "")]
    [InlineData("b", "b", "")]
    [InlineData("aa", "bb", "b")]
    public void A_delete_of_a_range_answers_with_what_it_deleted_in_the_order_of_keys(string from, string end, string expected)
    {
        foreach (var key in new[] { "d", "b", "a", "c" })
            fixture.Put(key, key);
        var result = fixture.Result<DeleteResult>(new DeleteOperation(Range(from, end), ReturnPrevious: true));
        Assert.Equal(expected, string.Join(' ', result.Previous.Select(found => From(found.Key))));
        Assert.Equal(result.Previous.Length, result.Deleted);
        Assert.Equal(expected.Length > 0 ? 6 : 5, result.Revision.Value);
        Assert.Equal(4 - result.Deleted, fixture.Range(new RangeOperation(KeyRange.All)).Count);
    }

    [Fact]
    public void A_delete_of_many_keys_is_one_revision()
    {
        for (var i = 0; i < 3000; i++)
            fixture.Put($"key{i:d5}", "value");
        Assert.Equal((3002, 3000), (fixture.Result<DeleteResult>(new DeleteOperation(KeyRange.All)) is var all ? all.Revision.Value : 0, all.Deleted));
        Assert.Equal("", fixture.All());
        Assert.Equal(3000, fixture.Range(new RangeOperation(KeyRange.All, Revision: new Revision(3001))).Count);
    }

    [Fact]
    public void Without_a_waiter_no_result_is_built_and_the_effects_are_the_same()
    {
        var applied = fixture.Append(fixture.Encode(new Commands.WriteCommand(Put("k", "v") with { ReturnPrevious = true })), wantResult: false);
        Assert.Null(applied.Result);
        Assert.Null(applied.Refusal);
        Assert.Equal("k=v 2/2/1", fixture.Get("k"));
    }

    [Fact]
    public void Effects_are_visible_to_readers_only_once_published_and_a_pinned_view_never_changes()
    {
        fixture.Put("k", "old");
        using var before = fixture.Store.Pin();
        fixture.Append(fixture.Encode(new Commands.WriteCommand(Put("k", "new"))), publish: false);
        Assert.Equal("k=old 2/2/1", fixture.Get("k"));
        Assert.Equal(2, fixture.Store.Revision.Value);

        fixture.Store.Publish();
        Assert.Equal("k=new 2/3/2", fixture.Get("k"));
        Assert.Equal("k=old 2/2/1", Of(before.Range(Get("k")).KeyValues.Single()));
        Assert.Equal(2, before.Revision.Value);
        Assert.Equal(1ul, before.Applied.Index.Value);
    }

    [Fact]
    public void One_batch_may_write_a_key_many_times()
    {
        for (var i = 0; i < 5; i++)
            fixture.Append(fixture.Encode(new Commands.WriteCommand(Put("k", $"{i}"))), publish: false);
        fixture.Store.Publish();
        Assert.Equal("k=4 2/6/5", fixture.Get("k"));
        Assert.Equal("k=1 2/3/2", fixture.Get("k", revision: 3));
    }

    public void Dispose() => fixture.Dispose();
}
