using Lutra.Node.Watches;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// Watches all keys. When its node is gone, and sometimes without a reason, it continues at another node after the last revision that it
/// has.
/// </summary>
/// <param name="told">What the first watch saw of each revision, as a hash of its changes.</param>
/// <param name="history">Records the changes of relevant keys, once for each revision.</param>
internal sealed class FullWatcher(WorkloadContext context, int number, SortedDictionary<long, ulong> told, WatchHistory history, Action<string> violated)
{
    private readonly Random random = context.Scheduler.RandomFor($"watching client {number}");
    private IReadOnlyList<SimulatedNode>? core;
    private SimulatedNode? node;
    private SimulatedProcess? process;
    private Watcher? watcher;
    private TimeSpan stayMax;
    // An empty store is at revision 1.
    private long last = 1;
    private long goal;

    public bool IsCaughtUp => last >= goal;

    public void Start()
    {
        stayMax = random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(20));
        SwitchNode();
    }

    public void RequireRevision(long revision, IReadOnlyList<SimulatedNode> nodes) => (goal, core) = (revision, nodes);

    // Repeatedly moves to the next node.
    private void SwitchNode()
    {
        Leave();
        var nodes = core ?? context.Cluster.Nodes;
        node = nodes[random.Next(nodes.Count)];
        process = node.Process;
        process?.After(TimeSpan.Zero, Open);
        context.Scheduler.After(stayMax * random.NextDouble() + TimeSpan.FromMilliseconds(10), SwitchNode);
    }

    private void Leave()
    {
        if (process is { IsAlive: true })
            watcher?.Close();
        watcher = null;
    }

    private void Open()
    {
        if (node!.Process != process || node.Loop?.Replica is not { } replica || watcher is not null)
            return;
        Guarded(() =>
        {
            var mine = process!;
            watcher = replica.Watches.Open(
                new WatchOperation(KeyRange.All), new Revision(last + 1), () => mine.After(TimeSpan.Zero, Take), new ScarceMemory(random));
            Take();
        });
    }

    private void Take()
    {
        if (watcher is not { } open || node!.Process != process)
            return;
        // Before anything is taken: queued events do not count as delivered (pitfall K02, the bookmark ahead of its events).
        if (open.Progress() is { Value: var progress } && progress > last)
            violated($"I11: a watch on node {node.Label} reports progress to {progress}, but received nothing after {last} (at {context.Scheduler.Now})");
        Guarded(() =>
        {
            while (watcher == open && open.TryTake() is { } batch)
                Check(batch);
        });
    }

    private void Guarded(Action action)
    {
        try
        {
            action();
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.Compacted)
        {
            var floor = node!.ReadFloor() ?? 0;
            if (floor <= last + 1)
                violated($"I11: a watch from revision {last + 1} on node {node.Label} was told that it is compacted, and the floor is {floor}");
            last = Math.Max(last, floor - 1);
            Leave();
        }
        catch (LutraException)
        {
            Leave();
        }
        catch (IOException)
        {
            // A damaged disk: the node says so to readers.
            Leave();
        }
    }

    private void Check(WatchBatch batch)
    {
        for (var at = 0; at < batch.Events.Length;)
        {
            var revision = batch.Events[at].Current.ModRevision.Value;
            if (revision != last + 1)
                violated($"I11: after revision {last} a watch on node {node!.Label} received {revision} (at {context.Scheduler.Now})");
            var print = new Fingerprint();
            var first = at;
            for (; at < batch.Events.Length && batch.Events[at].Current.ModRevision.Value == revision; at++)
            {
                var change = batch.Events[at];
                print.Add(change.IsDelete ? 1ul : 0);
                print.Add(change.Current.Key.Span);
                if (!change.Current.Key.Span.StartsWith(WrongValueFault.Prefix))
                    print.Add(change.Current.Value.Span);
                print.Add((ulong)change.Current.Version);
            }

            if (told.TryAdd(revision, print.Value))
                history.Add(revision, [.. batch.Events[first..at].Where(change => change.Current.Key.Span.StartsWith(WatchWorkload.Prefix.Span))]);
            else if (told[revision] != print.Value)
                violated($"I11: at revision {revision} a watch on node {node!.Label} received different events than another watch (at {context.Scheduler.Now})");
            last = revision;
        }

        if (batch.Revision.Value > last)
            violated($"I11: a watch on node {node!.Label} reports progress to {batch.Revision}, but received nothing after {last} (at {context.Scheduler.Now})");
    }
}
