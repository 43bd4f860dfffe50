using System.Buffers;
using Lutra.Client.Grpc;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Watches;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Watches;
using Lutra.Server.Etcd.Wire;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// A watch as a remote client sees it: one of several on an etcd stream, encoded by the server, with fragments and progress, and
/// reassembled by the client.
/// </summary>
internal sealed class StreamedWatch
{
    private const long Id = 7;
    private const long OtherId = 3;

    private static readonly ReplyHeader header = new(1, 1, 0, 1);

    private readonly Messages replies = new();
    private readonly Queue<StreamWatch> ready = new();
    private readonly Queue<WatchBatch> whole = new();
    private readonly RunningReplica replica;
    private readonly WatchSender sender;
    private readonly IWatchMemory memory;
    private readonly Action signal;
    private readonly WatchFragments parts;
    private bool isProgressRequested;

    /// <param name="first">The first revision that it should deliver.</param>
    /// <param name="isParted">Whether a response may be split into fragments.</param>
    /// <param name="messageSizeBytesMax">The size above which it is split.</param>
    /// <param name="memory">The account of the connection.</param>
    /// <param name="signal">Called when there may be something to take.</param>
    public StreamedWatch(
        RunningReplica replica, WatchOperation watch, long first, bool isParted, int messageSizeBytesMax, IWatchMemory memory, Action signal)
    {
        this.replica = replica;
        this.memory = memory;
        this.signal = signal;
        parts = new WatchFragments(new Revision(first - 1));
        sender = new WatchSender(replies, revision => header with { Revision = revision.Value }, messageSizeBytesMax);
        try
        {
            Add(new StreamWatch(Id, wantsProgress: true, isParted, BecameReady), watch with { From = new Revision(first) });
            Add(new StreamWatch(OtherId, wantsProgress: false, !isParted, BecameReady), new WatchOperation(KeyRange.Prefix(WatchWorkload.Prefix)));
        }
        catch
        {
            sender.Close();
            throw;
        }
    }

    /// <summary>The client asks for progress.</summary>
    public void AskProgress()
    {
        isProgressRequested = true;
        signal();
    }

    /// <summary>
    /// Takes one whole revision; one without changes reports progress. Null: nothing now. Throws <see cref="LutraException"/> if the
    /// revision was compacted.
    /// </summary>
    public WatchBatch? TryTake()
    {
        var worked = true;
        while (whole.Count == 0 && worked)
        {
            worked = Tell();
            Read();
        }

        return whole.TryDequeue(out var batch) ? batch : null;
    }

    public void Close() => sender.Close();

    private void Add(StreamWatch watch, WatchOperation operation)
    {
        operation = operation with { AllowPartialRevisions = true };
        var guard = new CorruptionGuard(_ => false, _ => { });
        watch.Open(signal => new WatchReader(replica.Watches.Open(operation, operation.From, signal, memory), guard));
        sender.Add(watch);
        watch.Signal();
    }

    private void BecameReady(StreamWatch watch)
    {
        ready.Enqueue(watch);
        signal();
    }

    // As the server does: each watch in turn, and progress after all events.
    private bool Tell()
    {
        var worked = false;
        for (var turns = ready.Count; turns > 0 && ready.TryDequeue(out var watch); turns--)
        {
            watch.ClearSignal();
            if (!watch.IsClosed)
                worked |= SendEvents(watch);
        }

        if (!isProgressRequested || ready.Count > 0)
            return worked;
        isProgressRequested = false;
        sender.RequestProgress(Revision.None);
        return worked | sender.SendStreamProgress() | sender.SendWatchProgress();
    }

    // Without an account and a socket nothing waits, so the task is complete.
    private bool SendEvents(StreamWatch watch)
    {
        sender.UnflushedBytes = 0;
        return sender.SendEventsAsync(watch, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }

    private void Read()
    {
        foreach (var message in replies.TakeAll())
        {
            var response = V3.WatchResponse.Parser.ParseFrom(message.WrittenSpan);
            if (response.WatchId == OtherId)
                continue;
            if (response.Canceled)
                throw new LutraException(LutraError.Compacted, $"Compacted at {response.CompactRevision}.");
            if (parts.Take(response) is { } batch)
                whole.Enqueue(batch);
        }
    }

    private sealed class Messages : MessageWriter
    {
        public override void Abort() => throw new LutraException(LutraError.Unavailable, "The server reset the stream.");

        private readonly List<ArrayBufferWriter<byte>> written = [];

        public override IBufferWriter<byte> Begin(int sizeBytes)
        {
            written.Add(new ArrayBufferWriter<byte>(Math.Max(sizeBytes, 1)));
            return written[^1];
        }

        public override ValueTask<bool> FlushAsync(CancellationToken cancellationToken) => ValueTask.FromResult(true);

        public ArrayBufferWriter<byte>[] TakeAll()
        {
            ArrayBufferWriter<byte>[] all = [.. written];
            written.Clear();
            return all;
        }
    }
}
