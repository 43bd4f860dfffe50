using Lutra.Keyspace.Commands;
using Lutra.Keyspace.History;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

/// <summary>The work of requests whose keys and leases take more memory than the block cache has.</summary>
public sealed class LargeRequestCostTests
{
    private const int Keys = 6000;
    private const long SharedLease = 7;

    // The cache has room for 448 blocks of about ten records, and for 64 spare ones.
    private static readonly TableOptions Options =
        new(MemtableBytes: 256 * 1024, BlockBytes: 400, TablesMax: 2, BlockCacheBytes: 512 * 1024) { SpillBytes = 200 * 1024 };

    private static readonly WriteCommand DeleteAll = new(new DeleteOperation(KeyRange.All));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleting_ten_times_the_keys_with_leases_of_their_own_takes_about_ten_times_the_reads(bool areBound)
    {
        var few = CostOfDeleting(Keys / 10, areBound);
        var many = CostOfDeleting(Keys, areBound);

        Assert.InRange(many.Probe.Reads, 1, 15 * few.Probe.Reads);
        Assert.InRange(many.Replay.Reads, 1, 15 * few.Replay.Reads);
        Assert.InRange(many.Replay.AllocatedBytes, 1, 4096L * Keys);
        Assert.Equal((0, 0), (many.Probe.Refusals, many.Replay.Refusals));
    }

    [Fact]
    public void Revoking_a_lease_reads_the_blocks_of_its_keys_once_for_the_probe_and_once_to_apply_it()
    {
        using var store = Filled(Keys, static _ => SharedLease, areBound: false);
        var cost = CostOf(store, () => ProbeAndApply(store, new RevokeLeaseCommand(SharedLease)));

        Assert.Equal((0, 0), store.Store.Counts);
        Assert.InRange(cost.Reads, 1, Keys / 3);
        Assert.Equal(0, cost.Refusals);
    }

    [Fact]
    public void Each_expiry_reads_a_few_blocks_however_many_leases_there_are()
    {
        using var store = Filled(Keys, OwnLease, areBound: true);
        var expiries = Enumerable.Range(0, Keys).Select(number => store.Encode(new RevokeLeaseCommand(OwnLease(number)))).ToList();
        var cost = CostOf(store, () => expiries.ForEach(expiry => store.Append(expiry, wantResult: false)));

        Assert.Equal((0, 0), store.Store.Counts);
        Assert.InRange(cost.Reads, Keys / 10, 4 * Keys);
        Assert.Equal(0, cost.Refusals);
    }

    [Fact]
    public void Transactions_and_checkpoints_that_read_much_do_not_stop_the_cache()
    {
        using var store = Filled(Keys, OwnLease, areBound: true);
        var allExist = new Compare(KeyRange.All, CompareTarget.Version, CompareResult.Equal, 1);
        var scattered = Enumerable.Range(0, Keys / 2).Select(number => number * 1009 % Keys).ToArray();
        var puts = scattered.Select(number => (Operation)Text.Put(KeyOf(number)));
        var remaining = scattered.Take(1000).Select(number => new LeaseRemaining(OwnLease(number), 5));
        var cost = CostOf(store, () =>
        {
            ProbeAndApply(store, new CheckpointLeasesCommand(1, [.. remaining]));
            ProbeAndApply(store, new WriteCommand(new TransactionOperation([allExist], [.. puts], [])));
        });

        Assert.Equal((Keys, Keys / 2), store.Store.Counts);
        Assert.InRange(cost.AllocatedBytes, 1, 8192L * Keys);
        Assert.Equal(0, cost.Refusals);
    }

    [Fact]
    public void Undoing_and_reverting_a_deletion_do_not_stop_the_cache()
    {
        using var store = Filled(Keys, OwnLease, areBound: true);
        var before = store.Store.Revision;
        ProbeAndApply(store, DeleteAll);
        var state = store.Store.BeginRead();
        var undo = new UndoCursor(new UndoRequest(store.Store.Revision), state.Revision, state.Floor, check: null);
        var revert = new RevertCursor(new RevertRequest(KeyRange.All, before), state.Revision, state.Floor);

        foreach (var cost in new[] { CostOf(store, () => ReadInSlices(store, undo)), CostOf(store, () => ReadInSlices(store, revert)) })
        {
            Assert.InRange(cost.Reads, Keys / 10, 3 * Keys);
            Assert.Equal(0, cost.Refusals);
        }
    }

    [Fact]
    public void The_history_and_a_sorted_range_do_not_stop_the_cache()
    {
        using var store = Filled(Keys, OwnLease, areBound: true);
        var filled = store.Store.Revision.Value;
        foreach (var number in Enumerable.Range(0, Keys))
            store.Put(KeyOf(number * 1009 % Keys), new string('v', 100));
        store.Flush();
        store.ReopenTables();
        var state = store.Store.BeginRead();
        var history = new HistoryCursor(new HistoryQuery(KeyRange.All) { From = new Revision(filled + 1) }, state.Revision, state.Floor);
        var sorted = state.Open(new RangeOperation(KeyRange.All, Sort: SortTarget.ModRevision)).Cursor;
        using (var view = store.Tables.Pin())
        {
            // The scan is not measured: one slice of it exceeds the spare memory of so small a cache.
            var found = new KeyCollector(long.MaxValue);
            for (var budget = 100L; found.HeldBytes == 0; budget = 100)
                sorted.Read(view, found, ref budget, long.MaxValue);
        }

        Assert.Equal(0, CostOf(store, () => ReadInSlices(store, history)).Refusals);
        Assert.Equal(0, CostOf(store, () => ReadInSlices(store, sorted)).Refusals);
    }

    private static (Cost Probe, Cost Replay) CostOfDeleting(int keys, bool areBound)
    {
        using var store = Filled(keys, OwnLease, areBound);
        var probe = CostOf(store, () => Probe(store, DeleteAll));
        store.ReopenTables();
        var replay = CostOf(store, () => store.Append(store.Encode(DeleteAll), wantResult: false));
        Assert.Equal((0, areBound ? 0 : keys), store.Store.Counts);
        return (probe, replay);
    }

    private static string KeyOf(int number) => $"session/{number:D6}";

    // Leases are in another order than their keys, and half of them are negative.
    private static long OwnLease(int number) => unchecked((long)((ulong)(number + 1) * 0x9E3779B97F4A7C15));

    /// <summary>All data are in the tables, and the cache is empty.</summary>
    private static KeyspaceFixture Filled(int keys, Func<int, long> leaseOf, bool areBound)
    {
        var store = new KeyspaceFixture(Options);
        store.Do(new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel));
        foreach (var lease in Enumerable.Range(0, keys).Select(leaseOf).Distinct())
            store.Append(store.Encode(new GrantLeaseCommand(lease, 60) { IsBound = areBound }), wantResult: false, publish: false);
        foreach (var puts in Enumerable.Range(0, keys).Select(number => Text.Put(KeyOf(number), "x", leaseOf(number))).Chunk(100))
            store.Result<TransactionResult>(new TransactionOperation([], [.. puts], []));
        store.Flush();
        store.ReopenTables();
        return store;
    }

    private static void Probe(KeyspaceFixture store, Command command)
    {
        using var view = store.Tables.Pin();
        WriteProbe.Read(view, command, idempotencyKey: null, isDamageKnown: false);
    }

    private static void ProbeAndApply(KeyspaceFixture store, Command command)
    {
        Probe(store, command);
        Assert.Null(store.Do(command).Refusal);
    }

    private static void ReadInSlices(KeyspaceFixture store, ResultCursor cursor)
    {
        using var history = store.Store.Hold();
        while (!cursor.IsDone)
        {
            using var view = history.PinFor(cursor);
            var budget = 4096L;
            cursor.Read(view, DiscardingSink.Instance, ref budget, long.MaxValue);
        }
    }

    private static Cost CostOf(KeyspaceFixture store, Action work)
    {
        var cache = store.Tables.Cache;
        var (misses, refusals) = (cache.Misses.Value, cache.Refusals.Value);
        var allocatedBytes = Allocations.OfOnePass(work);
        return new Cost(cache.Misses.Value - misses, cache.Refusals.Value - refusals, allocatedBytes);
    }

    /// <param name="Reads">Blocks that were not in the cache.</param>
    private readonly record struct Cost(long Reads, long Refusals, long AllocatedBytes);
}
