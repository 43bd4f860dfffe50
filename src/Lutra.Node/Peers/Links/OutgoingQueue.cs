using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// Queues frames for one connection. The loop adds frames; each finished write starts the next without the loop. One write is in flight at
/// a time.
/// </summary>
internal sealed class OutgoingQueue(PeerOptions options)
{
    private readonly Lock gate = new();
    private readonly LaneBuffer[] lanes = [new(), new(), new()];
    private IConnection? connection;
    private ByteWriter? inFlight;
    private int inFlightBytes;
    private bool isClosed;

    public long SentBytes { get; private set; }

    public long DroppedFrames { get; private set; }

    public long QueuedBytes
    {
        get
        {
            lock (gate)
                return lanes[0].Bytes + lanes[1].Bytes + lanes[2].Bytes + inFlightBytes;
        }
    }

    public bool IsEmpty => QueuedBytes == 0;

    public long BytesIn(Lane lane)
    {
        lock (gate)
            return lanes[(int)lane].Bytes;
    }

    public void Attach(IConnection opened)
    {
        lock (gate)
            connection = opened;
    }

    /// <summary>False if the lane is full or the connection is closed.</summary>
    public bool TryAdd(PeerFrame frame) => TryAdd(Lanes.Of(frame), frame, PeerFrameCodec.Write);

    /// <inheritdoc cref="TryAdd(PeerFrame)"/>
    public bool TryAddHello(Hello hello) => TryAdd(Lane.Urgent, hello, HelloCodec.Write);

    public void AddRefused(PeerRefusal refusal, Hello? sender) =>
        TryAdd(Lane.Urgent, (refusal, sender), static (writer, frame) => HelloCodec.WriteRefused(writer, frame.refusal, frame.sender));

    public void AddPing(ulong token) => TryAdd(Lane.Urgent, token, static (writer, token) => HelloCodec.WritePing(writer, FrameKind.Ping, token));

    public void AddPong(ulong token) => TryAdd(Lane.Urgent, token, static (writer, token) => HelloCodec.WritePing(writer, FrameKind.Pong, token));

    /// <summary>Starts a write if none is in flight.</summary>
    public void Flush()
    {
        IConnection? to;
        ByteWriter? next;
        lock (gate)
        {
            if (connection is null || inFlight is not null || isClosed)
                return;

            to = connection;
            next = TakeNext();
        }

        if (next is not null)
            to.Send(next.WrittenMemory);
    }

    /// <summary>Called by the network from any thread.</summary>
    public void Sent(int bytes)
    {
        lock (gate)
        {
            SentBytes += bytes;
            inFlightBytes -= bytes;
            if (inFlightBytes > 0)
                return;

            inFlight?.Release();
            inFlight = null;
        }

        Flush();
    }

    /// <summary>
    /// Drops all waiting frames. A buffer in flight is left to the garbage collector, because the network may still read it.
    /// </summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            foreach (var lane in lanes)
                lane.Clear();
        }
    }

    private bool TryAdd<T>(Lane lane, T frame, Action<ByteWriter, T> write)
    {
        lock (gate)
        {
            var waiting = lanes[(int)lane];
            if (isClosed || waiting.Bytes >= (lane == Lane.Bulk ? options.BulkQueueBytesMax : options.QueueBytesMax))
            {
                CoveragePoints.FrameDropped.Hit();
                DroppedFrames++;
                return false;
            }

            var writer = waiting.Open;
            var before = writer.Length;
            write(writer, frame);
            waiting.Added(writer.Length - before);
            return true;
        }
    }

    private ByteWriter? TakeNext()
    {
        foreach (var lane in lanes)
        {
            if (lane.Take() is { } taken)
            {
                inFlightBytes = taken.Length;
                return inFlight = taken;
            }
        }

        return null;
    }
}
