using System.Buffers;
using System.IO.Pipelines;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lutra.Server.Transport.Http2;

/// <summary>One HTTP/2 connection of a client (RFC 9113), from its first bytes to its end. One lock guards all of its state.</summary>
internal sealed class Http2Connection
{
    private const int KeepAlivePing = 0, DrainPing = 1;

    // After this time a client that reads nothing more is disconnected.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    // How long a client may take to acknowledge the first GOAWAY, and to close a connection that has ended. If the server closed it at once,
    // some clients would drop responses that they have not handled yet.
    private static readonly TimeSpan GraceTimeout = TimeSpan.FromSeconds(1);

    private readonly TimeProvider time;
    private readonly Func<Http2Connection, RequestHead, Http2Stream> create;
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long lastReceived;
    private long? pingedAt;
    private long? drainingSince;
    private bool hasEnded;

    /// <param name="create">Creates the handler of a request. Called under the lock.</param>
    public Http2Connection(
        ConnectionContext transport, ClientAccount client, ConnectionLimits limits, Func<Http2Connection, RequestHead, Http2Stream> create, TimeProvider time)
    {
        (Transport, Client, Limits, this.create, this.time) = (transport, client, limits, create, time);
        Output = new FrameOutput(transport.Transport.Output, transport.Features.Get<SocketWriter>(), Gate, client, () => Queue!.Resume());
        Flow = new FlowControl(Output, limits.StreamWindowBytes, time);
        Streams = new StreamTable(this, time);
        Queue = new SendQueue(Output, Flow, Streams.ResponseEnded);
        lastReceived = time.GetTimestamp();
    }

    public ConnectionContext Transport { get; }

    public ClientAccount Client { get; }

    public ConnectionLimits Limits { get; }

    public Lock Gate { get; } = new();

    public FrameOutput Output { get; }

    public FlowControl Flow { get; }

    public StreamTable Streams { get; }

    public SendQueue Queue { get; }

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Returns when the connection has ended and none of its handlers runs any more.</summary>
    public async Task RunAsync()
    {
        lock (Gate)
        {
            Output.WriteSettings(
                (SettingId.MaxConcurrentStreams, Limits.StreamsMax), (SettingId.InitialWindowSize, Limits.StreamWindowBytes), (SettingId.MaxHeaderListSize, Limits.HeadersSizeBytesMax));
            Flow.Start();
        }

        Client.Shed = Shed;
        Transport.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(static connection => ((Http2Connection)connection).CheckTimeouts(), this);
        var stopping = Transport.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        await using var registration = stopping.UnsafeRegister(static connection => ((Http2Connection)connection!).Drain(), this);
        var error = Http2Error.InternalError;
        try
        {
            await ReadAsync(Transport.Transport.Input);
            error = Http2Error.None;
        }
        catch (Http2Exception broken)
        {
            error = broken.Error;
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            error = Http2Error.None;
        }
        finally
        {
            await EndAsync(error);
        }
    }

    /// <summary>
    /// Tells the client to start no more requests here. Those that are on their way are still accepted, until a ping has come back
    /// (section 6.8). The connection then ends with its last stream.
    /// </summary>
    public void Drain()
    {
        lock (Gate)
        {
            if (drainingSince is not null)
                return;
            drainingSince = time.GetTimestamp();
            Output.WriteGoAway(int.MaxValue, Http2Error.None);
            Output.WritePing(DrainPing);
        }
    }

    /// <summary>Needs the lock, as does the next method.</summary>
    public void PingAcknowledged(int mark)
    {
        if (mark == DrainPing && drainingSince is not null)
            RefuseNewStreams(Http2Error.None);
    }

    public void EndIfDrained()
    {
        if (Streams is { RefusesNew: true, Count: 0 } && drained.TrySetResult() && !hasEnded)
            Transport.Transport.Input.CancelPendingRead();
    }

    private void RefuseNewStreams(Http2Error error)
    {
        if (!Streams.RefusesNew || error != Http2Error.None)
            Output.WriteGoAway(Streams.LastAccepted, error);
        Streams.RefusesNew = true;
        EndIfDrained();
    }

    private void Shed(long bytes)
    {
        lock (Gate)
        {
            if (Streams.TryShed(bytes))
                return;
        }

        Transport.Abort(new ConnectionAbortedException("The connection holds too much memory."));
    }

    // Kestrel calls it every second.
    private void CheckTimeouts()
    {
        var silent = time.GetElapsedTime(Volatile.Read(ref lastReceived));
        if (pingedAt is { } sent && silent < time.GetElapsedTime(sent))
            pingedAt = null;
        if (pingedAt is { } unanswered && time.GetElapsedTime(unanswered) > Limits.PingTimeout)
            Transport.Abort(new ConnectionAbortedException("The client did not acknowledge a ping."));
        lock (Gate)
        {
            if (pingedAt is null && silent > Limits.PingInterval)
            {
                pingedAt = time.GetTimestamp();
                Output.WritePing(KeepAlivePing);
            }

            Streams.ResetLingering();
            if (silent > GraceTimeout)
                Streams.CheckStall();
            if (drainingSince is { } since && time.GetElapsedTime(since) > GraceTimeout)
                RefuseNewStreams(Http2Error.None);
            if (silent > Limits.IdleTimeout && Streams.Count == 0)
                Drain();
        }
    }

    private async Task ReadAsync(PipeReader input)
    {
        if (!await ReadPrefaceAsync(input))
            return;
        using var receiver = new FrameReceiver(this, create);
        while (!drained.Task.IsCompleted)
        {
            var read = await input.ReadAsync();
            Volatile.Write(ref lastReceived, time.GetTimestamp());
            var rest = read.Buffer;
            try
            {
                receiver.Receive(ref rest);
            }
            finally
            {
                input.AdvanceTo(rest.Start, rest.End);
            }

            if (read.IsCompleted)
                return;
        }

        using var timeout = new CancellationTokenSource(GraceTimeout, time);
        while (await input.ReadAsync(timeout.Token) is { IsCompleted: false } ignored)
            input.AdvanceTo(ignored.Buffer.End);
    }

    private static async Task<bool> ReadPrefaceAsync(PipeReader input)
    {
        var read = await input.ReadAtLeastAsync(Preface.Length);
        if (read.Buffer.Length < Preface.Length)
            return false;
        var preface = read.Buffer.Slice(0, Preface.Length);
        var isRight = preface.ToArray().AsSpan().SequenceEqual(Preface);
        input.AdvanceTo(preface.End);
        return isRight ? true : throw new Http2Exception(Http2Error.ProtocolError, "The connection does not begin with the HTTP/2 preface.");
    }

    private async Task EndAsync(Http2Error error)
    {
        Task flushed;
        lock (Gate)
        {
            hasEnded = true;
            RefuseNewStreams(error);
            Streams.ResetAll();
            flushed = Output.Close();
        }

        try
        {
            await flushed.WaitAsync(CloseTimeout, time);
        }
        catch (TimeoutException)
        {
            Transport.Abort(new ConnectionAbortedException("The client is not reading responses."));
        }

        await drained.Task;
    }
}
