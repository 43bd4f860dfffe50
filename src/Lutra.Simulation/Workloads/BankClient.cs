using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Reads all accounts at the newest or an older revision. Often it then moves money between two of them, if both are unchanged.
/// </summary>
internal sealed class BankClient(WorkloadContext context, int number, BankWorkload bank) : SequentialClient(context, $"bank client {number}")
{
    private long newest;

    /// <summary>Reads all accounts through each of <paramref name="nodes"/>, at the newest revision and once at an older one.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) =>
        ThroughEach(nodes, (node, then) => ReadAll(node, 0, _ => ReadAll(node, SomeRevision(), _ => then())));

    protected override bool IsFinished => bank.IsFinished;

    protected override void SendNext(SimulatedNode node)
    {
        if (Random.Next(4) == 0)
            ReadAll(node, SomeRevision(), _ => Continue());
        else
            ReadAll(node, 0, accounts => Go(node, accounts));
    }

    private void Go(SimulatedNode node, IReadOnlyList<KeyValue>? accounts)
    {
        if (accounts is null)
            Continue();
        else if (accounts.Count < BankWorkload.Accounts)
            Write(node, new WriteCommand(BankWorkload.Open), _ => Continue());
        else
            Transfer(node, accounts);
    }

    private void Transfer(SimulatedNode node, IReadOnlyList<KeyValue> accounts)
    {
        var from = accounts[Random.Next(accounts.Count)];
        var to = accounts[Random.Next(accounts.Count)];
        var amount = Random.NextInt64(BankWorkload.BalanceOf(from) + 1);
        if (from == to || amount == 0)
        {
            Continue();
            return;
        }

        var transfer = new TransactionOperation(
            [Unchanged(from), Unchanged(to)],
            [
                new PutOperation(from.Key, BankWorkload.ValueOf(BankWorkload.BalanceOf(from) - amount)),
                new PutOperation(to.Key, BankWorkload.ValueOf(BankWorkload.BalanceOf(to) + amount)),
                new RangeOperation(BankWorkload.Range),
            ],
            [new RangeOperation(BankWorkload.Range)]);
        Write(node, new WriteCommand(transfer), response =>
        {
            // Reads in a transaction see the revision that it creates.
            if (response.Result is TransactionResult { Results: [.., RangeResult read] } done)
                bank.Check(read.KeyValues, done.Revision.Value, node);
            Continue();
        });
    }

    private static Compare Unchanged(KeyValue account) => new(KeyRange.Single(account.Key), CompareTarget.ModRevision, CompareResult.Equal, account.ModRevision.Value);

    private long SomeRevision() => newest == 0 ? 0 : Random.NextInt64(1, newest + 1);

    // 0: the newest revision. Null: the read failed, which is right for a compacted or future revision.
    private void ReadAll(SimulatedNode node, long revision, Action<IReadOnlyList<KeyValue>?> then) =>
        Read(node, new RangeOperation(BankWorkload.Range, Revision: new Revision(revision)), response =>
        {
            if (response.Result is RangeResult found)
            {
                newest = Math.Max(newest, found.Revision.Value);
                bank.Check(found.KeyValues, revision == 0 ? found.Revision.Value : revision, node);
            }

            then((response.Result as RangeResult)?.KeyValues);
        });
}
