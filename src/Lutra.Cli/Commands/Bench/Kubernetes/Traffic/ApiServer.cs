using System.Diagnostics;
using Google.Protobuf;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>The connections and caches of one API server, and the reads that it sends by itself.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private static readonly TimeSpan FreshnessLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ObjectKind, StoreClient> clients;
    private readonly (WatchCache Cache, ObjectTable Acknowledged)[] caches;
    private readonly CacheLists lists;
    private readonly KubernetesPlan plan;
    private readonly Measurements measured;
    private readonly RunTasks tasks;
    private readonly bool hasProgress;
    private Task listing = Task.CompletedTask;
    private volatile bool isRelisting;

    /// <param name="revision">The store holds the objects at this revision.</param>
    /// <param name="hasProgress">Whether the store's progress notifications can be trusted.</param>
    public ApiServer(int number, KubernetesPlan plan, StoreAccess access, ClusterObjects objects, long revision, bool hasProgress, Measurements measured, RunTasks tasks)
    {
        (this.plan, this.hasProgress, this.measured, this.tasks) = (plan, hasProgress, measured, tasks);
        lists = new CacheLists(plan, measured);
        clients = objects.Cached.Select(table => table.Kind).Append(objects.Events).Index()
            .ToDictionary(kind => kind.Item, kind => new StoreClient(access, plan.Patience, measured, number + kind.Index));
        caches = [.. objects.Cached.Select(table => (new WatchCache(clients[table.Kind], table.Copy(), revision, lists, measured, tasks), table))];
    }

    public StoreClient ClientOf(ObjectKind kind) => clients[kind];

    public Task StartAsync() => Task.WhenAll(caches.Select(each => each.Cache.StartAsync()));

    public async Task CheckHealthAsync(long intended)
    {
        var client = caches[^1].Cache.Client;
        await client.RevisionAsync(ByteString.CopyFromUtf8($"{plan.Prefix}health"), tasks.Token);
        measured.Time(RequestKind.Health, intended);
        await client.StatusAsync(tasks.Token);
    }

    /// <summary>What a consistent list from the cache needs of the store. An API server that is filling its caches serves none.</summary>
    public async Task ListFromCacheAsync(ObjectKind kind, long intended)
    {
        var cache = caches.First(each => each.Cache.Kind == kind).Cache;
        if (isRelisting || cache.IsListing)
            return;
        await RefreshAsync(cache);
        if (!isRelisting)
            measured.Time(RequestKind.FreshCache, intended);
    }

    /// <summary>Compares every cache with a full list, unless a check or a relist is in progress. Only the schedule's thread calls it.</summary>
    /// <param name="isOver">Ends the check after the current page.</param>
    public Task CheckCachesAsync(Func<bool> isOver)
    {
        if (listing.IsCompleted)
            return listing = CheckAllAsync(isOver);
        if (!isRelisting)
            measured.Count(Tally.CacheChecksOmitted);
        return Task.CompletedTask;
    }

    /// <summary>As at a restart: ends the watches, lists every kind, and watches from the lists' revisions. Only the schedule's thread calls it.</summary>
    public Task RelistAsync()
    {
        // A restart ends a check that is in progress.
        isRelisting = true;
        return listing = RelistAllAsync(listing);
    }

    /// <summary>After the last write: waits until each cache has caught up, and compares it with what the store has acknowledged.</summary>
    public Task SettleAsync() => Task.WhenAll(caches.Select(each => SettleAsync(each.Cache, each.Acknowledged.Digest)));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(caches.Select(each => each.Cache.StopAsync()));
        foreach (var client in clients.Values)
            client.Dispose();
    }

    private async Task RefreshAsync(WatchCache cache) => await cache.ReachAsync(await cache.Client.RevisionAsync(cache.Kind.Start, tasks.Token), FreshnessLimit);

    private async Task CheckAllAsync(Func<bool> isOver)
    {
        var started = Stopwatch.GetTimestamp();
        var isComplete = true;
        foreach (var (cache, _) in caches.TakeWhile(_ => isComplete || !(isOver() || isRelisting)))
        {
            if (hasProgress)
                await RefreshAsync(cache);
            isComplete &= await CompareAsync(cache, () => isOver() || isRelisting);
        }

        if (isComplete)
            measured.Time(RequestKind.CacheCheck, started);
    }

    private async Task RelistAllAsync(Task check)
    {
        await check;
        var started = Stopwatch.GetTimestamp();
        var areComplete = await Task.WhenAll(caches.Select(async each =>
        {
            // A list at the revision at which the watch ends leaves no event unchecked.
            if (hasProgress)
                await RefreshAsync(each.Cache);
            await each.Cache.StopAsync();
            var isComplete = await CompareAsync(each.Cache, () => false);
            await each.Cache.StartAsync();
            return isComplete;
        }));
        if (areComplete.All(isComplete => isComplete))
            measured.Time(RequestKind.Relist, started);
        isRelisting = false;
    }

    // Without progress notifications a cache's revision can be very old. The list is then a current one, which only a constant kind equals.
    private async Task<bool> CompareAsync(WatchCache cache, Func<bool> isStopped)
    {
        var (revision, digest) = cache.State;
        if (!hasProgress)
            revision = await cache.Client.RevisionAsync(cache.Kind.Start, tasks.Token);
        var listed = new ObjectTable(cache.Kind, keepsStates: false);
        if (!await lists.ListAsync(cache.Client, listed, revision, isStopped, tasks.Token))
            return false;
        if (!hasProgress && cache.Kind.IsWritten)
            return true;
        if (listed.Digest != digest)
            measured.Fault($"the list of {cache.Kind.Name} at revision {revision} differs from the result of the watch's events");
        cache.Confirm(revision);
        return true;
    }

    private async Task SettleAsync(WatchCache cache, long acknowledged)
    {
        var last = await cache.Client.RevisionAsync(cache.Kind.Start, tasks.Token);
        var (seen, advanced) = (cache.State.Revision, Stopwatch.GetTimestamp());
        while (hasProgress ? !await cache.ReachAsync(last, BetweenLooks) : cache.State.Digest != acknowledged)
        {
            if (cache.State.Revision > seen || cache.IsListing)
                (seen, advanced) = (cache.State.Revision, Stopwatch.GetTimestamp());
            if (Stopwatch.GetElapsedTime(advanced) > plan.Patience)
            {
                measured.Fault($"a watch of {cache.Kind.Name} stays at revision {seen}, but the store is at {last}");
                return;
            }

            if (!hasProgress)
                await Task.Delay(BetweenLooks, tasks.Token);
        }

        if (cache.State.Digest != acknowledged)
            measured.Fault($"a watch of {cache.Kind.Name} has reached revision {last}, but events of acknowledged writes are missing");
    }
}
