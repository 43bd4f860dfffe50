using System.Globalization;
using System.Text;
using Lutra.Simulation.Checking;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Transactions over a few lists. Each appends to some lists if nobody else has meanwhile, and reads others. The history must be strictly
/// serializable: no append is lost or repeated, all clients see one order, and that order agrees with real time (promise P1).
/// </summary>
internal sealed class ListWorkload : Workload
{
    public const string Title = "lists";

    // A list with this many elements is left alone, and a new one is started.
    private const int ElementsMax = 50;
    private const int TransactionsMax = 2000;

    private readonly List<ListTransaction> history = [];
    private readonly int[] current;
    private readonly ListClient[] clients;
    private int lists;

    public ListWorkload(WorkloadContext context)
        : base(Title)
    {
        current = [.. Enumerable.Range(0, context.Random.Next(1, 5))];
        lists = current.Length;
        clients = AddClients(context.Clients, number => new ListClient(context, number, this));
    }

    /// <summary>The lists in use.</summary>
    public IReadOnlyList<int> Current => current;

    public bool IsFinished => history.Count >= TransactionsMax;

    public static byte[] KeyOf(int list) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"list/{list:D6}"));

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => clients[0].ReadBack(nodes, lists);

    public override string? Verify() =>
        ListHistoryChecker.Check([.. history, .. clients.Select(client => client.UnderWay).OfType<ListTransaction>()]) is { } wrong ? $"P1: {wrong}" : null;

    public void Record(ListTransaction transaction)
    {
        history.Add(transaction);
        foreach (var (list, elements) in transaction.Reads)
        {
            if (elements.Length >= ElementsMax && Array.IndexOf(current, list) is var at and >= 0)
                current[at] = lists++;
        }
    }
}
