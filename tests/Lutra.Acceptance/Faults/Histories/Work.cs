using System.Globalization;
using Lutra.Acceptance.Links;
using Lutra.Simulation.Workloads;

namespace Lutra.Acceptance.Faults.Histories;

/// <summary>
/// What clients do to a real cluster during faults: registers, lists, accounts, locks, a state machine, retried writes, watches. As in the
/// simulator, it ends with reading every node and checking every history.
/// </summary>
internal sealed class Work : IAsyncDisposable
{
    private readonly LinkedCluster cluster;
    private readonly RegisterBook registers = new(registers: 4);
    private readonly RegisterBook machineRegisters = new(registers: 2);
    private readonly ListBook lists = new();
    private readonly LockHistory locks = new(0);
    private readonly WatchBook watched = new();
    private readonly RegisterCaller[] registerCallers;
    private readonly BankCaller[] bankCallers;
    private readonly ListCaller[] listCallers;
    private readonly LockCaller[] lockCallers;
    private readonly MachineCaller[] machineCallers;
    private readonly CompactCaller[] compactCallers;
    private readonly OnceWriter[] writers;
    private readonly WatchFollower[] watchers;
    private readonly CancellationTokenSource stopCalling = new();
    private readonly CancellationTokenSource stopWatching = new();
    private Task[] calling = [];
    private Task[] watching = [];

    private Work(LinkedCluster cluster, int seed)
    {
        this.cluster = cluster;
        var number = 0;
        T[] Many<T>(int count, Func<int, T> make) => [.. Enumerable.Range(0, count).Select(_ => make(++number))];
        registerCallers = Many(4, at => new RegisterCaller(cluster.Clients, at, seed, registers));
        bankCallers = Many(2, at => new BankCaller(cluster.Clients, at, seed));
        listCallers = Many(2, at => new ListCaller(cluster.Clients, at, seed, lists));
        lockCallers = Many(2, at => new LockCaller(cluster.Clients, at, seed, locks));
        watchers = Many(2, at => new WatchFollower(cluster.Client, at, watched));
        compactCallers = Many(1, at => new CompactCaller(cluster.Clients, at, seed, () => watchers.Min(watcher => watcher.UpTo)));
        writers = Many(3, at => new OnceWriter(at, [.. Enumerable.Range(0, cluster.Nodes).Select(node => cluster.Url((node + at) % cluster.Nodes))]));
        machineCallers = Many(3, at => new MachineCaller(cluster.Clients, at, seed, machineRegisters));
    }

    private IEnumerable<Caller> Callers =>
        [.. registerCallers, .. bankCallers, .. listCallers, .. lockCallers, .. machineCallers, .. compactCallers];

    /// <summary>The number of responses so far.</summary>
    public long Acknowledged => writers.Sum(writer => writer.Acknowledged) + Callers.Sum(caller => caller.Done);

    public static async Task<Work> BeginAsync(LinkedCluster cluster, int seed)
    {
        var work = new Work(cluster, seed);
        await BankCaller.OpenAsync(cluster.Client);
        work.calling =
        [
            .. work.Callers.Select(caller => Task.Run(() => caller.RunAsync(work.stopCalling.Token))),
            .. work.writers.Select(writer => Task.Run(() => writer.RunAsync(work.stopCalling.Token))),
        ];
        work.watching = [.. work.watchers.Select(watcher => Task.Run(() => watcher.RunAsync(work.stopWatching.Token)))];
        return work;
    }

    /// <summary>Waits until this many more requests were acknowledged. Fails at once if a client has seen a violation.</summary>
    public async Task ProgressAsync(int operations)
    {
        var enough = Acknowledged + operations;
        await cluster.UntilAsync(async () =>
        {
            await GoOnAsync(calling);
            await GoOnAsync(watching);
            return Acknowledged >= enough;
        });
    }

    /// <summary>Ends the faults: stops all clients, starts all nodes, compares them and checks every history. Returns a summary.</summary>
    public async Task<string> JudgeAsync()
    {
        await stopCalling.CancelAsync();
        await Task.WhenAll(calling);
        await cluster.ReadyAsync();
        foreach (var (at, caller) in machineCallers.Index())
        {
            await caller.DisposeAsync();
            await caller.CheckAsync(cluster.Clients[at % cluster.Nodes]);
        }

        var newest = 0L;
        for (var node = 0; node < cluster.Nodes; node++)
        {
            var from = cluster.Clients[node];
            for (var register = Math.Max(0, registers.Histories - 4); register < registers.Histories; register++)
                await registerCallers[0].ReadAsync(from, register);
            await bankCallers[0].CheckAsync(from);
            await listCallers[0].ReadAsync(from, lists.Epoch);
            foreach (var writer in writers)
                await writer.CheckAsync(from, $"on node {node + 1}");
            newest = Math.Max(newest, (await from.RangeAsync(new RangeOperation(KeyRange.All, CountOnly: true))).Revision.Value);
        }

        await cluster.UntilAsync(async () =>
        {
            await GoOnAsync(watching);
            return watchers.All(watcher => watcher.HasReached(newest));
        });
        await stopWatching.CancelAsync();
        await Task.WhenAll(watching);
        registers.Judge();
        machineRegisters.Judge();
        lists.Judge();
        Assert.Null(locks.Verify());
        foreach (var watcher in watchers)
            watcher.Judge();
        await SameEverywhereAsync();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Acknowledged} operations acknowledged, {Callers.Sum(caller => caller.Unknown)} unknown, {registers.Histories} register histories, {lists.Epoch + 1} list histories, revision {newest}; nothing lost.");
    }

    public async ValueTask DisposeAsync()
    {
        await stopCalling.CancelAsync();
        await stopWatching.CancelAsync();
        await Task.WhenAll([.. calling, .. watching]).WaitAsync(TimeSpan.FromSeconds(30))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var writer in writers)
            await writer.DisposeAsync();
        foreach (var caller in machineCallers)
            await caller.DisposeAsync();
        stopCalling.Dispose();
        stopWatching.Dispose();
    }

    // No client may end before it is told to. One that did says why.
    private static async Task GoOnAsync(Task[] tasks)
    {
        if (Array.Find(tasks, task => task.IsCompleted) is { } ended)
        {
            await ended;
            Assert.Fail("A client or a watcher ended by itself.");
        }
    }

    // Leases may expire while the nodes are read one after the other, so all are read at one revision.
    private async Task SameEverywhereAsync()
    {
        var first = await cluster.Clients[0].RangeAsync(new RangeOperation(KeyRange.All));
        for (var node = 1; node < cluster.Nodes; node++)
        {
            var here = await cluster.Clients[node].RangeAsync(new RangeOperation(KeyRange.All, Revision: first.Revision));
            Assert.Equal(first.KeyValues.Select(Spelled), here.KeyValues.Select(Spelled));
        }
    }

    private static string Spelled(KeyValue pair) =>
        $"{Convert.ToHexString(pair.Key.Span)} = {Convert.ToHexString(pair.Value.Span)} at {pair.ModRevision}, since {pair.CreateRevision}, version {pair.Version}, lease {pair.Lease}";
}
