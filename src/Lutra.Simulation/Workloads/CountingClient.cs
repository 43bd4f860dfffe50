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
internal sealed class CountingClient : WorkloadClient
{
    public const string Title = "counting";

    private const int NumberDigits = 8;

    private readonly string name;
    private readonly byte[] key;
    private readonly int valueBytesMax;
    private readonly SortedSet<long> unknown = [];
    private readonly Action<string> violated;
    private long lastWritten;
    private long oldestAllowed;

    public CountingClient(WorkloadContext context, int number, Action<string> violated)
        : base(context, $"counting client {number}")
    {
        this.violated = violated;
        valueBytesMax = (int)Random.LogUniform(16, 20_000);
        name = $"counting, client {number}";
        key = Encoding.UTF8.GetBytes($"counting/{number}");
    }

    protected override TimeSpan ResponseTimeout => TimeSpan.FromSeconds(20);

    protected override int PauseMillisMax => 30;

    /// <summary>Reads through each of <paramref name="nodes"/> in turn, after recovery.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, Read);

    protected override void Act()
    {
        var node = AnyNode();
        if (node.Loop is null)
            ContinueAfter(TimeSpan.FromMilliseconds(20));
        else if (Random.Next(3) == 0)
            Read(node, Continue);
        else
            Write(node);
    }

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
        var value = ValueOf(number, Random.Next(NumberDigits, valueBytesMax));
        node.Requests.Write(new WriteCommand(new PutOperation(key, value)), null, ExpectResponse(ResponseTimeout, response =>
        {
            if (response.IsDone)
            {
                Done++;
                oldestAllowed = number;
            }
            else if (response.IsUnknown)
            {
                Unknown++;
                unknown.Add(number);
            }

            Continue();
        }), name);
    }

    private void Read(SimulatedNode node, Action then)
    {
        var oldest = oldestAllowed;
        node.Requests.Read(new RangeOperation(KeyRange.Single(key)), ExpectResponse(ResponseTimeout, response =>
        {
            if (response.Result is RangeResult found)
            {
                Done++;
                Check(found, oldest, node);
            }

            then();
        }), name);
    }

    private void Check(RangeResult found, long oldest, SimulatedNode node)
    {
        var read = found.KeyValues.IsEmpty ? 0 : NumberOf(found.KeyValues[0].Value.Span);
        if (read > lastWritten)
            violated($"{Name} holds {read}, which was never written (read on {node.Label} at {Now})");
        else if (read < oldest && !unknown.Contains(read))
            violated($"{Name} holds {read}, though {oldest} was acknowledged or read before (read on {node.Label} at {Now})");
        else
            oldestAllowed = Math.Max(oldestAllowed, unknown.Contains(read) ? oldestAllowed : read);
    }

    private string Name => Encoding.UTF8.GetString(key);
}
