using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Tests.Model;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests;

public sealed class IdempotencyTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    private AppliedEntry Put(string idempotencyKey, string value = "v") =>
        fixture.Do(new WriteCommand(Text.Put("k", value) with { ReturnPrevious = true }), key: idempotencyKey);

    [Fact]
    public void A_repeat_gets_the_same_answer_and_has_no_effect()
    {
        fixture.Put("k", "before");
        Assert.Equal("@3 put [k=before 2/2/1]", ResultText.Of(Put("once")));
        fixture.Put("k", "after");
        Assert.Equal("@3 put [k=before 2/2/1]", ResultText.Of(Put("once")));
        Assert.Equal("k=after 2/4/3", fixture.Get("k"));
        Assert.Equal("@5 put [k=after 2/4/3]", ResultText.Of(Put("twice")));
    }

    [Fact]
    public void A_repeat_is_answered_to_the_new_proposal()
    {
        var first = Put("once");
        var again = Put("once");
        Assert.NotEqual(first.Proposal, again.Proposal);
    }

    [Fact]
    public void Another_request_under_the_same_key_is_refused()
    {
        Put("once");
        Assert.Equal(LutraError.IdempotencyKeyReused, KeyspaceFixture.Refused(Put("once", "other")).Error);
        Assert.Equal(LutraError.IdempotencyKeyReused, KeyspaceFixture.Refused(fixture.Do(new CompactCommand(new Revision(1)), key: "once")).Error);
        Assert.Equal("k=v 2/2/1", fixture.Get("k"));
        Assert.Equal("@2 put [none]", ResultText.Of(Put("once")));
    }

    [Fact]
    public void Refusals_are_stored_too()
    {
        var keep = new WriteCommand(Text.Put("k") with { IgnoreValue = true });
        var refusal = KeyspaceFixture.Refused(fixture.Do(keep, key: "once"));
        fixture.Put("k");
        Assert.Equal(refusal, KeyspaceFixture.Refused(fixture.Do(keep, key: "once")));
    }

    [Fact]
    public void C01_a_repeat_after_restart_merge_and_carried_over_state_gets_the_same_answer()
    {
        fixture.Put("k", "before");
        var first = ResultText.Of(Put("once"));
        fixture.Merge();
        fixture.ReopenTables(powerCut: new Random(1));
        Assert.Equal(first, ResultText.Of(Put("once")));

        fixture.Flush();
        using var other = new KeyspaceFixture(KeyspaceFixture.Small, seed: 2);
        other.Install(fixture);
        Assert.Equal(first, ResultText.Of(other.Do(new WriteCommand(Text.Put("k", "v") with { ReturnPrevious = true }), key: "once")));
        Assert.Equal(
            LutraError.IdempotencyKeyReused, KeyspaceFixture.Refused(other.Do(new WriteCommand(Text.Put("k", "w")), key: "once")).Error);
    }

    [Theory]
    [InlineData(KeyspaceLimits.IdempotencyMillis - 1, true)]
    [InlineData(KeyspaceLimits.IdempotencyMillis, false)]
    public void A_key_is_remembered_for_a_day_of_the_log(long laterMillis, bool isRemembered)
    {
        Put("once");
        fixture.TimeMillis += laterMillis;
        Assert.Equal(isRemembered ? "@2 put [none]" : "@3 put [k=v 2/2/1]", ResultText.Of(Put("once")));
        if (isRemembered)
            return;

        // The count starts again with the second use.
        fixture.TimeMillis += KeyspaceLimits.IdempotencyMillis - 1;
        Assert.Equal("@3 put [k=v 2/2/1]", ResultText.Of(Put("once")));
    }

    [Fact]
    [CheckTier]
    public void The_last_hundred_thousand_keys_are_remembered()
    {
        using var large = new KeyspaceFixture();
        AppliedEntry Delete(int number, bool publish) => large.Append(
            large.Encode(new WriteCommand(Text.Delete("x") with { ReturnPrevious = true }), key: $"{number}"), publish: publish);

        large.Put("x");
        Assert.Equal("@3 deleted 1 [x= 2/2/1]", ResultText.Of(Delete(0, publish: true)));
        for (var i = 1; i < (int)KeyspaceLimits.IdempotencyKeysMax; i++)
            Delete(i, publish: i % 1000 == 0);
        Assert.Equal("@3 deleted 1 [x= 2/2/1]", ResultText.Of(Delete(0, publish: true)));

        Delete((int)KeyspaceLimits.IdempotencyKeysMax, publish: true);
        Assert.Equal("@3 deleted 0 []", ResultText.Of(Delete(0, publish: true)));
    }

    [Fact]
    public void Merges_drop_expired_keys()
    {
        Put("old");
        fixture.TimeMillis += 1_000;
        Put("young");
        fixture.TimeMillis += KeyspaceLimits.IdempotencyMillis - 1_000;
        fixture.Merge();
        var left = fixture.TableEntries().Where(entry => entry.Key[0] == TableKeys.Idempotency).Select(entry => From(entry.Key.AsMemory(1)));
        Assert.Equal(["young"], left);
    }

    // The response to a put with its previous value. A stored response may have 64 KiB, including key, value and overhead.
    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_result_too_large_to_store_refuses_the_request_before_any_change(int beyond, bool fits)
    {
        var value = new string('v', KeyspaceLimits.KeptResponseBytesMax - KeyspaceLimits.KeyValueOverheadBytes - 1 - 32 + beyond);
        fixture.Put("k", value);
        var applied = Put("once");
        Assert.Equal(fits ? null : LutraError.TooLarge, applied.Refusal?.Error);
        Assert.Equal(fits ? 3 : 2, fixture.Store.Revision.Value);
        Assert.Equal(ResultText.Of(applied), ResultText.Of(Put("once")));
    }

    [Fact]
    public void The_result_of_the_largest_transaction_is_stored()
    {
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.LargeRequestsFeatureLevel));
        var puts = Enumerable.Range(0, KeyspaceLimits.LargeOperationsMax).Select(i => Text.Put($"{i}"));
        var command = new WriteCommand(new TransactionOperation([], [.. puts], []));
        var first = fixture.Append(fixture.Encode(command, key: "many"));
        Assert.Null(first.Refusal);
        Assert.Equal(ResultText.Of(first), ResultText.Of(fixture.Append(fixture.Encode(command, key: "many"))));
        Assert.Equal(2, fixture.Store.Revision.Value);
    }

    [Fact]
    public void A_limited_read_of_a_large_range_can_be_stored()
    {
        for (var i = 0; i < 100; i++)
            fixture.Put($"lock/{i:d3}", new string('v', 1_000));
        var prefix = KeyRange.Prefix(Bytes("lock/"));
        var first = new RangeOperation(prefix, Limit: 1, Sort: SortTarget.CreateRevision);
        Assert.Null(fixture.Do(new WriteCommand(new TransactionOperation([], [Text.Put("lock/x", "w"), first], [])), key: "lock").Refusal);
        Assert.Null(fixture.Do(new WriteCommand(new DeleteOperation(prefix)), key: "unlock").Refusal);
        Assert.Null(fixture.Do(new WriteCommand(new TransactionOperation([], [new RangeOperation(prefix, CountOnly: true)], [])), key: "count").Refusal);
    }

    public void Dispose() => fixture.Dispose();
}
