using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Workloads.Quota;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Puts its own key repeatedly, each time with a new idempotency key. It repeats a put through any node until it is known to be done. The
/// version of the key then counts each put once, and later repeats return the same result (I13, pitfall C01).
/// </summary>
internal sealed class IdempotencyClient(WorkloadContext context, int number, Action<string> violated)
    : SequentialClient(context, $"idempotency client {number}")
{
    public const string Title = "idempotency";

    private readonly byte[] key = Encoding.UTF8.GetBytes($"idempotency/{number}");
    private readonly List<(long Step, string Result)> results = [];
    private long step = 1;
    private bool mayBeDone;

    /// <summary>Reads the number of puts through each of <paramref name="nodes"/>.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, (node, then) =>
        Read(node, new RangeOperation(KeyRange.Single(key)), response =>
        {
            if (response.Result is RangeResult found)
                CheckCount(found.KeyValues.IsEmpty ? 0 : found.KeyValues[0].Version, node);
            then();
        }));

    protected override void SendNext(SimulatedNode node)
    {
        if (results.Count > 0 && Random.Next(8) == 0)
            Repeat(node, results[Random.Next(results.Count)]);
        else
            Put(node);
    }

    private void Put(SimulatedNode node)
    {
        mayBeDone = true;
        Write(node, Command(step), OnPut, idempotencyKey: KeyOf(step));
    }

    private void OnPut(Response response)
    {
        if (response.Result is PutResult done)
        {
            results.Add((step, Describe(done)));
            (step, mayBeDone) = (step + 1, false);
        }
        else if (AlarmHistory.IsOfAlarm(response))
        {
            // The refusal is stored with the idempotency key, so the next put needs a new one.
            (step, mayBeDone) = (step + 1, false);
        }
        else if (response.Error == LutraError.IdempotencyKeyReused)
        {
            violated($"I13: put {step} of client {number} was refused under its own idempotency key (at {Now})");
        }

        Continue();
    }

    private void Repeat(SimulatedNode node, (long Step, string Result) earlier) => Write(node, Command(earlier.Step), response =>
    {
        if (response.Result is PutResult again && Describe(again) != earlier.Result)
            violated($"I13: put {earlier.Step} of client {number} returned {earlier.Result}, and its repeat on node {node.Label} {Describe(again)} (at {Now})");
        Continue();
    }, idempotencyKey: KeyOf(earlier.Step));

    private void CheckCount(long version, SimulatedNode node)
    {
        if (version < results.Count || version > results.Count + (mayBeDone ? 1 : 0))
            violated($"I13: {results.Count} puts of client {number} were done, and node {node.Label} counts {version}");
    }

    private WriteCommand Command(long ofStep) =>
        new(new PutOperation(key, Encoding.UTF8.GetBytes(ofStep.ToString(CultureInfo.InvariantCulture)), ReturnPrevious: true));

    private string KeyOf(long ofStep) => string.Create(CultureInfo.InvariantCulture, $"idempotency {number} {ofStep}");

    private static string Describe(PutResult done) =>
        $"revision {done.Revision} over {(done.Previous is { } was ? $"version {was.Version}, {Encoding.UTF8.GetString(was.Value.Span)}" : "nothing")}";
}
