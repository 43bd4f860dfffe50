using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>The nodes' heartbeats and status updates. Each node stays with one API server.</summary>
internal sealed class Kubelets(KubernetesPlan plan, ClusterObjects objects, IReadOnlyList<ApiServer> servers, Measurements measured, RunTasks tasks)
{
    private readonly Rotation nodes = new(plan.Nodes);
    private readonly ObjectWriter heartbeats = new(objects.Leases, RequestKind.Heartbeat, measured, tasks.Token);
    private readonly ObjectWriter statuses = new(objects.Nodes, RequestKind.NodeStatus, measured, tasks.Token);
    private readonly long[] renewed = new long[plan.Nodes];

    public void AddTo(Schedule schedule)
    {
        Add(schedule, plan.Heartbeat, heartbeats, objects.Leases.Kind, HeartbeatEnded);
        Add(schedule, plan.NodeStatus, statuses, objects.Nodes.Kind, (_, _) => { });
    }

    private void Add(Schedule schedule, TimeSpan period, ObjectWriter writer, ObjectKind kind, Action<long, long> ended)
    {
        Lanes[] lanes = [.. servers.Select(server => server.ClientOf(kind)).Select(client => new Lanes(
            async (node, intended) =>
            {
                await writer.UpdateAsync(client, (int)node, intended);
                ended(node, intended);
                writer.Release((int)node);
            },
            tasks,
            (node, intended) =>
            {
                measured.Abandoned(writer.Timed, intended);
                ended(node, intended);
            }))];
        schedule.Add(TimeSpan.Zero, plan.Nodes / period.TotalSeconds, (turn, intended) =>
        {
            if (nodes[turn] is var node && writer.TryReserve(node))
                lanes[node % lanes.Length].Start(node, intended);
        });
    }

    private void HeartbeatEnded(long node, long intended)
    {
        // The heartbeat before the first one counts as punctual.
        measured.HeartbeatAged(renewed[node] == 0 ? plan.Heartbeat + Stopwatch.GetElapsedTime(intended) : Stopwatch.GetElapsedTime(renewed[node]));
        renewed[node] = Stopwatch.GetTimestamp();
    }
}
