using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Runs.Slowness;

/// <summary>How long puts and linearizable reads take for clients that send at a fixed rate and never move to another node.</summary>
internal sealed record Latencies(Latency Puts, Latency Reads)
{
    private const int Calls = 100;

    // Not timed: a leader finds that a follower's disk is slow only by replicating writes to it.
    private const int WarmUpCalls = 10;

    /// <summary>Measures at all of <paramref name="nodes"/> at once. Each figure is that of the worst node. No call may fail.</summary>
    public static Latencies Measure(MistakeWorld world, IReadOnlyList<SimulatedNode> nodes, TimeSpan interval)
    {
        var scheduler = world.Cluster.Scheduler;
        var samples = nodes.Select(node => (Node: node, Puts: new List<TimeSpan>(), Reads: new List<TimeSpan>())).ToArray();
        var unanswered = 0;
        string? failure = null;
        foreach (var (node, puts, reads) in samples)
        {
            var key = Encoding.UTF8.GetBytes($"latency/{node.Label}");
            Repeat(puts, respond => node.Requests.Write(new WriteCommand(new PutOperation(key, key)), idempotencyKey: null, respond));
            Repeat(reads, respond => node.Requests.Read(new RangeOperation(KeyRange.Single(key)), respond));
        }

        world.Until(() => unanswered == 0, "calls are not answered");
        return failure is null
            ? new Latencies(Latency.WorstOf(samples.Select(each => each.Puts)), Latency.WorstOf(samples.Select(each => each.Reads)))
            : throw new ViolationException($"{SlowCluster.Invariant}: a call failed: {failure}");

        void Repeat(List<TimeSpan> durations, Action<Action<Response>> call)
        {
            for (var number = 0; number < WarmUpCalls + Calls; number++)
            {
                var delay = interval * (number + world.Random.NextDouble());
                var began = scheduler.Now + delay;
                var isTimed = number >= WarmUpCalls;
                unanswered++;
                scheduler.After(delay, () => call(response =>
                {
                    unanswered--;
                    if (isTimed)
                        durations.Add(scheduler.Now - began);
                    failure ??= response.IsDone ? null : response.Message;
                }));
            }
        }
    }

    public override string ToString() => $"puts take {Puts}, reads {Reads}";
}

internal readonly record struct Latency(TimeSpan Median, TimeSpan P99)
{
    public static Latency WorstOf(IEnumerable<List<TimeSpan>> samples)
    {
        var sorted = samples.Select(each => each.Order().ToArray()).ToArray();
        return new Latency(sorted.Max(each => each[each.Length / 2]), sorted.Max(each => each[(each.Length - 1) * 99 / 100]));
    }

    public bool IsCloseTo(Latency healthy) => Median <= 2 * healthy.Median && P99 <= 3 * healthy.P99;

    public override string ToString() => $"{Median.TotalMilliseconds:F1} ms (p99 {P99.TotalMilliseconds:F1})";
}
