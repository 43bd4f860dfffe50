using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>
/// One API server's watch of one kind. It resumes after its last event when the stream breaks, and lists again if that revision has been
/// compacted.
/// </summary>
/// <param name="table">The objects at <paramref name="revision"/>.</param>
internal sealed class WatchCache(StoreClient client, ObjectTable table, long revision, CacheLists lists, Measurements measured, RunTasks tasks)
{
    private static readonly TimeSpan BetweenRequests = TimeSpan.FromMilliseconds(100);
    private static readonly WatchRequest ProgressRequest = new() { ProgressRequest = new WatchProgressRequest() };
    private static readonly WatchResponse Delivery = new();

    private readonly Lock gate = new();
    private readonly List<(long Revision, TaskCompletionSource Reached)> waiting = [];
    private EventCheck check = new(table, revision);
    private Func<Task> stop = () => Task.CompletedTask;
    private volatile GrpcStream<WatchResponse>? stream;
    private volatile bool isListing;

    public ObjectKind Kind { get; } = table.Kind;

    public StoreClient Client => client;

    /// <summary>Whether it lists because its revision was compacted.</summary>
    public bool IsListing => isListing;

    public (long Revision, long Digest) State
    {
        get
        {
            lock (gate)
                return (check.Revision, check.Digest);
        }
    }

    /// <summary>Returns when the store has created the watch, or the run has failed.</summary>
    public Task StartAsync()
    {
        var stopping = CancellationTokenSource.CreateLinkedTokenSource(tasks.Token);
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var following = tasks.ObserveAsync(FollowAsync(created, stopping.Token));
        stop = async () =>
        {
            await stopping.CancelAsync();
            await following;
            stopping.Dispose();
        };
        return Task.WhenAny(created.Task, following);
    }

    public Task StopAsync() => Interlocked.Exchange(ref stop, () => Task.CompletedTask)();

    /// <summary>Notes that a list has shown the cache to be current at this revision.</summary>
    public void Confirm(long listed)
    {
        lock (gate)
            check.Progress(listed);
    }

    /// <summary>Requests progress notifications until the watch has reached a revision. Returns false if the time runs out first.</summary>
    public async Task<bool> ReachAsync(long wanted, TimeSpan limit)
    {
        var started = Stopwatch.GetTimestamp();
        var waiter = (Revision: wanted, Reached: new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (gate)
        {
            if (check.Revision >= wanted)
                return true;
            waiting.Add(waiter);
        }

        while (!waiter.Reached.Task.IsCompleted && Stopwatch.GetElapsedTime(started) < limit && !tasks.Token.IsCancellationRequested)
        {
            if (stream is { } open)
                await open.SendAsync(ProgressRequest, tasks.Token);
            await waiter.Reached.Task.WaitAsync(BetweenRequests, tasks.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (gate)
            waiting.Remove(waiter);
        tasks.Token.ThrowIfCancellationRequested();
        return waiter.Reached.Task.IsCompleted;
    }

    private async Task FollowAsync(TaskCompletionSource created, CancellationToken stopping)
    {
        var take = Take;
        while (true)
        {
            var isCompacted = false;
            await using (var opened = await client.RepeatAsync((channel, ending) => OpenAsync(channel, ending, stopping), isLong: false, stopping))
            {
                stream = opened;
                created.TrySetResult();
                try
                {
                    WatchResponse? response;
                    do
                        response = await opened.ReadAsync(take, stopping);
                    while (response is { Canceled: false, CompactRevision: 0 });
                    isCompacted = response?.CompactRevision > 0;
                }
                catch (GrpcException)
                {
                    // Opening it again finds out whether the member is gone.
                }

                stream = null;
            }

            stopping.ThrowIfCancellationRequested();
            measured.Count(isCompacted ? Tally.WatchesCompacted : Tally.WatchesResumed);
            await (isCompacted ? ListAsync(stopping) : Task.Delay(BetweenRequests, stopping));
        }
    }

    private async ValueTask<GrpcStream<WatchResponse>> OpenAsync(GrpcChannel channel, CancellationToken ending, CancellationToken stopping)
    {
        var opened = channel.Open("etcdserverpb.Watch/Watch", WatchResponse.Parser, GrpcMetadata.LeaderRequired, stopping);
        try
        {
            var create = new WatchCreateRequest { Key = Kind.Start, RangeEnd = Kind.End, StartRevision = State.Revision + 1, PrevKv = true, ProgressNotify = true };
            await opened.SendAsync(new WatchRequest { CreateRequest = create }, ending);
            return await opened.ReadAsync(ending) switch
            {
                { Created: true, Canceled: false } => opened,
                { Canceled: true } refusal => throw GrpcErrors.OfReason(refusal.CancelReason, "The store"),
                _ => throw new GrpcException(GrpcException.Unavailable, "The server did not create the watch."),
            };
        }
        catch
        {
            await opened.DisposeAsync();
            throw;
        }
    }

    // Only a response without events is worth parsing into objects.
    private WatchResponse Take(ReadOnlyMemory<byte> message)
    {
        lock (gate)
        {
            var events = CheckEvents(message);
            var response = events > 0 ? Delivery : WatchResponse.Parser.ParseFrom(message.Span);
            if (response is { Canceled: false, CompactRevision: 0, Header: { } progress })
                check.Progress(progress.Revision);
            measured.Count(Tally.WatchEvents, events);
            foreach (var (wanted, reached) in waiting)
            {
                if (wanted <= check.Revision)
                    reached.TrySetResult();
            }

            return response;
        }
    }

    private int CheckEvents(ReadOnlyMemory<byte> message)
    {
        var events = 0;
        var reader = new ProtoReader(message);
        try
        {
            while (reader.Next(out var type) is > 0 and var field)
            {
                if (field != WatchResponse.EventsFieldNumber)
                {
                    reader.Skip(type);
                    continue;
                }

                events++;
                if (check.Apply(KeyEvent.Parse(reader.Bytes(type))) is { } fault)
                    measured.Fault(fault);
            }
        }
        catch (Server.Etcd.Grpc.GrpcException)
        {
            throw new LutraException(LutraError.Corrupt, $"The store sent a malformed message to a watch of {Kind.Name}.");
        }

        return events;
    }

    private async Task ListAsync(CancellationToken stopping)
    {
        isListing = true;
        var (listed, at) = await lists.ListLatestAsync(client, Kind, stopping);
        lock (gate)
            check = new EventCheck(listed, at);
        isListing = false;
    }
}
