using System.Diagnostics.CodeAnalysis;
using Lutra.Abstractions.Threading;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Http2.Hpack;

namespace Lutra.Server.Transport.Http2;

/// <summary>One request and its response. A subclass is its handler.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A token source without timer or link holds nothing to dispose of.")]
internal abstract class Http2Stream : IPoolWork
{
    /// <summary>Smaller buffers are part of the overhead.</summary>
    public const int ChargeStepBytes = 1024;

    // The objects of a stream and its handler.
    private const int OverheadBytes = 4 * 1024;

    private readonly CancellationTokenSource aborted = new();
    private bool hasTakenFlush;

    protected Http2Stream(Http2Connection connection, RequestHead head)
    {
        (Connection, Head) = (connection, head);
        Windows = connection.Flow.Open(head.Stream);
        Body = new RequestBody(connection, this);
        ChargedBytes = ChargeFor(head);
    }

    public int Id => Head.Stream;

    public Http2Connection Connection { get; }

    public RequestHead Head { get; }

    public RequestBody Body { get; }

    public StreamOutput Response { get; } = new();

    public FlowControl.StreamWindows Windows { get; }

    /// <summary>Cancelled when either side has reset the stream, or the connection has ended.</summary>
    public CancellationToken Aborted => aborted.Token;

    /// <summary>Whether the client may finish its request after the response has ended. Otherwise the stream is reset at once.</summary>
    public virtual bool Lingers => false;

    public virtual bool IsLongRunning => false;

    /// <summary>What the client's account is charged for it. This and the next two properties are guarded by the connection's lock.</summary>
    public int ChargedBytes { get; private set; }

    public bool IsClosed { get; set; }

    public bool HasHandlerEnded { get; set; }

    /// <summary>Whether the handler returns as soon as it has ended its response, so that its thread can then send that.</summary>
    protected virtual bool ReturnsAfterResponse => false;

    /// <summary>Whether the handler does so little before it waits that it may start on the thread that reads the connection.</summary>
    protected virtual bool StartsInline => false;

    public static int ChargeFor(RequestHead head) => OverheadBytes + (sizeof(char) * head.SizeBytes);

    /// <summary>Starts the handler. Called once, without the lock.</summary>
    public void Start()
    {
        if (aborted.IsCancellationRequested || (StartsInline && Body.IsComplete))
            _ = RunAsync();
        else
            Boundary.Queue(this);
    }

    /// <summary>Sends a part of the response, and waits while the client is too slow. Returns false if the stream was reset.</summary>
    /// <param name="headers">Given with the first part.</param>
    /// <param name="data">Emptied. The caller has reserved its memory if it is large.</param>
    public ValueTask<bool> SendAsync(HeaderField[]? headers, SegmentedBuffer data, CancellationToken cancellationToken)
    {
        bool flushesHere;
        ValueTask<bool> drained;
        lock (Connection.Gate)
        {
            // A short message that is alone on its connection, such as the event of a single watch, has nothing to share a packet with.
            flushesHere = IsLongRunning && Connection.Streams.Count == 1 && data.Length <= StreamOutput.UnsentBytesMax
                && Connection.Output.TryTakeFlush();
            Send(headers, data);
            drained = Response.DrainAsync(cancellationToken);
        }

        if (flushesHere)
            Connection.Output.Flush();
        return drained;
    }

    /// <summary>Sends the rest of the response.</summary>
    public void End(HeaderField[]? headers, SegmentedBuffer? data = null, HeaderField[]? trailers = null)
    {
        lock (Connection.Gate)
        {
            // No other response could share the packet, so waking a thread to send it would gain nothing.
            if (ReturnsAfterResponse && Connection.Streams.Count - Connection.Streams.LongRunning == 1)
                hasTakenFlush |= Connection.Output.TryTakeFlush();
            (Response.Trailers, Response.IsComplete) = (trailers, true);
            Send(headers, data);
        }
    }

    /// <summary>Resets the stream and drops what was not sent.</summary>
    public void Abort()
    {
        lock (Connection.Gate)
            Connection.Streams.Reset(this, Http2Error.InternalError);
    }

    /// <summary>Cancels <see cref="Aborted"/>. Its callbacks run on the thread pool, and so not under the lock.</summary>
    public void CancelHandler() => _ = aborted.CancelAsync();

    /// <summary>Makes the charge match what the stream holds now. Needs the lock.</summary>
    public void UpdateCharge()
    {
        var unsentBytes = HasHandlerEnded ? Response.Data.Length : Math.Min(Response.Data.Length, AdmissionLimits.SmallBytes);
        var buffered = Body.UnreservedBytes + unsentBytes;
        var bytes = IsClosed && HasHandlerEnded ? 0 : ChargeFor(Head) + (buffered & -ChargeStepBytes);
        if (bytes != ChargedBytes)
            Connection.Client.Charge(bytes - ChargedBytes);
        ChargedBytes = bytes;
    }

    void IPoolWork.Run() => _ = RunAsync();

    /// <summary>Reads the request and sends the response. If it does not end the response, the stream is reset.</summary>
    protected abstract Task HandleAsync();

    private async Task RunAsync()
    {
        try
        {
            if (!aborted.IsCancellationRequested)
                await HandleAsync();
        }
        finally
        {
            lock (Connection.Gate)
                Connection.Streams.HandlerEnded(this);
            if (hasTakenFlush)
                Connection.Output.Flush();
        }
    }

    private void Send(HeaderField[]? headers, SegmentedBuffer? data)
    {
        if (Response.HasEnded)
        {
            data?.Clear();
            return;
        }

        Response.Headers ??= headers;
        data?.MoveTo(Response.Data);
        Connection.Queue.Send(this);
        UpdateCharge();
    }
}
