using System.Text;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads.Watches;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Reads all accounts and then keeps a copy with a watch, as a cache does. The copy must have the right total at every revision.
/// </summary>
internal sealed class BankWatcher(WorkloadContext context, int number, BankWorkload bank) : SequentialClient(context, $"bank copy {number}")
{
    private readonly SortedDictionary<string, KeyValue> accounts = new(StringComparer.Ordinal);
    private WatchSession? session;

    protected override void SendNext(SimulatedNode node)
    {
        session?.Close();
        Read(node, new RangeOperation(BankWorkload.Range), response =>
        {
            if (response.Result is RangeResult found)
                Follow(found);
            ContinueAfter(Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10)));
        });
    }

    // At any node. One that is behind waits until it has this revision.
    private void Follow(RangeResult found)
    {
        accounts.Clear();
        foreach (var account in found.KeyValues)
            accounts[Encoding.UTF8.GetString(account.Key.Span)] = account;
        var watch = new WatchOperation(BankWorkload.Range, new Revision(found.Revision.Value + 1));
        var node = AnyNode();
        session = new WatchSession(node, watch, new ScarceMemory(Random), batch => OnBatch(node, batch), _ => { });
        session.Open();
    }

    private void OnBatch(SimulatedNode node, WatchBatch batch)
    {
        foreach (var changes in batch.Events.GroupBy(change => change.Current.ModRevision))
        {
            foreach (var change in changes)
                accounts[Encoding.UTF8.GetString(change.Current.Key.Span)] = change.Current;
            bank.CheckCopy([.. accounts.Values], changes.Key.Value, node);
        }
    }
}
