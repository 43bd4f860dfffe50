using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Tests.Model;
using Lutra.Raft;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

/// <summary>Entries that change more than fits in memory.</summary>
public sealed class LargeEntryTests
{
    private const int Keys = 100;

    private static readonly TableOptions options = KeyspaceFixture.Small with { SpillBytes = 1_500, MemtableBytes = 4_000 };

    public static TheoryData<string> Kinds => ["delete", "revoke", "transaction", "puts"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_large_entry_is_invisible_until_it_is_complete_and_has_the_same_effect_as_in_memory(string kind)
    {
        using var reference = Filled(new TableOptions());
        using var store = Filled(options);
        var (before, memtableBytes, slices) = (store.Hash(), store.Tables.Sizes.MemtableBytes, 0);
        store.BetweenSlices = () =>
        {
            slices++;
            Assert.Equal(before, store.Hash());
            Assert.Equal(Keys, Count(store));
            Assert.InRange(store.Tables.Sizes.MemtableBytes, 0, memtableBytes + (2 * options.SpillBytes));

            using var receiver = new KeyspaceFixture();
            receiver.Install(store);
            using var expected = new KeyspaceFixture();
            receiver.Log.ForEach(entry => expected.Append(entry.Payload));
            Assert.Equal(expected.Hash(), receiver.Hash());
        };

        Assert.Equal(Run(reference, kind), Run(store, kind));

        Assert.InRange(slices, 10, 2 * Keys);
        Assert.Equal(store.Store.Applied, store.Tables.Durable);
        Assert.Equal(Count(reference), Count(store));
        store.Flush();
        store.ReopenTables(new Random(1));
        Assert.Equal(reference.Hash(), store.Hash());
        // The repeated request finds its idempotency record, or no lease.
        Assert.Equal(Run(reference, kind), Run(store, kind));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_power_cut_at_any_file_operation_leaves_all_of_a_large_entry_or_nothing(string kind)
    {
        using var reference = Filled(new TableOptions());
        var before = reference.Hash();
        Run(reference, kind);
        var crashIn = 1;
        for (var hasCrashed = true; hasCrashed; crashIn += Tier.Pick(7, full: 1))
        {
            using var store = Filled(options);
            store.Flush();
            store.Disk.Faults.CrashIn = crashIn;
            Run(store, kind);
            hasCrashed = store.Crash is not null;
            store.Disk.Faults.CrashIn = 0;

            store.ReopenTables(new Random(crashIn));

            Assert.Equal(store.Store.Applied == reference.Store.Applied ? reference.Hash() : before, store.Hash());
            store.Follow(reference, () => true);
            Assert.Equal(reference.Hash(), store.Hash());
        }

        Assert.True(crashIn > 20, $"Only {crashIn} file operations.");
    }

    [Fact]
    public void The_applier_copies_no_keys_for_a_result_and_does_not_limit_its_size()
    {
        using var store = new KeyspaceFixture();
        store.Put("k", new string('x', 1_000_000));
        Operation[] reads = [.. Enumerable.Repeat(new RangeOperation(Prefix("k")), 100)];
        var write = new TransactionOperation([], [.. reads, new DeleteOperation(Prefix("k"), ReturnPrevious: true)], []);
        // Members of earlier releases refuse it, so all must.
        Assert.Equal(LutraError.TooLarge, store.Refused(write).Error);
        store.Do(new SetFeatureLevelCommand(KeyspaceLimits.StreamedResultsFeatureLevel));
        var entry = new Entry(store.Store.Applied.Index.Next, new Term(1), EntryKind.Command, store.Encode(new WriteCommand(write)));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var applied = store.Store.TryApply(entry, wantResult: true);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 900_000 + Allocations.SlackBytes);

        store.Store.Publish();
        using var view = store.Store.Pin();
        var results = Assert.IsType<TransactionResult>(applied!.Value.Result).Results;
        Assert.Equal(1_000_000, Assert.IsType<RangeResult>(view.Resolve(results[0])).KeyValues.Single().Value.Length);
        Assert.Equal(1_000_000, Assert.IsType<DeleteResult>(view.Resolve(results[^1])).Previous.Single().Value.Length);
    }

    private static KeyspaceFixture Filled(TableOptions tables)
    {
        var store = new KeyspaceFixture(tables);
        store.Do(new GrantLeaseCommand(7, 60));
        store.Do(new GrantLeaseCommand(8, 60));
        for (var key = 0; key < Keys; key++)
            store.Put($"k{key:D2}", "value", lease: key % 4 == 0 ? 8 : 7);
        // Builds the key counts, which the entry must then maintain.
        Assert.Equal(Keys, Count(store));
        return store;
    }

    private static KeyRange Prefix(string prefix) => KeyRange.Prefix(System.Text.Encoding.UTF8.GetBytes(prefix));

    private static long Count(KeyspaceFixture store) => store.Range(new RangeOperation(Prefix("k"), CountOnly: true)).Count;

    private static string Run(KeyspaceFixture store, string kind)
    {
        Operation[] operations = kind == "puts"
            ? [.. Enumerable.Range(0, Keys).Select(key => Text.Put($"k{key * 7 % Keys:D2}") with { IgnoreValue = true })]
            : [
                new DeleteOperation(Prefix("k5")), Text.Put("z"), new RangeOperation(KeyRange.All, CountOnly: true),
                new TransactionOperation([], [new DeleteOperation(Prefix("k"), ReturnPrevious: true), Text.Get("k99")], []),
                Text.Put("a", lease: 7), new RangeOperation(KeyRange.All),
            ];
        return ResultText.Of(kind switch
        {
            "delete" => store.Do(new WriteCommand(new DeleteOperation(Prefix("k"))), "once"),
            "revoke" => store.Do(new RevokeLeaseCommand(7)),
            _ => store.Do(new WriteCommand(new TransactionOperation([], [.. operations], [])), "once"),
        });
    }
}
