using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

public sealed class BoundLeaseTests
{
    [Fact]
    public void The_bytes_of_the_command_and_the_record_are_fixed()
    {
        var encoded = CommandCodec.Encode(default, Bound(300));
        Assert.Equal("010b0400" + new string('0', 50) + "ac02" + "3c", Convert.ToHexStringLower(encoded));
        Assert.Equal(Bound(300), CommandCodec.Decode(encoded).Command);
        Assert.Equal(new LeaseRecord(60, 5, IsBound: true), LeaseRecord.Read(new byte[] { 3, 60, 5 }));
    }

    [Fact]
    [Reaches("keyspace: bound lease ended")]
    public void It_ends_with_its_last_key_also_after_a_checkpoint_and_a_restart()
    {
        using var store = new KeyspaceFixture();
        store.Do(Bound(7));
        store.Put("a", lease: 7);
        store.Result<TransactionResult>(new TransactionOperation([], [Text.Delete("a"), Text.Put("b", lease: 7), Text.Put("c", lease: 7)], []));
        store.Delete("b");
        store.Result<PutResult>(Text.Put("c") with { IgnoreLease = true });
        Assert.Null(store.Do(new CheckpointLeasesCommand(1, [new(7, 5)])).Refusal);
        store.Flush();
        store.Restart();
        Assert.Equal((1, 1), store.Store.Counts);

        store.Put("c");
        Assert.Equal((1, 0), store.Store.Counts);
    }

    [Fact]
    public void A_deletion_ends_more_leases_than_fit_in_memory()
    {
        using var reference = new KeyspaceFixture(new TableOptions());
        for (var lease = 1; lease <= 50; lease++)
        {
            reference.Do(Bound(lease));
            reference.Put($"k{lease}", lease: lease);
        }

        Assert.Equal(50, ((DeleteResult)reference.Do(new WriteCommand(new DeleteOperation(KeyRange.All)), "once").Result!).Deleted);
        using var store = new KeyspaceFixture(KeyspaceFixture.Spilling);
        store.Follow(reference, () => true);
        Assert.Equal((0, 0), store.Store.Counts);
        Assert.Equal(reference.Hash(), store.Hash());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deletion_ends_exactly_the_bound_leases_that_it_leaves_without_keys(bool spills)
    {
        using var store = new KeyspaceFixture(spills ? KeyspaceFixture.Spilling : KeyspaceFixture.Small);
        var random = new Random(1);
        List<long> remaining = [];
        foreach (var lease in Enumerable.Range(-40, 80).Where(static lease => lease != 0))
        {
            var isBound = random.Next(4) > 0;
            var keptKey = random.GetItems(["a", "z", null, null], 1)[0];
            store.Do(Bound(lease) with { IsBound = isBound });
            for (var key = random.Next(4); key >= 0; key--)
                store.Put($"k{key}/{lease}", lease: lease);
            if (keptKey is not null)
                store.Put($"{keptKey}{lease}", lease: lease);
            if (keptKey is not null || !isBound)
                remaining.Add(lease);
        }

        store.Result<DeleteResult>(new DeleteOperation(Text.Range("k", "l")));

        using var view = store.Store.Pin();
        Assert.Equal(remaining, view.Leases(0, 100).Select(static granted => granted.Lease).Order());
    }

    [Theory]
    [InlineData(4, 999_999, true, null)]
    [InlineData(4, 1_000_000, true, LutraError.Overloaded)]
    [InlineData(4, 1_000_000, false, null)]
    [InlineData(4, 1_100_000, false, LutraError.Overloaded)]
    [InlineData(3, 1_000_000, false, LutraError.Overloaded)]
    public void Expiring_keys_cannot_use_up_the_leases_of_locks(uint level, long leases, bool isBound, LutraError? error)
    {
        using var store = new KeyspaceFixture();
        var state = StateRecord.Initial with { FeatureLevel = level, Leases = leases };
        Assert.Equal(error, new LeaseTable(store.Tables).Grant(Bound(7) with { IsBound = isBound }, ref state, 1).Refusal?.Error);
    }

    private static GrantLeaseCommand Bound(long lease) => new(lease, 60) { IsBound = true };
}
