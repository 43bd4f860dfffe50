using Google.Protobuf;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Workloads;

internal abstract class BenchWorkload(BenchPlan plan) : IAsyncDisposable
{
    protected const string PutMethod = "etcdserverpb.KV/Put";
    protected const string RangeMethod = "etcdserverpb.KV/Range";
    protected const string TxnMethod = "etcdserverpb.KV/Txn";

    protected BenchPlan Plan => plan;

    /// <summary>Latencies that the workload measures itself, or null if the workers' own times count.</summary>
    public virtual LatencyHistogram? Observed => null;

    /// <summary>Runs once, before the warm-up.</summary>
    public virtual Task PrepareAsync(IReadOnlyList<BenchWorker> workers, Action<long, long> progress, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Runs one operation. An exception counts as an error.</summary>
    public abstract ValueTask StepAsync(BenchWorker worker, CancellationToken cancellationToken);

    /// <summary>Called when the warm-up ends: discards what was measured so far.</summary>
    public virtual void BeginCounting()
    {
    }

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected static ByteString Key(int number) => ByteString.CopyFromUtf8($"bench/{number:d8}");

    protected ByteString AnyKey(BenchWorker worker) => Key(worker.Random.Next(plan.Keys));

    protected static async ValueTask PutAsync(BenchWorker worker, ByteString key, CancellationToken cancellationToken) => await worker.Channel.CallAsync(
        PutMethod, new PutRequest { Key = key, Value = UnsafeByteOperations.UnsafeWrap(worker.NextValue()) }, PutResponse.Parser, cancellationToken);

    /// <summary>Writes every key as often as the plan says, in rounds over all keys.</summary>
    protected Task FillAsync(IReadOnlyList<BenchWorker> workers, Action<long, long> progress, CancellationToken cancellationToken)
    {
        var next = -1L;
        var puts = (long)plan.Keys * plan.Versions;
        return Task.WhenAll(workers.Select(worker => Task.Run(
            async () =>
            {
                for (var number = Interlocked.Increment(ref next); number < puts; number = Interlocked.Increment(ref next))
                {
                    await PutAsync(worker, Key((int)(number % plan.Keys)), cancellationToken);
                    if (number % 1000 == 0)
                        progress(number, puts);
                }
            },
            cancellationToken)));
    }
}
