using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>Replaces pods: one deletion, one creation and five updates, each followed by a read, and five events.</summary>
internal sealed class PodChurn(KubernetesPlan plan, ClusterObjects objects, IReadOnlyList<ApiServer> servers, EventWriter events, Measurements measured, RunTasks tasks)
{
    private const int Steps = 7;

    private readonly Rotation pods = new(plan.Pods);
    private readonly ObjectWriter writer = new(objects.Pods, RequestKind.PodWrite, measured, tasks.Token);
    private readonly Lock gate = new();
    private readonly Dictionary<long, Replacement> replacements = [];

    public void AddTo(Schedule schedule)
    {
        Lanes[] podLanes = [.. servers.Select(_ => new Lanes((turn, _) => ContinueAsync(turn), tasks))];
        foreach (var step in Enumerable.Range(0, Steps))
        {
            // The fraction of a period keeps the steps of different pods from coinciding.
            var first = step * (plan.PodStep + TimeSpan.FromSeconds(Math.Min(1 / plan.PodsReplacedPerSecond, plan.PodStep.TotalSeconds) / Steps));
            schedule.Add(first, plan.PodsReplacedPerSecond, (turn, intended) =>
            {
                if (BecomesDue(turn, step, intended))
                    podLanes[turn % servers.Count].Start(turn, intended);
            });
        }

        Lanes[] eventLanes = [.. servers.Select(server => new Lanes((turn, intended) => events.CreateAsync(server.ClientOf(objects.Events), turn, intended, tasks.Token), tasks))];
        schedule.Add(TimeSpan.Zero, plan.EventsPerSecond, (turn, intended) => eventLanes[turn % servers.Count].Start(turn, intended));
    }

    /// <summary>Returns true if the step must be started; otherwise it is skipped, or follows the step that is in progress.</summary>
    private bool BecomesDue(long turn, int step, long intended)
    {
        lock (gate)
        {
            if (step == 0 && writer.TryReserve(pods[turn]))
                replacements[turn] = new Replacement();
            if (!replacements.TryGetValue(turn, out var replacement))
                return false;
            replacement.Intended.Add(intended);
            return replacement.Done == step;
        }
    }

    private async Task ContinueAsync(long turn)
    {
        var pod = pods[turn];
        for (var next = Next(turn, hasEnded: false); next is var (step, intended); next = Next(turn, hasEnded: true))
        {
            var client = ClientOf(turn + step);
            await (step switch
            {
                0 => writer.DeleteAsync(client, pod, intended),
                1 => writer.CreateAsync(client, pod, intended),
                _ => writer.UpdateAsync(client, pod, intended),
            });

            // Through another API server, and so at another member, which must know of the write. The read is due when the write has ended.
            await writer.GetAsync(ClientOf(turn + step + 1), pod, Stopwatch.GetTimestamp());
        }
    }

    private (int Step, long Intended)? Next(long turn, bool hasEnded)
    {
        lock (gate)
        {
            var replacement = replacements[turn];
            if (hasEnded && ++replacement.Done == Steps)
            {
                replacements.Remove(turn);
                writer.Release(pods[turn]);
            }

            return replacement.Done < replacement.Intended.Count ? (replacement.Done, replacement.Intended[replacement.Done]) : null;
        }
    }

    private StoreClient ClientOf(long turn) => servers[(int)(turn % servers.Count)].ClientOf(objects.Pods.Kind);

    private sealed class Replacement
    {
        /// <summary>The intended starts of the steps that have become due.</summary>
        public List<long> Intended { get; } = new(Steps);

        public int Done { get; set; }
    }
}
