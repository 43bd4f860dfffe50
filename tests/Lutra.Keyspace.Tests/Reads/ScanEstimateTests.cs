using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests;

public sealed class ScanEstimateTests : IDisposable
{
    private const int Keys = 200;

    private static readonly KeyRange All = Text.Range("k", "l");

    private readonly KeyspaceFixture fixture = new();

    public ScanEstimateTests()
    {
        for (var number = 0; number < Keys; number++)
            fixture.Put($"k{number}");
    }

    public void Dispose() => fixture.Dispose();

    [Fact]
    public void A_compare_costs_the_keys_up_to_the_first_that_fails()
    {
        Assert.InRange(CostOf(new TransactionOperation([new(All, CompareTarget.Version, CompareResult.Equal, 1)], [], [])), Keys, 2 * Keys);
        Assert.InRange(CostOf(new TransactionOperation([new(All, CompareTarget.Version, CompareResult.Equal, 0)], [], [])), 1, 10);
    }

    [Fact]
    public void A_deletion_costs_a_write_for_each_key_and_a_step_for_each_tombstone()
    {
        var nested = new TransactionOperation([], [], [new DeleteOperation(All)]);
        Assert.InRange(CostOf(nested), 9 * Keys, 10 * Keys);
        Assert.InRange(CostOf(nested, costMax: Keys), Keys, 3 * Keys);
        fixture.Result<DeleteResult>(new DeleteOperation(All));
        Assert.InRange(CostOf(nested), Keys, 2 * Keys);
    }

    [Fact]
    public void A_range_counts_only_if_the_applier_reads_it()
    {
        var write = new TransactionOperation([], [Text.Put("other"), new RangeOperation(All, Limit: 1)], []);
        Assert.Equal(0, CostOf(write));
        Assert.InRange(CostOf(write, readsResult: true), Keys, 2 * Keys);
    }

    private long CostOf(Operation operation, bool readsResult = false, long costMax = long.MaxValue)
    {
        using var view = fixture.Tables.Pin();
        var estimate = new ScanEstimate(operation, readsResult, fixture.Store.Revision.Value, costMax);
        for (var budget = 50L; !estimate.IsDone; budget = 50)
            estimate.Read(view, DiscardingSink.Instance, ref budget, long.MaxValue);
        Assert.Equal(estimate.Cost > 0, ScanEstimate.IsNeeded(operation, readsResult));
        return estimate.Cost;
    }
}
