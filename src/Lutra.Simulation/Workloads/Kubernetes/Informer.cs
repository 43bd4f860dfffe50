using System.Text;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Workloads.Watches;

namespace Lutra.Simulation.Workloads.Kubernetes;

/// <summary>
/// A copy of all objects, started with a list and kept with a watch, through one node after another. At each revision it must equal a list
/// at that revision.
/// </summary>
internal sealed class Informer(WorkloadContext context, Random random, string name, ObjectHistory history, Action<string> violated)
{
    private readonly SortedDictionary<string, KeyValue> objects = new(StringComparer.Ordinal);
    private WatchSession? session;
    private long begun;

    /// <summary>The revision up to which the copy is complete; 0: there is no copy.</summary>
    public long Revision { get; private set; }

    public IReadOnlyCollection<KeyValue> Objects => objects.Values;

    public KeyValue? Find(string key) => objects.GetValueOrDefault(key);

    /// <summary>Starts again with a list.</summary>
    public void Start(long revision, IEnumerable<KeyValue> listed)
    {
        Leave();
        objects.Clear();
        foreach (var each in listed)
            objects.Add(KeyOf(each), each);
        Revision = begun = revision;
        SwitchNode();
    }

    /// <summary>Continues at another node.</summary>
    public void SwitchNode()
    {
        if (Revision == 0)
            return;
        Leave();
        begun = Revision;
        var node = context.Cluster.Nodes[random.Next(context.Cluster.Nodes.Count)];
        var watch = new WatchOperation(Controller.Everything, new Revision(Revision + 1));
        session = new WatchSession(node, watch, new ScarceMemory(random), batch => OnBatch(node, batch), Refused)
        {
            Slowness = TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(500) : 0),
            StreamedIn = random.Next(2) == 0 ? null : random.Next(100, 2000),
        };
        session.Open();
    }

    private void Leave()
    {
        session?.Close();
        history.RecordWatched(begun + 1, Revision);
    }

    private void Refused(LutraException reason)
    {
        if (reason.Error != LutraError.Compacted)
            return;
        Leave();
        Revision = begun = 0;
    }

    private void OnBatch(SimulatedNode node, WatchBatch batch)
    {
        foreach (var change in batch.Events)
            OnBatch(node, change);
        Revision = Math.Max(Revision, batch.Revision.Value);
    }

    private void OnBatch(SimulatedNode node, WatchEvent change)
    {
        var key = KeyOf(change.Current);
        var revision = change.Current.ModRevision.Value;
        if (revision <= Revision)
            violated($"I11: {name} received revision {revision} after revision {Revision} on node {node.Label}");
        var was = objects.GetValueOrDefault(key);
        if (change.IsDelete)
        {
            if (was is null)
                violated($"I11: {name} received on node {node.Label} a delete of the missing key {key} at revision {revision}");
            objects.Remove(key);
        }
        else
        {
            if (change.Current.Version != (was?.Version ?? 0) + 1)
                violated($"I11: {name} is told on node {node.Label} of version {change.Current.Version} of {key} at revision {revision}, after version {was?.Version ?? 0}");
            Controller.Check(change.Current, $"{name} is told on node {node.Label}", violated);
            objects[key] = change.Current;
        }

        if (history.RecordChange(revision, key, change.IsDelete ? 0 : ObjectHistory.GenerationOf(change.Current)) is { } wrong)
            violated(wrong);
    }

    private static string KeyOf(KeyValue value) => Encoding.UTF8.GetString(value.Key.Span);
}
