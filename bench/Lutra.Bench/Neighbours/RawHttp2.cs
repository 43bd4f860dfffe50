using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Lutra.Bench.Neighbours;

/// <summary>Concurrent gRPC calls with flow control. Response headers are not decoded: a call that ends without a message was refused.</summary>
internal sealed class RawHttp2 : RawConnection
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, WindowUpdate = 8;
    private const byte EndStream = 1, Ack = 1, EndHeaders = 4;
    private const int InitialWindowSetting = 4, CancelCode = 8;
    private const int HeaderBytes = 9, FrameBytesMax = 16 * 1024, DefaultWindow = 65_535, ReadingWindow = 1 << 20;

    private readonly Lock gate = new();
    private readonly Dictionary<int, Call> calls = [];
    private readonly Queue<Call> sending = [];
    private readonly ArrayBufferWriter<byte> output = new();
    private TaskCompletionSource? idle;
    private int lastId = -1;
    private int initialWindow = DefaultWindow;
    private long window = DefaultWindow;
    private int unacknowledged;

    public RawHttp2(int port, Func<Task> pause)
        : base(port, pause)
    {
        output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Write(Settings, 0, 0, []);
        Write(WindowUpdate, 0, 16 * ReadingWindow);
        _ = SendAllAsync();
    }

    public override async Task<bool> CallAsync(Request request, bool reads, CancellationToken cancellationToken)
    {
        Call call;
        lock (gate)
        {
            if (IsClosed)
                return false;
            call = new Call(lastId += 2, reads) { Unsent = request.Body };
            calls.Add(call.Id, call);

            // HPACK: POST, http, and literal values for :path, :authority and content-type.
            Write(Headers, EndHeaders, call.Id, [0x83, 0x86, 4, (byte)request.Path.Length, .. Encoding.ASCII.GetBytes(request.Path), 1, 9, .. "localhost"u8, 15, 16, 16, .. "application/grpc"u8]);
            if (reads)
                Write(WindowUpdate, call.Id, ReadingWindow);
            sending.Enqueue(call);
        }

        using (cancellationToken.Register(() => call.TrySetResult(false)))
            await call.Task;
        lock (gate)
        {
            if (calls.Remove(call.Id) || !call.Unsent.IsEmpty)
                Write(Reset, call.Id, CancelCode);
            call.Unsent = default;
        }

        return await call.Task;
    }

    public override void Dispose()
    {
        if (IsClosed)
            return;
        base.Dispose();
        lock (gate)
        {
            foreach (var call in calls.Values)
                call.TrySetResult(false);
            idle?.TrySetResult();
        }
    }

    private async Task SendAllAsync()
    {
        await ConnectAsync();
        _ = ReceiveAllAsync();
        while (!IsClosed)
        {
            byte[] bytes;
            lock (gate)
            {
                WriteBodies();
                bytes = output.WrittenSpan.ToArray();
                output.ResetWrittenCount();
                idle = bytes.Length == 0 && !IsClosed ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            }

            await (idle?.Task ?? WriteAsync(bytes));
        }
    }

    private void WriteBodies()
    {
        for (var left = sending.Count; left > 0 && window > 0 && output.WrittenCount < ChunkBytes; left--)
        {
            var call = sending.Dequeue();
            var count = (int)Math.Min(Math.Min(call.Unsent.Length, FrameBytesMax), Math.Min(window, initialWindow + call.Credit));
            if (count > 0)
            {
                Write(Data, count == call.Unsent.Length ? EndStream : default, call.Id, call.Unsent.Span[..count]);
                (call.Unsent, call.Credit, window) = (call.Unsent[count..], call.Credit - count, window - count);
            }

            if (!call.Unsent.IsEmpty)
                sending.Enqueue(call);
        }
    }

    private async Task ReceiveAllAsync()
    {
        var buffer = GC.AllocateUninitializedArray<byte>(ChunkBytes + FrameBytesMax);
        for (var filled = 0; !IsClosed;)
        {
            filled += await ReadAsync(buffer.AsMemory(filled));
            var unread = buffer.AsSpan(0, filled);
            while (unread.Length >= HeaderBytes && HeaderBytes + (BinaryPrimitives.ReadInt32BigEndian(unread) >> 8) is var size && size <= unread.Length)
            {
                lock (gate)
                    Receive(unread[3], unread[4], BinaryPrimitives.ReadInt32BigEndian(unread[5..]), unread[HeaderBytes..size]);
                unread = unread[size..];
            }

            unread.CopyTo(buffer);
            filled = unread.Length;
        }
    }

    private void Receive(byte type, byte flags, int id, ReadOnlySpan<byte> payload)
    {
        var call = calls.GetValueOrDefault(id);
        switch (type)
        {
            case Data:
                unacknowledged = Acknowledge(0, unacknowledged + payload.Length);
                if (call is { Reads: true })
                    (call.HasMessage, call.Unacknowledged) = (true, Acknowledge(id, call.Unacknowledged + payload.Length));
                break;
            case Reset:
            case Headers when (flags & EndStream) != 0:
                if (calls.Remove(id) && call!.Reads)
                    call.TrySetResult(type == Headers && call.HasMessage);
                break;
            case Settings when flags != Ack:
                for (; !payload.IsEmpty; payload = payload[6..])
                    initialWindow = BinaryPrimitives.ReadUInt16BigEndian(payload) == InitialWindowSetting ? BinaryPrimitives.ReadInt32BigEndian(payload[2..]) : initialWindow;
                Write(Settings, Ack, 0, []);
                break;
            case Ping when flags != Ack:
                Write(Ping, Ack, 0, payload);
                break;
            case WindowUpdate:
                window += id == 0 ? BinaryPrimitives.ReadInt32BigEndian(payload) : 0;
                call?.Credit += BinaryPrimitives.ReadInt32BigEndian(payload);
                idle?.TrySetResult();
                break;
        }
    }

    /// <returns>The bytes that remain unacknowledged.</returns>
    private int Acknowledge(int id, int bytes)
    {
        if (bytes < ReadingWindow / 2)
            return bytes;
        Write(WindowUpdate, id, bytes);
        return 0;
    }

    private void Write(byte type, int id, int number) => Write(type, 0, id, [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]);

    private void Write(byte type, byte flags, int id, ReadOnlySpan<byte> payload)
    {
        output.Write<byte>([0, (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, (byte)(id >> 24), (byte)(id >> 16), (byte)(id >> 8), (byte)id]);
        output.Write(payload);
        idle?.TrySetResult();
    }

    private sealed class Call(int id, bool reads) : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Id => id;

        public bool Reads => reads;

        public ReadOnlyMemory<byte> Unsent { get; set; }

        /// <summary>Its send window, less the initial size.</summary>
        public long Credit { get; set; }

        public int Unacknowledged { get; set; }

        public bool HasMessage { get; set; }
    }
}
