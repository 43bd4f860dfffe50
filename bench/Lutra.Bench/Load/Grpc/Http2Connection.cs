using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Lutra.Bench.Load.Grpc;

/// <summary>
/// One HTTP/2 connection (RFC 9113) with any number of gRPC calls, over a bare socket with its own thread. It uses as little CPU as possible,
/// since it shares the machine with the server that is measured. Response headers are not parsed; a call that ends is an error.
/// </summary>
internal sealed class Http2Connection : IDisposable
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8;
    private const byte EndStream = 1, Ack = 1, EndHeaders = 4;
    private const int InitialWindowSetting = 4, SettingBytes = 6;
    private const int FrameHeaderBytes = 9;
    private const int WindowBytes = 65_535;
    private const int ReceiveBytes = 256 * 1024;

    private readonly Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Lock sending = new();
    private readonly Lock gate = new();
    private readonly Dictionary<int, GrpcCall> calls = [];
    private readonly byte[] head;
    private readonly Thread reader;
    private int nextStream = 1;

    // Its lock also guards the UnackedBytes of the calls.
    private readonly Window sendWindow = new();
    private int unackedBytes;

    private Http2Connection(int port, string path, int receiveBufferBytes)
    {
        if (receiveBufferBytes > 0)
            socket.ReceiveBufferSize = receiveBufferBytes;
        socket.Connect("localhost", port);
        head = Head(port, path);
        reader = new Thread(Read) { IsBackground = true, Name = "reader" };
        Span<byte> noPush = [0, 2, 0, 0, 0, 0];
        socket.Send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Send(Settings, 0, 0, noPush);
        SendWindow(0, int.MaxValue - WindowBytes);
    }

    /// <summary>Connects, and reads only once <see cref="StartReading"/> is called.</summary>
    /// <param name="path">The method of all its calls.</param>
    /// <param name="receiveBufferBytes">The size of the socket's receive buffer; 0: the default.</param>
    public static Http2Connection Connect(int port, string path, int receiveBufferBytes = 0) => new(port, path, receiveBufferBytes);

    public void StartReading() => reader.Start();

    /// <summary>Starts a call and leaves it open.</summary>
    public void Open(GrpcCall call)
    {
        lock (sending)
        {
            call.Stream = nextStream;
            nextStream += 2;
            lock (gate)
                calls.Add(call.Stream, call);
            Send(Headers, EndHeaders, call.Stream, head);
        }
    }

    public void SendMessage(GrpcCall call, ReadOnlySpan<byte> message)
    {
        var size = GrpcCall.PrefixBytes + message.Length;
        lock (sendWindow)
        {
            while (sendWindow.Bytes < size || sendWindow.BytesPerCall - call.UnackedBytes < size)
            {
                if (!Monitor.Wait(sendWindow, TimeSpan.FromMinutes(1)))
                    throw new InvalidOperationException("The server takes nothing more on a connection.");
            }

            sendWindow.Bytes -= size;
            call.UnackedBytes += size;
        }

        Span<byte> body = new byte[size];
        BinaryPrimitives.WriteInt32BigEndian(body[1..], message.Length);
        message.CopyTo(body[GrpcCall.PrefixBytes..]);
        Send(Data, 0, call.Stream, body);
    }

    /// <summary>Lets the server send that many more bytes.</summary>
    public void SendWindow(int stream, int bytes)
    {
        Span<byte> payload = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(payload, bytes);
        Send(WindowUpdate, 0, stream, payload);
    }

    public void Dispose() => socket.Dispose();

    private static byte[] Head(int port, string path)
    {
        // Literal fields without indexing (RFC 7541, section 6.2.2).
        var block = new MemoryStream();
        foreach (var (name, value) in new[]
        {
            (":method", "POST"), (":scheme", "http"), (":path", path), (":authority", $"localhost:{port}"), ("content-type", "application/grpc"), ("te", "trailers"),
        })
        {
            block.WriteByte(0);
            foreach (var text in (string[])[name, value])
            {
                block.WriteByte((byte)text.Length);
                block.Write(Encoding.ASCII.GetBytes(text));
            }
        }

        return block.ToArray();
    }

    private void Send(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        Span<byte> frame = stackalloc byte[FrameHeaderBytes + 512];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame[5..], stream);
        payload.CopyTo(frame[FrameHeaderBytes..]);
        var left = (ReadOnlySpan<byte>)frame[..(FrameHeaderBytes + payload.Length)];
        lock (sending)
        {
            while (!left.IsEmpty)
                left = left[socket.Send(left)..];
        }
    }

    private void Read()
    {
        var buffer = new byte[ReceiveBytes];
        var have = 0;
        try
        {
            while (true)
            {
                have += socket.Receive(buffer.AsSpan(have)) is > 0 and var read ? read : throw new IOException("The server closed the connection.");
                var rest = (ReadOnlySpan<byte>)buffer.AsSpan(0, have);
                while (rest.Length >= FrameHeaderBytes && rest.Length - FrameHeaderBytes >= BinaryPrimitives.ReadInt32BigEndian(rest) >>> 8)
                {
                    var length = BinaryPrimitives.ReadInt32BigEndian(rest) >>> 8;
                    Take(rest[3], rest[4], BinaryPrimitives.ReadInt32BigEndian(rest[5..]), rest.Slice(FrameHeaderBytes, length));
                    rest = rest[(FrameHeaderBytes + length)..];
                }

                rest.CopyTo(buffer);
                have = rest.Length;
            }
        }
        catch (Exception ended)
        {
            // The benchmark reports every error, whatever its kind.
            lock (gate)
            {
                foreach (var call in calls.Values)
                    call.Fail(ended.ToString());
            }
        }
    }

    private void Take(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case Data:
                unackedBytes += payload.Length;
                if (unackedBytes > WindowBytes * 64)
                {
                    SendWindow(0, unackedBytes);
                    unackedBytes = 0;
                }

                CallOf(stream).Feed(payload, this);
                break;
            case Headers when (flags & EndStream) != 0:
                CallOf(stream).Fail($"The call ended: {Encoding.Latin1.GetString(payload)}");
                break;
            case Reset:
                CallOf(stream).Fail($"The call was reset with {BinaryPrimitives.ReadInt32BigEndian(payload)}.");
                break;
            case Settings when (flags & Ack) == 0:
                TakeSettings(payload);
                Send(Settings, Ack, 0, []);
                break;
            case Ping when (flags & Ack) == 0:
                Send(Ping, Ack, 0, payload);
                break;
            case WindowUpdate:
                TakeWindow(stream, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
            case GoAway:
                throw new IOException($"The server closed the connection with {BinaryPrimitives.ReadInt32BigEndian(payload[4..])}: {Encoding.Latin1.GetString(payload[8..])}");
        }
    }

    private void TakeSettings(ReadOnlySpan<byte> settings)
    {
        lock (sendWindow)
        {
            for (; !settings.IsEmpty; settings = settings[SettingBytes..])
            {
                if (BinaryPrimitives.ReadUInt16BigEndian(settings) == InitialWindowSetting)
                    sendWindow.BytesPerCall = BinaryPrimitives.ReadInt32BigEndian(settings[2..]);
            }

            Monitor.PulseAll(sendWindow);
        }
    }

    private void TakeWindow(int stream, int bytes)
    {
        lock (sendWindow)
        {
            if (stream == 0)
                sendWindow.Bytes += bytes;
            else
                CallOf(stream).UnackedBytes -= bytes;
            Monitor.PulseAll(sendWindow);
        }
    }

    private GrpcCall CallOf(int stream)
    {
        lock (gate)
            return calls[stream];
    }

    private sealed class Window
    {
        public long Bytes { get; set; } = WindowBytes;

        public long BytesPerCall { get; set; } = WindowBytes;
    }
}
