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
internal sealed class OnceClient : IWorkloadClient
{
    public const string Title = "once";

    private static readonly TimeSpan responseTimeout = TimeSpan.FromSeconds(12);

    private readonly WorkloadContext context;
    private readonly Random random;
    private readonly string prefix;
    private readonly Action<string> violated;
    private readonly RetryPolicy policy = new();
    private readonly List<WriteOutcome> outcomes = [];
    private bool isStopped;
    private long turn;

    public OnceClient(WorkloadContext context, int number, Action<string> violated)
    {
        (this.context, this.violated) = (context, violated);
        random = context.Scheduler.RandomFor($"once client {number}");
        prefix = $"once/{number:D2}/";
    }

    private enum WriteOutcome
    {
        UnderWay,
        Done,
        NotDone,
        Unknown,
    }

    public long Done => outcomes.Count(outcome => outcome == WriteOutcome.Done);

    public long Unknown => outcomes.Count(outcome => outcome == WriteOutcome.Unknown);

    public bool IsIdle { get; private set; } = true;

    public void Start()
    {
        IsIdle = false;
        context.Scheduler.After(TimeSpan.FromMilliseconds(random.Next(200)), Next);
    }

    public void Stop() => isStopped = true;

    /// <summary>Reads all keys through each of <paramref name="nodes"/> in turn.</summary>
    public void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        IsIdle = false;
        ReadFrom(nodes, 0);
    }

    private void Next()
    {
        if (isStopped)
        {
            IsIdle = true;
            return;
        }

        outcomes.Add(WriteOutcome.UnderWay);
        var write = new Write(outcomes.Count - 1, random.Next(2) == 0, random.Next(context.Cluster.Nodes.Count));
        Try(write);
    }

    private void Try(Write write)
    {
        var nodes = context.Cluster.Nodes;
        var node = nodes[(write.FirstNode + write.Failures) % nodes.Count];
        if (node.Loop is null)
        {
            // The node does not listen, so the write was certainly not done.
            Ended(write, new Response(null, LutraError.Unavailable, "connection refused"));
            return;
        }

        var mine = ++turn;
        context.Scheduler.After(responseTimeout, () => Answer(mine, write, new Response(null, LutraError.OutcomeUnknown, "timed out")));
        var command = new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes(KeyOf(write.Number)), Encoding.UTF8.GetBytes(KeyOf(write.Number))));
        node.Requests.Write(command, write.HasKey ? KeyOf(write.Number) : null, response => Answer(mine, write, response), prefix);
    }

    private void Answer(long asked, Write write, Response response)
    {
        if (turn != asked)
            return;
        turn++;
        Ended(write, response);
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
        var wait = isStopped ? null : policy.Decide(safety, error, write.Failures, context.Cluster.Nodes.Count, random.NextDouble());
        if (wait is { } pause)
            context.Scheduler.After(pause, () => Try(write));
        else
            Finish(write, write.IsUnknown ? WriteOutcome.Unknown : WriteOutcome.NotDone);
    }

    private void Finish(Write write, WriteOutcome outcome)
    {
        outcomes[write.Number] = outcome;
        context.Budget.After(TimeSpan.FromMilliseconds(random.Next(50)), Next);
    }

    private void ReadFrom(IReadOnlyList<SimulatedNode> nodes, int at)
    {
        if (at == nodes.Count)
        {
            IsIdle = true;
            return;
        }

        var mine = ++turn;
        void Go(Response? response)
        {
            if (turn != mine)
                return;
            turn++;
            if (response?.Result is RangeResult found)
                Check(found, nodes[at].Label);
            ReadFrom(nodes, at + 1);
        }

        context.Scheduler.After(responseTimeout, () => Go(null));
        nodes[at].Requests.Read(new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))), Go, prefix);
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
                violated($"I13: the write of {KeyOf(number)} ended as {outcomes[number]} and was done {times} times (read on {label} at {context.Scheduler.Now})");
        }
    }

    private string KeyOf(int number) => prefix + number.ToString("D6", CultureInfo.InvariantCulture);

    private sealed class Write(int number, bool hasKey, int firstNode)
    {
        public int Number => number;

        public bool HasKey => hasKey;

        public int FirstNode => firstNode;

        public int Failures { get; set; }

        public bool IsUnknown { get; set; }
    }
}
