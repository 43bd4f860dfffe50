using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// A client with its own key. It writes 1, 2, 3 and so on through random nodes, and reads in between. Nobody else writes the key, so every
/// read must return the last acknowledged or read value, or a later one whose outcome was unknown. The cheapest workload, and the first to
/// notice a lost or stale value.
/// </summary>
internal sealed class CountingClient : IWorkloadClient
{
    public const string Title = "counting";

    private const int NumberDigits = 8;

    private static readonly TimeSpan LostAfter = TimeSpan.FromSeconds(20);

    private readonly SimulatedScheduler scheduler;
    private readonly SimulatedCluster cluster;
    private readonly RequestBudget budget;
    private readonly Random random;
    private readonly string name;
    private readonly byte[] key;
    private readonly int valueBytesMax;
    private readonly SortedSet<long> unknown = [];
    private readonly Action<string> violated;
    private long lastWritten;
    private long oldestAllowed;
    private long turn;
    private bool isStopped;

    public CountingClient(WorkloadContext context, int number, Action<string> violated)
    {
        cluster = context.Cluster;
        scheduler = context.Scheduler;
        budget = context.Budget;
        this.violated = violated;
        random = scheduler.RandomFor($"counting client {number}");
        valueBytesMax = (int)random.LogUniform(16, 20_000);
        name = $"counting, client {number}";
        key = Encoding.UTF8.GetBytes($"counting/{number}");
    }

    public long Done { get; private set; }

    public long Unknown { get; private set; }

    public bool IsIdle { get; private set; } = true;

    public void Start()
    {
        IsIdle = false;
        scheduler.After(TimeSpan.FromMilliseconds(random.Next(200)), Next);
    }

    public void Stop() => isStopped = true;

    /// <summary>Reads through each of <paramref name="nodes"/> in turn, after recovery.</summary>
    public void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        IsIdle = false;
        ReadFrom(nodes, 0);
    }

    private void ReadFrom(IReadOnlyList<SimulatedNode> nodes, int at)
    {
        if (at == nodes.Count)
            IsIdle = true;
        else
            Read(nodes[at], () => ReadFrom(nodes, at + 1));
    }

    private void Next()
    {
        if (isStopped)
        {
            IsIdle = true;
            return;
        }

        var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        if (!node.IsUp || node.Loop is null)
            scheduler.After(TimeSpan.FromMilliseconds(20), Next);
        else if (random.Next(3) == 0)
            Read(node, Continue);
        else
            Write(node);
    }

    private void Continue() => budget.After(TimeSpan.FromMilliseconds(random.Next(30)), Next);

    private static byte[] ValueOf(long number, int length)
    {
        var value = Filler.Mixed(length);
        Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture).PadRight(NumberDigits), value);
        return value;
    }

    /// <summary>-1 if it is not a value that was written.</summary>
    private static long NumberOf(ReadOnlySpan<byte> value) =>
        long.TryParse(value[..NumberDigits], CultureInfo.InvariantCulture, out var number) && value.SequenceEqual(ValueOf(number, value.Length)) ? number : -1;

    private void Write(SimulatedNode node)
    {
        var number = ++lastWritten;
        var mine = ExpectResponse(() =>
        {
            NoteUnknown(number);
            Continue();
        });
        var value = ValueOf(number, random.Next(NumberDigits, valueBytesMax));
        node.Requests.Write(new WriteCommand(new PutOperation(key, value)), null, response =>
        {
            if (!Answered(mine))
                return;
            if (response.IsDone)
            {
                Done++;
                oldestAllowed = number;
            }
            else if (response.IsUnknown)
            {
                NoteUnknown(number);
            }

            Continue();
        }, name);
    }

    private void Read(SimulatedNode node, Action then)
    {
        var oldest = oldestAllowed;
        var mine = ExpectResponse(then);
        node.Requests.Read(new RangeOperation(KeyRange.Single(key)), response =>
        {
            if (!Answered(mine))
                return;
            if (response.Result is RangeResult found)
            {
                Done++;
                Check(found, oldest, node);
            }

            then();
        }, name);
    }

    private void Check(RangeResult found, long oldest, SimulatedNode node)
    {
        var read = found.KeyValues.IsEmpty ? 0 : NumberOf(found.KeyValues[0].Value.Span);
        if (read > lastWritten)
            violated($"{Name} holds {read}, which was never written (read on {node.Label} at {scheduler.Now})");
        else if (read < oldest && !unknown.Contains(read))
            violated($"{Name} holds {read}, though {oldest} was acknowledged or read before (read on {node.Label} at {scheduler.Now})");
        else
            oldestAllowed = Math.Max(oldestAllowed, unknown.Contains(read) ? oldestAllowed : read);
    }

    private string Name => Encoding.UTF8.GetString(key);

    private void NoteUnknown(long number)
    {
        Unknown++;
        unknown.Add(number);
    }

    // A node that dies does not tell its clients, so the client has a timeout.
    private long ExpectResponse(Action given)
    {
        var mine = ++turn;
        scheduler.After(LostAfter, () =>
        {
            if (Answered(mine))
                given();
        });
        return mine;
    }

    private bool Answered(long mine)
    {
        if (turn != mine)
            return false;
        turn++;
        return true;
    }
}
