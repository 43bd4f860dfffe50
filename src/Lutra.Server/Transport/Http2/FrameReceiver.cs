using System.Buffers;
using System.Buffers.Binary;
using Lutra.Node.Platform;
using Lutra.Server.Transport.Http2.Hpack;

namespace Lutra.Server.Transport.Http2;

/// <summary>Checks the frames that a client sends against RFC 9113, section 6, and passes their content to its streams.</summary>
/// <param name="create">Creates the handler of a request.</param>
internal sealed class FrameReceiver(Http2Connection connection, Func<Http2Connection, RequestHead, Http2Stream> create) : IDisposable
{
    private const int PriorityBytes = 5;
    private const int GoAwayBytesMin = 8;

    private static readonly HeaderField[] FieldsTooLarge = [new(":status", "431")];

    private readonly HeaderReceiver headers = new(connection);
    private readonly List<Http2Stream> opened = [];

    // The HEADERS frame of the block that is being received.
    private FrameHeader? unfinished;
    private bool dependsOnItself;
    private bool hasSettings;
    private bool hasTakenFlush;

    private StreamTable Streams => connection.Streams;

    private FlowControl Flow => connection.Flow;

    /// <summary>Handles all complete frames and leaves the rest.</summary>
    /// <exception cref="Http2Exception">The connection must end.</exception>
    public void Receive(ref ReadOnlySequence<byte> bytes)
    {
        try
        {
            lock (connection.Gate)
                HandleAll(ref bytes);
        }
        finally
        {
            // Only now, because by then most requests are complete.
            using (DeferredWork.RunHere(isAlone: opened.Count == 1))
            {
                foreach (var stream in opened)
                    stream.Start();
            }

            opened.Clear();
            if (hasTakenFlush)
                connection.Output.Flush();
            hasTakenFlush = false;
        }
    }

    public void Dispose() => headers.Clear();

    /// <summary>Takes the next frame if all of it has arrived.</summary>
    public static bool TryRead(ref ReadOnlySequence<byte> rest, out FrameHeader frame, out ReadOnlySequence<byte> payload)
    {
        (frame, payload) = (default, default);
        if (rest.Length < FrameHeader.SizeBytes)
            return false;
        if (rest.FirstSpan.Length >= FrameHeader.SizeBytes)
            frame = FrameHeader.Read(rest.FirstSpan);
        else
        {
            Span<byte> header = stackalloc byte[FrameHeader.SizeBytes];
            rest.Slice(0, FrameHeader.SizeBytes).CopyTo(header);
            frame = FrameHeader.Read(header);
        }

        if (frame.Length > FrameHeader.PayloadBytesMax)
            throw new Http2Exception(Http2Error.FrameSizeError, "The frame exceeds SETTINGS_MAX_FRAME_SIZE.");
        if (rest.Length < FrameHeader.SizeBytes + frame.Length)
            return false;
        payload = rest.Slice(FrameHeader.SizeBytes, frame.Length);
        rest = rest.Slice(payload.End);
        return true;
    }

    private void HandleAll(ref ReadOnlySequence<byte> bytes)
    {
        try
        {
            while (TryRead(ref bytes, out var frame, out var payload))
                Handle(frame, payload);
            Require(!connection.Output.IsOverrun, "The client is not reading the responses to its frames.", Http2Error.EnhanceYourCalm);
        }
        catch (Http2Exception)
        {
            Streams.ResetAll();
            throw;
        }
    }

    private void Handle(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        Require(hasSettings || frame is { Type: FrameType.Settings, IsAcknowledgement: false }, "The first frame is not SETTINGS.");
        Require(frame.Type == FrameType.Continuation ? frame.Stream == unfinished?.Stream : unfinished is null, "A CONTINUATION frame is missing or unexpected.");
        switch (frame.Type)
        {
            case FrameType.Data:
                HandleData(frame, payload);
                break;
            case FrameType.Headers:
                HandleHeaders(frame, payload);
                break;
            case FrameType.Continuation:
                Require(frame.Length > 0 || frame.EndsHeaders, "A header block continues without content.", Http2Error.EnhanceYourCalm);
                HandleFragment(payload, frame.EndsHeaders);
                break;
            case FrameType.Priority:
                HandlePriority(frame, payload);
                break;
            case FrameType.ResetStream:
                RequireForm(!Streams.Ids.IsIdle(frame.Stream), frame.Length == sizeof(int));
                if (Streams.Find(frame.Stream) is { } reset)
                    Streams.Reset(reset, error: null);
                break;
            case FrameType.WindowUpdate:
                HandleWindowUpdate(frame, payload);
                break;
            case FrameType.Settings:
                HandleSettings(frame, payload);
                break;
            case FrameType.Ping:
                HandlePing(frame, payload);
                break;
            case FrameType.GoAway:
                RequireForm(frame.Stream == 0, frame.Length >= GoAwayBytesMin);
                break;
            default:
                Require(frame.Type != FrameType.PushPromise, "A client cannot push.");
                break;
        }
    }

    private void HandleData(FrameHeader frame, ReadOnlySequence<byte> payload)
    {
        RequireForm(!Streams.Ids.IsIdle(frame.Stream));
        payload = WithoutPadding(frame, payload);
        Flow.Received(frame.Length);
        if (Streams.Find(frame.Stream) is not { } stream)
        {
            if (!Streams.Ids.MayBeReset(frame.Stream))
                Streams.Reset(frame.Stream, Http2Error.StreamClosed);
        }
        else if (stream.Body.IsComplete)
            Streams.Reset(stream, Http2Error.StreamClosed);
        else if (!Flow.TryReceive(stream.Windows, frame.Length))
            Streams.Reset(stream, Http2Error.FlowControlError);
        else
            Deliver(stream, payload, frame.EndsStream);
    }

    private void Deliver(Http2Stream stream, in ReadOnlySequence<byte> data, bool isLast)
    {
        var bytes = stream.Body.ReceivedBytes + data.Length;
        if (stream.Head.ContentLength is { } announced && (isLast ? bytes != announced : bytes > announced))
        {
            Streams.Reset(stream, Http2Error.ProtocolError);
            return;
        }

        stream.Body.Add(data, isLast);
        Streams.Advance(stream);
    }

    private void HandleHeaders(FrameHeader frame, ReadOnlySequence<byte> payload)
    {
        payload = WithoutPadding(frame, payload);
        var priorityBytes = (frame.Flags & FrameFlags.Priority) == 0 ? 0 : PriorityBytes;
        RequireForm(int.IsOddInteger(frame.Stream), payload.Length >= priorityBytes);
        dependsOnItself = priorityBytes > 0 && Number(payload) == frame.Stream;
        unfinished = frame;
        HandleFragment(priorityBytes > 0 ? payload.Slice(priorityBytes) : payload, frame.EndsHeaders);
    }

    // Every block is decoded, whatever the state of its stream, because it changes the compression table.
    private void HandleFragment(in ReadOnlySequence<byte> fragment, bool isLast)
    {
        headers.Add(fragment, isLast);
        if (!isLast)
            return;
        var frame = unfinished!.Value;
        unfinished = null;
        if (Streams.Ids.IsIdle(frame.Stream))
            Open(frame);
        else if (Streams.Find(frame.Stream) is { } stream)
            HandleTrailers(stream, frame);
        else
        {
            Require(!Streams.Ids.WasSkipped(frame.Stream), "A new stream has a lower identifier than an earlier one.");
            Require(Streams.Ids.MayBeReset(frame.Stream), "HEADERS on a closed stream.", Http2Error.StreamClosed);
        }

        headers.Clear();
    }

    private void Open(FrameHeader frame)
    {
        Streams.Ids.NoteOpened(frame.Stream);
        if (headers.IsTooLarge)
        {
            connection.Output.WriteHeaders(frame.Stream, FieldsTooLarge, isLast: true);
            if (!frame.EndsStream)
                Streams.Reset(frame.Stream, Http2Error.None);
        }
        else if (dependsOnItself || RequestHead.Parse(frame.Stream, headers.Fields) is not { } head)
            Streams.Reset(frame.Stream, Http2Error.ProtocolError);
        else if (Streams.TryOpen(head, create) is not { } stream)
            Streams.Reset(frame.Stream, Http2Error.RefusedStream);
        else
        {
            opened.Add(stream);
            if (frame.EndsStream)
                Deliver(stream, default, isLast: true);
        }
    }

    private void HandleTrailers(Http2Stream stream, FrameHeader frame)
    {
        if (stream.Body.IsComplete)
            Streams.Reset(stream, Http2Error.StreamClosed);
        else if (!frame.EndsStream || dependsOnItself || headers.IsTooLarge || headers.Fields.Exists(static field => !field.IsValid || field.IsPseudo))
            Streams.Reset(stream, Http2Error.ProtocolError);
        else
            Deliver(stream, default, isLast: true);
    }

    // Priorities are checked and otherwise ignored (section 5.3.2). A stream that is not open cannot be reset.
    private void HandlePriority(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        RequireForm(frame.Stream != 0);
        var error = frame.Length != PriorityBytes ? Http2Error.FrameSizeError : Number(payload) == frame.Stream ? Http2Error.ProtocolError : Http2Error.None;
        if (error != Http2Error.None)
            Streams.Reset(Streams.Find(frame.Stream) ?? throw new Http2Exception(error, "A PRIORITY frame is malformed."), error);
    }

    private void HandlePing(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        RequireForm(frame.Stream == 0, frame.Length == sizeof(long));
        if (frame.IsAcknowledgement)
        {
            connection.PingAcknowledged(Number(payload));
            return;
        }

        // Go's client answers every event with a ping. No response is due that could share the packet, so this thread sends it.
        hasTakenFlush |= Streams.Count == Streams.LongRunning && connection.Output.TryTakeFlush();
        connection.Output.WriteAcknowledgement(FrameType.Ping, payload.ToArray());
    }

    private void HandleWindowUpdate(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        RequireForm(frame.Stream == 0 || !Streams.Ids.IsIdle(frame.Stream), frame.Length == sizeof(int));
        var bytes = Number(payload);
        if (frame.Stream == 0)
        {
            Require(bytes > 0, "WINDOW_UPDATE has an increment of 0.");
            Require(Flow.TryWiden(bytes), "The connection's flow-control window exceeds 2^31-1 bytes.", Http2Error.FlowControlError);
            connection.Queue.Resume();
        }
        else if (Streams.Find(frame.Stream) is { } stream)
        {
            connection.Queue.Remove(stream);
            if (bytes > 0 && Flow.TryWiden(stream.Windows, bytes))
                connection.Queue.Send(stream);
            else
                Streams.Reset(stream, bytes == 0 ? Http2Error.ProtocolError : Http2Error.FlowControlError);
        }
    }

    private void HandleSettings(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        RequireForm(frame.Stream == 0, frame.IsAcknowledgement ? frame.Length == 0 : frame.Length % FrameWriter.SettingBytes == 0);
        if (frame.IsAcknowledgement)
        {
            Flow.SettingsAcknowledged();
            return;
        }

        for (var rest = payload.ToArray().AsSpan(); rest.Length > 0; rest = rest[FrameWriter.SettingBytes..])
            Apply((SettingId)BinaryPrimitives.ReadUInt16BigEndian(rest), BinaryPrimitives.ReadUInt32BigEndian(rest[sizeof(ushort)..]));
        hasSettings = true;
        connection.Output.WriteAcknowledgement(FrameType.Settings, []);
        connection.Queue.Resume();
    }

    private void Apply(SettingId setting, uint value)
    {
        switch (setting)
        {
            case SettingId.HeaderTableSize:
                connection.Output.SetTableSize(value);
                break;
            case SettingId.InitialWindowSize:
                Require(Flow.TrySetInitialSendWindow(value), "A stream's flow-control window exceeds 2^31-1 bytes.", Http2Error.FlowControlError);
                break;
            case SettingId.EnablePush:
                Require(value <= 1, "SETTINGS_ENABLE_PUSH is out of range.");
                break;
            case SettingId.MaxFrameSize:
                Require(value is >= FrameHeader.PayloadBytesMax and < 1 << 24, "SETTINGS_MAX_FRAME_SIZE is out of range.");
                break;
        }
    }

    private static ReadOnlySequence<byte> WithoutPadding(FrameHeader frame, in ReadOnlySequence<byte> payload)
    {
        if ((frame.Flags & FrameFlags.Padded) == 0)
            return payload;
        Require(new SequenceReader<byte>(payload).TryPeek(out var padding), "A padded frame is empty.", Http2Error.FrameSizeError);
        Require(payload.Length > padding, "The padding is longer than its frame.");
        return payload.Slice(1, payload.Length - 1 - padding);
    }

    /// <summary>Reads the first four bytes, without the reserved bit.</summary>
    private static int Number(in ReadOnlySequence<byte> payload)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        payload.Slice(0, sizeof(int)).CopyTo(bytes);
        return BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;
    }

    private static void RequireForm(bool isStreamValid, bool isLengthValid = true)
    {
        Require(isStreamValid, "The frame is not allowed on its stream.");
        Require(isLengthValid, "The frame has the wrong length.", Http2Error.FrameSizeError);
    }

    private static void Require(bool holds, string otherwise, Http2Error error = Http2Error.ProtocolError)
    {
        if (!holds)
            throw new Http2Exception(error, otherwise);
    }
}
