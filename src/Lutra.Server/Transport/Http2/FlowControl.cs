namespace Lutra.Server.Transport.Http2;

/// <summary>
/// All flow-control windows of a connection (RFC 9113, section 6.9). Nothing has to be given back, so nothing can leak: the connection's
/// receive window is restored as data arrive, and that of a stream is derived from what the stream has buffered. Guarded by the connection's lock.
/// </summary>
/// <param name="streamWindowBytes">What a stream may buffer, unless its handler expects more.</param>
internal sealed class FlowControl(FrameOutput output, int streamWindowBytes, TimeProvider time)
{
    /// <summary>It bounds no memory, and only has to cover the data in flight.</summary>
    public const int ConnectionWindowBytes = 4 * 1024 * 1024;

    // A client pings a server that is silent. Behind a slow upload, the ping would arrive too late, and the client would hang up.
    private const int UploadBytesMin = 8 * 1024;
    private static readonly TimeSpan UploadSilenceMax = TimeSpan.FromSeconds(1);

    private int receivedBytes;
    private long restoredAt = time.GetTimestamp();
    private long sendWindow = FrameHeader.FirstWindowBytes;
    private long initialSendWindow = FrameHeader.FirstWindowBytes;
    private StreamWindows? widest;
    private bool areSettingsAcknowledged;

    public bool CanSend => sendWindow > 0;

    public void Start() => output.WriteWindowUpdate(0, ConnectionWindowBytes - FrameHeader.FirstWindowBytes);

    public StreamWindows Open(int stream) => new(stream) { Receive = streamWindowBytes };

    public void Close(StreamWindows stream) => widest = widest == stream ? null : widest;

    public void SettingsAcknowledged() => areSettingsAcknowledged = true;

    /// <summary>Counts a DATA frame, whatever the state of its stream.</summary>
    public void Received(int bytes)
    {
        receivedBytes += bytes;
        var isSlowUpload = bytes >= UploadBytesMin && time.GetElapsedTime(restoredAt) >= UploadSilenceMax;
        if (receivedBytes < ConnectionWindowBytes / 4 && !isSlowUpload)
            return;
        output.WriteWindowUpdate(0, receivedBytes);
        (receivedBytes, restoredAt) = (0, time.GetTimestamp());
    }

    /// <returns>False if the client has exceeded the stream's window.</returns>
    public bool TryReceive(StreamWindows stream, int bytes)
    {
        stream.Receive -= bytes;

        // Until the client has seen our settings, it may fill the default window.
        return bytes == 0 || stream.Receive >= (areSettingsAcknowledged ? 0 : Math.Min(0, streamWindowBytes - FrameHeader.FirstWindowBytes));
    }

    /// <summary>Widens the receive window of a stream once half of it is free, or if its handler waits for more than the client may send.</summary>
    public void Replenish(StreamWindows stream, int bufferedBytes, int wantedBytes)
    {
        var allowed = bufferedBytes + stream.Receive;
        var more = Math.Max(streamWindowBytes, wantedBytes) - allowed;
        if (more < streamWindowBytes / 2 && allowed >= wantedBytes)
            return;
        stream.Receive += more;
        output.WriteWindowUpdate(stream.Id, more);
    }

    public bool CanSendOn(StreamWindows stream) => initialSendWindow + stream.SendCredit > 0;

    /// <summary>Takes up to this many bytes from both send windows, which must be open.</summary>
    public int TakeSendable(StreamWindows stream, int bytes)
    {
        bytes = (int)Math.Min(bytes, Math.Min(sendWindow, initialSendWindow + stream.SendCredit));
        sendWindow -= bytes;
        stream.SendCredit -= bytes;
        return bytes;
    }

    /// <returns>False if the window overflows, here and in the following methods.</returns>
    public bool TryWiden(int bytes) => (sendWindow += bytes) <= int.MaxValue;

    public bool TryWiden(StreamWindows stream, int bytes)
    {
        stream.SendCredit += bytes;
        if (stream.SendCredit > (widest?.SendCredit ?? 0))
            widest = stream;
        return initialSendWindow + stream.SendCredit <= int.MaxValue;
    }

    /// <summary>Changes the send windows of all streams without visiting them. Only the one that was widened most is checked.</summary>
    public bool TrySetInitialSendWindow(uint bytes) => (initialSendWindow = bytes) + Math.Max(0, widest?.SendCredit ?? 0) <= int.MaxValue;

    /// <summary>The windows of one stream. Only <see cref="FlowControl"/> changes them.</summary>
    public sealed class StreamWindows(int id)
    {
        public int Id => id;

        /// <summary>What the client may still send.</summary>
        public int Receive { get; set; }

        /// <summary>The send window, minus the client's setting for new streams.</summary>
        public long SendCredit { get; set; }
    }
}
