using System.Globalization;
using System.Text;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Transactions move money between accounts. All accounts at one revision always have the same total, through any node and at old revisions
/// too (promise P1). All readers of a revision see the same balances, and so do copies that are kept with a watch.
/// </summary>
internal sealed class BankWorkload : Workload
{
    public const string Title = "bank";
    public const int Accounts = 8;

    private const long Opening = 100;
    private const int ChecksMax = 3000;

    private readonly BankClient[] clients;
    private int checks;
    // What the first reader of each revision saw.
    private readonly SortedDictionary<long, long[]> seen = [];

    public BankWorkload(WorkloadContext context)
        : base(Title)
    {
        clients = AddClients(context.Clients, number => new BankClient(context, number, this));
        AddClients((context.Clients + 3) / 4, number => new BankWatcher(context, number, this));
    }

    public override long Done => clients.Sum(client => client.Done);

    public override long Unknown => clients.Sum(client => client.Unknown);

    /// <summary>The range of all accounts.</summary>
    public static KeyRange Range { get; } = KeyRange.Prefix("bank/"u8.ToArray());

    /// <summary>Opens all accounts, unless another client did.</summary>
    public static TransactionOperation Open { get; } = new(
        [new Compare(KeyRange.Single(KeyOf(0)), CompareTarget.CreateRevision, CompareResult.Equal)],
        [.. Enumerable.Range(0, Accounts).Select(account => new PutOperation(KeyOf(account), ValueOf(Opening)))],
        []);

    public static byte[] KeyOf(int account) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"bank/{account}"));

    public static byte[] ValueOf(long balance) => Encoding.UTF8.GetBytes(balance.ToString(CultureInfo.InvariantCulture));

    public static long BalanceOf(KeyValue account) => long.Parse(Encoding.UTF8.GetString(account.Value.Span), CultureInfo.InvariantCulture);

    public bool IsFinished => checks >= ChecksMax;

    /// <summary>A client has read all accounts at <paramref name="revision"/>.</summary>
    public void Check(IReadOnlyList<KeyValue> accounts, long revision, SimulatedNode node)
    {
        checks++;
        CheckCopy(accounts, revision, node);
    }

    /// <summary>A client's copy of all accounts has reached <paramref name="revision"/>.</summary>
    public void CheckCopy(IReadOnlyList<KeyValue> accounts, long revision, SimulatedNode node)
    {
        // No accounts exist before they are opened.
        if (accounts.Count == 0)
            return;
        long[] balances = [.. accounts.Select(BalanceOf)];
        var total = balances.Sum();
        if (balances.Length != Accounts || total != Accounts * Opening)
            Violation ??= $"P1: at revision {revision} node {node.Label} has {balances.Length} accounts with {total} in all: {string.Join(' ', balances)}";
        else if (balances.Min() < 0)
            Violation ??= $"P1: at revision {revision} node {node.Label} has an account below 0: {string.Join(' ', balances)}";
        else if (!seen.TryAdd(revision, balances) && !seen[revision].AsSpan().SequenceEqual(balances))
            Violation ??= $"P1: at revision {revision} node {node.Label} has {string.Join(' ', balances)}, and {string.Join(' ', seen[revision])} was read before";
    }
}
