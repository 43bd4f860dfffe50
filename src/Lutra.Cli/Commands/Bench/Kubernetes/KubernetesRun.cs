using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

namespace Lutra.Cli.Commands.Bench.Kubernetes;

/// <summary>One run: <see cref="FillAsync"/>, then <see cref="MeasureAsync"/>.</summary>
internal sealed class KubernetesRun : IDisposable
{
    private const int BacklogMax = 100_000;

    private static readonly TimeSpan BetweenHealthChecks = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BetweenCacheLists = TimeSpan.FromSeconds(1);

    private readonly KubernetesPlan plan;
    private readonly StoreAccess access;
    private readonly StoreGuard guard;
    private readonly ClusterObjects objects;
    private readonly EventWriter events;
    private readonly StoreClient own;
    private readonly RunTasks tasks;
    private readonly Measurements measured = new();
    private readonly Schedule schedule = new();
    private readonly List<ApiServer> servers = [];
    private readonly List<Interval> intervals = [];
    private Task relist = Task.CompletedTask;
    private volatile bool isOver;

    public KubernetesRun(KubernetesPlan plan, ILutraClient client, StoreAccess access, CancellationToken cancellationToken)
    {
        (this.plan, this.access) = (plan, access);
        guard = new StoreGuard(client, plan);
        objects = new ClusterObjects(plan);
        events = new EventWriter(plan, objects.Events, measured);
        tasks = new RunTasks(plan.Nodes + BacklogMax, cancellationToken);

        // What happens before and after the traffic is not measured.
        own = new StoreClient(access, plan.Patience, new Measurements(), 0);
    }

    /// <param name="show">Runs the writes and shows their progress; receives the number of objects to write.</param>
    public async Task<FillResult> FillAsync(Func<long, Func<Action<double>, Task<long>>, Task<long>> show)
    {
        var started = Stopwatch.GetTimestamp();
        await guard.ClaimAsync(tasks.Token);
        var fill = new Fill(own, plan, objects, events, tasks.Token);
        await fill.ReadAsync();
        var written = await show(fill.Missing, fill.WriteAsync);
        return new FillResult(fill.Reused, written, fill.ValueBytes, Stopwatch.GetElapsedTime(started));
    }

    /// <param name="progress">Called on the schedule's thread.</param>
    public async Task<KubernetesResult> MeasureAsync(Action<Interval> progress)
    {
        var version = new StoreVersion((await own.StatusAsync(tasks.Token)).Version);
        var eventsBefore = await events.CountAsync(own, tasks.Token);
        var revision = await own.RevisionAsync(objects.Leases.Kind.Start, tasks.Token);
        KubernetesResult result;
        try
        {
            for (var number = 0; number < plan.ApiServers; number++)
            {
                servers.Add(new ApiServer(number, plan, access, objects, revision, version.HasProgress, measured, tasks));
                await servers[number].StartAsync();
            }

            Plan(revision, version, progress);
            var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
            await tasks.ObserveAsync(schedule.RunAsync(plan.Length, () => !relist.IsCompleted, tasks.Token));
            isOver = true;
            await tasks.DrainAsync();
            result = new KubernetesResult(measured, version, Stopwatch.GetElapsedTime(started), intervals, schedule.Lag, Environment.CpuUsage.TotalTime - cpu, null);
            EndInterval(result.Elapsed);
            await tasks.ObserveAsync(SettleAsync());
        }
        finally
        {
            await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));
        }

        return result with { EndedBy = tasks.ReasonOfEnd() };

        async Task SettleAsync()
        {
            var expired = eventsBefore + measured[RequestKind.Event].Count - await events.CountAsync(own, tasks.Token);
            await Task.WhenAll(servers.Select(server => server.SettleAsync()));
            result = result with { EventsExpired = expired, StoreBytes = (await own.StatusAsync(tasks.Token)).DbSize };
        }
    }

    public void Dispose()
    {
        own.Dispose();
        tasks.Dispose();
    }

    private void Plan(long revision, StoreVersion version, Action<Interval> progress)
    {
        new Kubelets(plan, objects, servers, measured, tasks).AddTo(schedule);
        if (plan.IsBusy)
            new PodChurn(plan, objects, servers, events, measured, tasks).AddTo(schedule);
        if (plan.Compacts != false)
            new Compactor(objects.Compaction, servers, guard, revision, measured, tasks).AddTo(schedule, plan.Round);
        if (plan.ChecksCaches)
            EachServer(plan.Round, (server, _) => server.CheckCachesAsync(() => isOver));
        if (plan.Relists)
            schedule.Add(plan.Length / 2, TimeSpan.MaxValue, (_, _) => tasks.Add(relist = servers[0].RelistAsync()));
        EachServer(BetweenHealthChecks, (server, intended) => server.CheckHealthAsync(intended));
        EachServer(plan.Minute, CountAsync);
        foreach (var table in version.HasProgress ? [objects.Leases, objects.Nodes, objects.Pods, .. objects.Quiet.Take(1)] : Array.Empty<ObjectTable>())
            EachServer(BetweenCacheLists, (server, intended) => server.ListFromCacheAsync(table.Kind, intended));
        var length = TimeSpan.FromSeconds(Math.Ceiling(plan.Minute.TotalSeconds));
        schedule.Add(length, length, (turn, _) => progress(EndInterval(length * (turn + 1))));
    }

    // The servers' timers are spread evenly over the period.
    private void EachServer(TimeSpan period, Func<ApiServer, long, Task> work) =>
        schedule.Add(period / servers.Count / 2, period / servers.Count, (turn, intended) => tasks.Add(work(servers[(int)(turn % servers.Count)], intended)));

    private async Task CountAsync(ApiServer server, long intended)
    {
        await events.CountAsync(server.ClientOf(objects.Events), tasks.Token);
        measured.Time(RequestKind.Count, intended);
    }

    private Interval EndInterval(TimeSpan end)
    {
        var writes = measured.TakeRecentWrites();
        intervals.Add(new Interval(end, writes.Count, writes.Percentile(0.99), writes.MaxMicros));
        return intervals[^1];
    }
}
