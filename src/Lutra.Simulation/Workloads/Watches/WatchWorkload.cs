using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// Half of the clients put and delete a few keys, one or several at a time. The others watch all or some of them, through one node after
/// another. Every watch receives each revision once, in order and complete. All watches see the same changes, and only those that they
/// asked for (I11, pitfalls K01, K02). Only compacted revisions may be missing, and the watch must be told.
/// </summary>
internal sealed class WatchWorkload : Workload
{
    public const string Title = "watching";

    private const int Keys = 8;

    private static readonly TimeSpan lostAfter = TimeSpan.FromSeconds(12);

    private readonly WorkloadContext context;
    private readonly FullWatcher[] watchers;
    private readonly RangeWatcher[] partWatchers;
    private readonly WatchHistory history = new();
    private readonly int writers;
    private int writing;
    private long done;
    private long unknown;
    private bool isStopped;

    public WatchWorkload(WorkloadContext context)
        : base(Title)
    {
        this.context = context;
        writers = (context.Clients + 1) / 2;
        var told = new SortedDictionary<long, ulong>();
        watchers = [.. Enumerable.Range(1, writers).Select(number => new FullWatcher(context, number, told, history, Violated))];
        partWatchers = [.. Enumerable.Range(1, writers).Select(number => new RangeWatcher(context, number, history, Violated))];
    }

    /// <summary>The prefix of its keys.</summary>
    public static ReadOnlyMemory<byte> Prefix { get; } = "watched/"u8.ToArray();

    public static byte[] KeyOf(int number) => [.. Prefix.Span, (byte)('0' + number)];

    public override bool IsIdle =>
        writing == 0 && watchers.All(watcher => watcher.IsCaughtUp) && partWatchers.All(watcher => watcher.IsCaughtUp);

    public override long Done => done;

    public override long Unknown => unknown;

    public override void Start()
    {
        foreach (var watcher in watchers)
            watcher.Start();
        foreach (var watcher in partWatchers)
            watcher.Start();
        for (; writing < writers; writing++)
            context.Scheduler.After(TimeSpan.FromMilliseconds(context.Random.Next(200)), Write);
    }

    public override void Stop() => isStopped = true;

    /// <summary>Every watch must reach the newest revision of one of <paramref name="nodes"/>.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        var newest = nodes.Max(node => node.Loop?.Replica?.Keyspace.Revision.Value ?? 0);
        foreach (var watcher in watchers)
            watcher.RequireRevision(newest, nodes);
        foreach (var watcher in partWatchers)
            watcher.RequireRevision(newest, nodes);
    }

    public override string? Verify() => Violation ?? history.Verify(partWatchers.SelectMany(watcher => watcher.Segments));

    private void Write()
    {
        if (isStopped)
        {
            writing--;
            return;
        }

        var node = context.Cluster.Nodes[context.Random.Next(context.Cluster.Nodes.Count)];
        if (node.Loop is null)
        {
            Continue();
            return;
        }

        var operation = DrawWrite();
        var answered = false;
        void Ended(Response? response)
        {
            if (answered)
                return;
            answered = true;
            done += response is { IsDone: true } ? 1 : 0;
            unknown += response is null or { IsUnknown: true } ? 1 : 0;
            Continue();
        }

        context.Scheduler.After(lostAfter, () => Ended(null));
        node.Requests.Write(new WriteCommand(operation), null, Ended, "watching, writers");
    }

    private Operation DrawWrite()
    {
        if (context.Random.Next(4) > 0)
            return DrawWrite(context.Random.Next(Keys));
        var first = context.Random.Next(Keys - 1);
        return new TransactionOperation([], [.. Enumerable.Range(first, context.Random.Next(2, Keys - first + 1)).Select(DrawWrite)], []);
    }

    private Operation DrawWrite(int key)
    {
        if (context.Random.Next(4) == 0)
            return new DeleteOperation(KeyRange.Single(KeyOf(key)));
        var value = new byte[context.Random.Next(1, 200)];
        context.Random.NextBytes(value);
        return new PutOperation(KeyOf(key), value);
    }

    private void Continue() => context.Budget.After(TimeSpan.FromMilliseconds(context.Random.Next(40)), Write);
}
