using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// Watches a part of the keys: one, some or all; puts, deletions or both; with or without previous values; from a past, the current or a
/// future revision. It reads at a random speed, and sometimes continues at another node or starts a new watch.
/// </summary>
/// <param name="violated">Reports a violation at once.</param>
internal sealed class RangeWatcher(WorkloadContext context, int number, WatchHistory history, Action<string> violated)
{
    private static readonly TimeSpan lookEvery = TimeSpan.FromMilliseconds(100);

    private readonly Random random = context.Scheduler.RandomFor($"part watcher {number}");
    private readonly List<WatchSegment> segments = [];
    private IReadOnlyList<SimulatedNode>? core;
    private WatchOperation watch = new(KeyRange.All);
    private WatchSession? session;
    private WatchSegment? segment;
    private TimeSpan stayMax;
    private TimeSpan slownessMax;
    private long next;
    private long goal;

    // It may first wait for a node that is gone.
    public bool IsCaughtUp => core is null || next > goal;

    public IReadOnlyList<WatchSegment> Segments => segments;

    public void Start()
    {
        stayMax = random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(20));
        slownessMax = random.Next(2) * random.LogUniform(TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(3));
        Draw();
        SwitchNode();
        Check();
    }

    /// <summary>
    /// Continues with its current watch, at one of <paramref name="nodes"/> after another, until it has everything up to a revision.
    /// </summary>
    public void RequireRevision(long revision, IReadOnlyList<SimulatedNode> nodes) => (goal, core, slownessMax, stayMax) = (revision, nodes, TimeSpan.Zero, TimeSpan.FromSeconds(1));

    private void Draw()
    {
        var (one, other) = (random.Next(8), random.Next(8));
        var range = random.Next(4) switch
        {
            0 => KeyRange.Single(WatchWorkload.KeyOf(one)),
            1 => KeyRange.Prefix(WatchWorkload.Prefix),
            2 => new KeyRange(WatchWorkload.KeyOf(Math.Min(one, other)), WatchWorkload.KeyOf(Math.Max(one, other) + 1)),
            _ => new KeyRange(WatchWorkload.KeyOf(one), ReadOnlyMemory<byte>.Empty),
        };
        var without = random.Next(4);
        watch = new WatchOperation(range, ReturnPrevious: random.Next(2) == 0, NoPuts: without == 0, NoDeletes: without == 1);
        next = random.Next(3) switch
        {
            0 => 0,
            1 => random.NextInt64(1, history.Newest + 2),
            _ => history.Newest + random.Next(1, 30),
        };
    }

    // Half of the watches are remote, and most of those receive small fragments.
    private int? DrawStream() => random.Next(2) == 0 ? null : random.Next(4) == 0 ? 0 : (int)random.LogUniform(100, 8192);

    // Repeatedly moves to another node.
    private void SwitchNode()
    {
        session?.Close();
        if (core is null && random.Next(2) == 0)
            Draw();
        var nodes = core ?? context.Cluster.Nodes;
        var node = nodes[random.Next(nodes.Count)];
        segment = null;
        session = new WatchSession(node, watch with { From = new Revision(next) }, new ScarceMemory(random), OnBatch, Refused)
        {
            Slowness = slownessMax * random.NextDouble(),
            StreamedIn = DrawStream(),
        };
        session.Open();
        context.Scheduler.After((stayMax * random.NextDouble()) + TimeSpan.FromMilliseconds(10), SwitchNode);
    }

    // Progress counts as delivered: no relevant event may come before it.
    private void Check()
    {
        if (session is { First: { } first } open)
        {
            StartSegment(first);
            ToldUpTo(open.Progress());
        }

        context.Scheduler.After(lookEvery, Check);
    }

    private void OnBatch(WatchBatch batch)
    {
        StartSegment(session!.First!.Value);
        foreach (var change in batch.Events)
        {
            var revision = change.Current.ModRevision.Value;
            if (revision < next || revision > batch.Revision.Value || !segment!.Wants(change))
                violated($"I11: {segment} was told of revision {revision} in a batch up to {batch.Revision}, where {next} was next (on node {session.Node.Label} at {context.Scheduler.Now})");
        }

        segment!.Events.AddRange(batch.Events);
        segment.FloorWhenTold = session.Floor;
        ToldUpTo(batch.Revision.Value);
    }

    private void StartSegment(long first)
    {
        if (segment is not null)
            return;
        next = first;
        segments.Add(segment = new WatchSegment(watch, $"part watcher {number} on node {session!.Node.Label}", first));
    }

    private void ToldUpTo(long revision)
    {
        if (revision < next)
            return;
        segment!.Last = revision;
        next = revision + 1;
    }

    private void Refused(LutraException reason)
    {
        if (reason.Error != LutraError.Compacted)
            return;
        var floor = session!.Node.ReadFloor() ?? 0;
        if (floor <= next)
            violated($"I11: part watcher {number} on node {session.Node.Label} wants {next} and was told that it is compacted, and the floor is {floor}");
        next = floor;
    }
}
