using Lutra.Abstractions.Threading;
using Lutra.Node.Peers.Links;

namespace Lutra.Node.Platform.Network;

/// <summary>
/// A peer connection that does not use the thread pool. The thread that calls <see cref="Run"/> reads. The caller of <see cref="Send"/>
/// writes small buffers as long as the kernel takes the bytes; a writer thread, started when first needed, writes the rest.
/// </summary>
internal sealed class SocketConnection(PeerStream stream, string remote, IConnectionHandler handler, Boundary boundary) : IConnection
{
    private const int ReadBytes = 64 * 1024;

    // Limits what the stream copies when the kernel's buffer is full.
    private const int WriteBytes = 64 * 1024;

    // Encrypting and sending this much takes the caller longer than waking the writer thread.
    private const int LargeBytes = 16 * 1024;

    private readonly object gate = new();
    private readonly Queue<ReadOnlyMemory<byte>> unsent = new();
    private Writer writer;
    // How much of the first buffer was passed to the stream. Belongs to the current writer.
    private int writtenBytes;
    private bool hasWriterThread;
    private bool isPaused;
    private (CloseReason Reason, string Message)? end;

    private enum Writer
    {
        None,
        Sender,
        Thread,
    }

    public string Remote => remote;

    public void Send(ReadOnlyMemory<byte> bytes)
    {
        lock (gate)
        {
            if (end is not null)
                return;
            unsent.Enqueue(bytes);
            if (writer != Writer.None)
                return;
            writer = Writer.Sender;
        }

        WriteAll(mayWait: false);
    }

    public void Pause()
    {
        lock (gate)
            isPaused = true;
    }

    public void Resume()
    {
        lock (gate)
        {
            isPaused = false;
            Monitor.PulseAll(gate);
        }
    }

    public void Close() => End(CloseReason.Closed, "closed by this node");

    /// <summary>Reads until the connection has ended, closes the stream and reports the end.</summary>
    /// <param name="first">Bytes that were already received.</param>
    public void Run(ReadOnlySpan<byte> first)
    {
        handler.Opened(this);
        if (!first.IsEmpty)
            handler.Received(this, first);
        ReadAll();
        lock (gate)
        {
            while (writer != Writer.None)
                Monitor.Wait(gate);
        }

        stream.Dispose();
        handler.Closed(this, end!.Value.Reason, end.Value.Message);
    }

    private void ReadAll()
    {
        var buffer = new byte[ReadBytes];
        try
        {
            while (WaitWhilePaused() && stream.Read(buffer) is > 0 and var count)
                handler.Received(this, buffer.AsSpan(0, count));
            End(CloseReason.Ended, "closed by the peer");
        }
        catch (Exception fault)
        {
            End(CloseReason.Failed, fault.Message);
        }
    }

    private bool WaitWhilePaused()
    {
        lock (gate)
        {
            while (isPaused && end is null)
                Monitor.Wait(gate);
            return end is null;
        }
    }

    private void WriteAll(bool mayWait)
    {
        while (PeekOrStopWriting() is { } bytes)
        {
            try
            {
                if (!TryWrite(bytes.Span, mayWait))
                {
                    PassToWriterThread();
                    return;
                }
            }
            catch (Exception fault)
            {
                End(CloseReason.Failed, fault.Message);
                continue;
            }

            writtenBytes = 0;
            lock (gate)
                unsent.Dequeue();
            handler.Sent(this, bytes.Length);
        }
    }

    private bool TryWrite(ReadOnlySpan<byte> bytes, bool mayWait)
    {
        while (true)
        {
            if (mayWait)
                stream.Flush();
            else if (bytes.Length >= LargeBytes || stream.HasUnsent)
                return false;
            if (writtenBytes == bytes.Length)
                return true;
            var part = bytes.Slice(writtenBytes, Math.Min(WriteBytes, bytes.Length - writtenBytes));
            stream.Write(part);
            writtenBytes += part.Length;
        }
    }

    private ReadOnlyMemory<byte>? PeekOrStopWriting()
    {
        lock (gate)
        {
            if (end is null && unsent.TryPeek(out var bytes))
                return bytes;
            writer = Writer.None;
            if (end is not null)
                Monitor.PulseAll(gate);
            return null;
        }
    }

    private void PassToWriterThread()
    {
        lock (gate)
        {
            writer = end is null ? Writer.Thread : Writer.None;
            Monitor.PulseAll(gate);
            if (hasWriterThread)
                return;
            hasWriterThread = true;
        }

        boundary.StartThread("lutra peer send", () =>
        {
            while (WaitForTurnToWrite())
                WriteAll(mayWait: true);
        });
    }

    private bool WaitForTurnToWrite()
    {
        lock (gate)
        {
            while (writer != Writer.Thread && end is null)
                Monitor.Wait(gate);
            return writer == Writer.Thread;
        }
    }

    /// <summary>The first reason counts.</summary>
    private void End(CloseReason reason, string message)
    {
        lock (gate)
        {
            if (end is not null)
                return;
            end = (reason, message);
            Monitor.PulseAll(gate);
        }

        stream.Abort();
    }
}
