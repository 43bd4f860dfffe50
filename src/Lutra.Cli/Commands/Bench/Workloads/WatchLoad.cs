using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Workloads;

/// <summary>
/// Workers put keys that all watchers follow. Measures the time from sending a put to receiving its event, for each watcher.
/// </summary>
internal sealed class WatchLoad(BenchPlan plan) : BenchWorkload(plan)
{
    /// <summary>Watches per gRPC call, as in etcd's client.</summary>
    private const int WatchesPerCall = 100;

    private readonly Lock gate = new();
    private readonly CancellationTokenSource ending = new();
    private readonly List<Task> following = [];
    private LatencyHistogram observed = new();

    public override LatencyHistogram Observed
    {
        get
        {
            lock (gate)
                return observed;
        }
    }

    public override async Task PrepareAsync(IReadOnlyList<BenchWorker> workers, Action<long, long> progress, CancellationToken cancellationToken)
    {
        for (var begun = 0; begun < Plan.Watchers; begun += WatchesPerCall)
        {
            var count = Math.Min(WatchesPerCall, Plan.Watchers - begun);
            var call = workers[begun / WatchesPerCall % workers.Count].Channel.Open("etcdserverpb.Watch/Watch", WatchResponse.Parser, ending.Token);
            for (var at = 0; at < count; at++)
            {
                await call.SendAsync(
                    new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("bench/"), RangeEnd = ByteString.CopyFromUtf8("bench0") } },
                    cancellationToken);
            }

            for (var created = 0; created < count;)
            {
                var response = await call.ReadAsync(cancellationToken) ?? throw new GrpcException(GrpcException.Unavailable, "The server closed the watch stream.");
                created += response.Created ? 1 : 0;
            }

            following.Add(Task.Run(() => FollowAsync(call), CancellationToken.None));
            progress(begun + count, Plan.Watchers);
        }
    }

    public override async ValueTask StepAsync(BenchWorker worker, CancellationToken cancellationToken)
    {
        var value = worker.NextValue();
        BinaryPrimitives.WriteInt64LittleEndian(value, Stopwatch.GetTimestamp());
        await worker.Channel.CallAsync(
            PutMethod, new PutRequest { Key = AnyKey(worker), Value = UnsafeByteOperations.UnsafeWrap(value) }, PutResponse.Parser, cancellationToken);
    }

    public override void BeginCounting()
    {
        lock (gate)
            observed = new LatencyHistogram();
    }

    public override async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        await Task.WhenAll(following);
        ending.Dispose();
        await base.DisposeAsync();
    }

    private async Task FollowAsync(GrpcStream<WatchResponse> call)
    {
        try
        {
            while (await call.ReadAsync(ending.Token) is { } told)
            {
                lock (gate)
                {
                    foreach (var change in told.Events)
                        observed.Add(Stopwatch.GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span)));
                }
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or GrpcException)
        {
            // The run has ended, or the server has gone. In that case the puts fail as well.
        }
        finally
        {
            await call.DisposeAsync();
        }
    }
}
