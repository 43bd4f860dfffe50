using System.Globalization;
using System.Text;
using Lutra.Client.Retry;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Makes one write at a time and retries it as the production client does, through one node after another, half of them with an idempotency
/// key. Each write creates its own key, which shows what happened: an acknowledged write was done exactly once, one with an unknown outcome
/// at most once, and one that certainly failed never (I13; pitfalls C01, C02, C03, C07).
/// </summary>
internal sealed class OnceClient(WorkloadContext context, int client, Action<string> violated)
    : WorkloadClient(context, $"once client {client}")
{
    public const string Title = "once";

    private readonly string prefix = $"once/{client:D2}/";
    private readonly RetryPolicy policy = new();
    private readonly List<WriteOutcome> outcomes = [];

    private enum WriteOutcome
    {
        UnderWay,
        Done,
        NotDone,
        Unknown,
    }

    protected override int PauseMillisMax => 50;

    /// <summary>Reads all keys through each of <paramref name="nodes"/> in turn.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, (node, then) =>
        node.Requests.Read(new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))), ExpectResponse(ResponseTimeout, response =>
        {
            if (response.Result is RangeResult found)
                Check(found, node.Label);
            then();
        }), prefix));

    protected override void Act()
    {
        outcomes.Add(WriteOutcome.UnderWay);
        var write = new Write(outcomes.Count - 1, Random.Next(2) == 0, Random.Next(Context.Cluster.Nodes.Count));
        Try(write);
    }

    private void Try(Write write)
    {
        var nodes = Context.Cluster.Nodes;
        var node = nodes[(write.FirstNode + write.Failures) % nodes.Count];
        if (node.Loop is null)
        {
            // The node does not listen, so the write was certainly not done.
            Ended(write, new Response(null, LutraError.Unavailable, "connection refused"));
            return;
        }

        var answer = ExpectResponse(ResponseTimeout, response => Ended(write, response));
        var command = new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes(KeyOf(write.Number)), Encoding.UTF8.GetBytes(KeyOf(write.Number))));
        node.Requests.Write(command, write.HasKey ? KeyOf(write.Number) : null, answer, prefix);
    }

    private void Ended(Write write, Response response)
    {
        if (response.IsDone)
        {
            Finish(write, WriteOutcome.Done);
            return;
        }

        var error = response.Error!.Value;
        if (error == LutraError.IdempotencyKeyReused)
            violated($"the write of {KeyOf(write.Number)} was refused under its own idempotency key: {response.Message}");
        write.IsUnknown |= error == LutraError.OutcomeUnknown;
        write.Failures++;
        var safety = write.HasKey ? CallSafety.WriteWithKey : CallSafety.WriteOnce;
        var wait = IsStopped ? null : policy.Decide(safety, error, write.Failures, Context.Cluster.Nodes.Count, Random.NextDouble());
        if (wait is { } pause)
            Context.Scheduler.After(pause, () => Try(write));
        else
            Finish(write, write.IsUnknown ? WriteOutcome.Unknown : WriteOutcome.NotDone);
    }

    private void Finish(Write write, WriteOutcome outcome)
    {
        outcomes[write.Number] = outcome;
        Done += outcome == WriteOutcome.Done ? 1 : 0;
        Unknown += outcome == WriteOutcome.Unknown ? 1 : 0;
        Continue();
    }

    private void Check(RangeResult found, string label)
    {
        var versions = found.KeyValues.ToDictionary(pair => Encoding.UTF8.GetString(pair.Key.Span), pair => pair.Version);
        for (var number = 0; number < outcomes.Count; number++)
        {
            versions.TryGetValue(KeyOf(number), out var times);
            var isRight = outcomes[number] switch
            {
                WriteOutcome.Done => times == 1,
                WriteOutcome.NotDone => times == 0,
                _ => times <= 1,
            };
            if (!isRight)
                violated($"I13: the write of {KeyOf(number)} ended as {outcomes[number]} and was done {times} times "
                    + $"(read on {label} at {Now})");
        }
    }

    private string KeyOf(int number) => prefix + number.ToString("D6", CultureInfo.InvariantCulture);

    private sealed record Write(int Number, bool HasKey, int FirstNode)
    {
        public int Failures { get; set; }

        public bool IsUnknown { get; set; }
    }
}
