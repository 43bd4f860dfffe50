using System.Net.Sockets;

namespace Lutra.Node.Platform.Network;

/// <summary>
/// Synchronous I/O on a non-blocking socket, because .NET completes asynchronous socket operations on the thread pool. Reads wait on the
/// calling thread. Writes never wait: what the kernel does not take is kept until <see cref="Flush"/>. One thread may read while another
/// writes.
/// </summary>
internal sealed class SocketStream : DuplexStream
{
    // Not every system wakes a polling thread when the socket is shut down.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Socket socket;
    private readonly Lock gate = new();
    private readonly Queue<byte[]> unsent = new();
    private int sentOfFirst;

    // The last read filled its buffer, so the next one probably needs no wait.
    private bool mayHaveMore;
    private volatile bool isAborted;

    public SocketStream(Socket socket)
    {
        this.socket = socket;
        socket.Blocking = false;
    }

    /// <summary>The value of <see cref="Environment.TickCount64"/> at which waits time out.</summary>
    public long DeadlineMillis { get; set; } = long.MaxValue;

    public bool HasUnsent
    {
        get
        {
            lock (gate)
                return unsent.Count > 0;
        }
    }

    public override int Read(Span<byte> buffer)
    {
        // SslStream waits for data with an empty buffer before it takes one from its pool. The next read waits instead.
        if (buffer.IsEmpty)
            return 0;
        while (true)
        {
            if (mayHaveMore)
                ThrowIfCancelled();
            else
                Wait(SelectMode.SelectRead);
            var count = socket.Receive(buffer, SocketFlags.None, out var error);
            mayHaveMore = count == buffer.Length;
            if (error == SocketError.Success)
                return count;
            ThrowIfFailed(error);
        }
    }

    /// <summary>Waits for bytes and copies them without consuming them. Returns their number; 0 if the connection has ended.</summary>
    public int Peek(Span<byte> buffer)
    {
        Wait(SelectMode.SelectRead);
        return socket.Receive(buffer, SocketFlags.Peek, out _);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (gate)
        {
            var rest = unsent.Count == 0 ? buffer[Send(buffer)..] : buffer;
            if (!rest.IsEmpty)
                unsent.Enqueue(rest.ToArray());
        }
    }

    /// <summary>Waits until the kernel has taken everything that was written.</summary>
    public override void Flush()
    {
        while (!TrySendUnsent())
            Wait(SelectMode.SelectWrite);
    }

    /// <summary>Ends current and later waits with an <see cref="OperationCanceledException"/>. Thread-safe.</summary>
    public void Abort()
    {
        isAborted = true;
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception fault) when (fault is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            Abort();
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    private static void ThrowIfFailed(SocketError error)
    {
        if (error is SocketError.Success or SocketError.WouldBlock)
            return;
        var fault = new SocketException((int)error);
        throw new IOException(fault.Message, fault);
    }

    private bool TrySendUnsent()
    {
        lock (gate)
        {
            while (unsent.TryPeek(out var first))
            {
                sentOfFirst += Send(first.AsSpan(sentOfFirst));
                if (sentOfFirst < first.Length)
                    return false;
                unsent.Dequeue();
                sentOfFirst = 0;
            }

            return true;
        }
    }

    private int Send(ReadOnlySpan<byte> bytes)
    {
        var count = socket.Send(bytes, SocketFlags.None, out var error);
        ThrowIfFailed(error);
        return count;
    }

    private void Wait(SelectMode mode)
    {
        bool isReady;
        do
        {
            isReady = !isAborted && (socket.Poll(PollInterval, mode) || socket.Poll(0, SelectMode.SelectError));
            ThrowIfCancelled();
        }
        while (!isReady);
    }

    private void ThrowIfCancelled()
    {
        if (isAborted || Environment.TickCount64 >= DeadlineMillis)
            throw new OperationCanceledException();
    }
}
