using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads.Quota;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Sometimes sends more writes at once than the cluster accepts, including large ones and wide transactions, and opens thousands of idle
/// watches. Each request must end exactly once: done, refused with a useful reason, or unknown. Refused ones were not done and acknowledged
/// ones were. Afterwards the cluster works as before (promises P6 and P7).
/// </summary>
internal sealed class OverloadWorkload : Workload
{
    public const string Title = "overload";

    private const int WritesMax = 2500;
    private const long BytesMax = 8L * 1024 * 1024;

    private static readonly byte[] prefix = "overload/"u8.ToArray();

    private const int PartsMax = 6000;

    private readonly WorkloadContext context;
    private readonly IdleWatches watches;
    private readonly List<BurstWrite> writes = [];
    private readonly TimeSpan pauseMax;
    private readonly int most;
    private readonly int largestBytes;
    private readonly int watchesEachTime;
    private long bytes;
    private int parts;
    private bool isStopped;
    private int reading;

    public OverloadWorkload(WorkloadContext context)
        : base(Title)
    {
        this.context = context;
        pauseMax = context.Random.LogUniform(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20));
        most = (int)context.Random.LogUniform(50, 1500);
        largestBytes = (int)context.Random.LogUniform(16, 30_000);
        watches = new IdleWatches(context, Violated);
        watchesEachTime = context.Random.Next(2) * (int)context.Random.LogUniform(10, 5_000);
    }

    // Requests to a process that is dead or paused do not end.
    public override bool IsIdle =>
        reading == 0 && writes.All(write => write.Response is not null || !write.Process.IsAlive || write.Process.IsPaused);

    public override long Done => writes.Count(write => write.Response is { IsDone: true });

    public override long Unknown => writes.Count(write => write.Response is null or { IsUnknown: true });

    public override void Start() => Wait();

    public override void Stop() => isStopped = true;

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        watches.CheckAll();
        foreach (var node in nodes)
        {
            reading++;
            Read(node, node.Process!);
        }
    }

    private void Wait() => context.Scheduler.After(pauseMax * context.Random.NextDouble(), () =>
    {
        if (isStopped)
            return;
        SendBurst();
        Wait();
    });

    private void SendBurst()
    {
        var count = context.Random.Next(1, most + 1);
        var only = context.Random.Next(2) == 0 ? context.Cluster.Nodes[context.Random.Next(context.Cluster.Nodes.Count)] : null;
        var isWide = context.Random.Next(3) == 0;
        if (only is { Loop: not null })
            watches.Open(only, watchesEachTime);
        for (; count > 0 && writes.Count < WritesMax && bytes < BytesMax && parts < PartsMax; count--)
        {
            var node = only ?? context.Cluster.Nodes[context.Random.Next(context.Cluster.Nodes.Count)];
            if (node.Loop is not null)
                Write(node, node.Process!, isWide ? context.Random.Next(2, LutraLimits.TransactionOperationsMax + 1) : 1);
        }
    }

    private void Write(SimulatedNode node, SimulatedProcess process, int partCount)
    {
        var write = new BurstWrite(writes.Count, partCount, process);
        writes.Add(write);
        var value = Filler.Mixed(context.Random.Next(1, (largestBytes / partCount) + 2));
        bytes += (long)value.Length * partCount;
        parts += partCount;
        Operation[] puts = [.. Enumerable.Range(0, partCount).Select(part => new PutOperation(KeyOf(write.Number, part), value))];
        var operation = partCount == 1 ? puts[0] : new TransactionOperation([], [.. puts], []);
        node.Requests.Write(new WriteCommand(operation), idempotencyKey: null, response =>
        {
            if (write.Response is not null)
                Violation ??= $"P6: write {write.Number} through node {node.Label} ended twice, as {write.Response} and as {response}";
            // Authentication was enabled after the request began.
            if (response.Error is { } error and not (LutraError.Overloaded or LutraError.Unavailable or LutraError.NoSpace or LutraError.OutcomeUnknown or LutraError.TooLarge or LutraError.Stopped or LutraError.UserRequired)
                && !AlarmHistory.IsOfAlarm(response))
                Violation ??= $"P6: write {write.Number} through node {node.Label} was refused as {error}, which no client can act on: {response.Message}";
            write.Response = response;
        }, Title);
    }

    private void Read(SimulatedNode node, SimulatedProcess process) =>
        node.Requests.Read(new RangeOperation(KeyRange.Prefix(prefix), KeysOnly: true), response =>
        {
            if (response.Result is RangeResult found)
            {
                reading--;
                Check(found, node);
            }
            else if (process.IsAlive)
            {
                context.Scheduler.After(TimeSpan.FromMilliseconds(100), () => Read(node, process));
            }
            else
            {
                reading--;
            }
        }, Title);

    private void Check(RangeResult found, SimulatedNode node)
    {
        var there = found.KeyValues.CountBy(pair => NumberOf(pair.Key.Span)).ToDictionary();
        foreach (var write in writes)
        {
            var count = there.GetValueOrDefault(write.Number);
            var isThere = count > 0;
            if (isThere && count != write.Parts)
                Violation ??= $"P1: of the {write.Parts} keys of transaction {write.Number} only {count} are there (read on node {node.Label} at {context.Scheduler.Now})";
            if (write.Response is { IsDone: true } && !isThere)
                Violation ??= $"P2: write {write.Number} was acknowledged, but is missing (read on node {node.Label} at {context.Scheduler.Now})";
            if (write.Response is { Error: not LutraError.OutcomeUnknown } and not { IsDone: true } && isThere)
                Violation ??= $"P6: write {write.Number} was refused ({write.Response.Error}: {write.Response.Message}), but exists (read on node {node.Label} at {context.Scheduler.Now})";
        }
    }

    private static byte[] KeyOf(int number, int part) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"overload/{number:D6}/{part}"));

    private static int NumberOf(ReadOnlySpan<byte> key) => int.Parse(Encoding.UTF8.GetString(key.Slice(prefix.Length, 6)), CultureInfo.InvariantCulture);

    /// <param name="Parts">The number of keys that it creates, all or none.</param>
    private sealed record BurstWrite(int Number, int Parts, SimulatedProcess Process)
    {
        public Response? Response { get; set; }
    }
}
