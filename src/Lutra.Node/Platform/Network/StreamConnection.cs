using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Lutra.Node.Peers.Links;

namespace Lutra.Node.Platform.Network;

/// <summary>
/// A peer connection over a stream that a web server has upgraded, which depends on the thread pool. One task reads. Writing continues on
/// the caller of <see cref="Send"/> as long as the stream does not block.
/// </summary>
[SuppressMessage(
    "Reliability", "CA1001", Justification = "A token source without timer or link holds nothing to dispose of, and Close may come at any time.")]
internal sealed class StreamConnection(Stream stream, string remote, IConnectionHandler handler) : IConnection
{
    private const int ReadBytes = 64 * 1024;

    private readonly Lock gate = new();
    private readonly CancellationTokenSource closing = new();
    private readonly Queue<ReadOnlyMemory<byte>> unsent = new();
    private bool isWriting;
    private TaskCompletionSource? writerEnded;
    private bool isClosed;
    private TaskCompletionSource? resumed;
    private Exception? writeFault;

    public string Remote => remote;

    public void Send(ReadOnlyMemory<byte> bytes)
    {
        lock (gate)
        {
            if (isClosed)
                return;

            unsent.Enqueue(bytes);
            if (isWriting)
                return;

            isWriting = true;
        }

        _ = WriteAllAsync();
    }

    public void Pause()
    {
        lock (gate)
            resumed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public void Resume()
    {
        TaskCompletionSource? waiting;
        lock (gate)
        {
            waiting = resumed;
            resumed = null;
        }

        waiting?.TrySetResult();
    }

    public void Close()
    {
        lock (gate)
        {
            if (isClosed)
                return;

            isClosed = true;
            unsent.Clear();
        }

        // Asynchronous, because continuations of the token would otherwise run on the node's loop.
        _ = closing.CancelAsync();
    }

    /// <summary>Runs the connection until it has ended, reports the end and closes the stream.</summary>
    public async Task RunAsync()
    {
        handler.Opened(this);
        var (reason, message) = await ReadAllAsync().ConfigureAwait(false);
        bool closedHere;
        Task writing;
        lock (gate)
        {
            closedHere = isClosed && writeFault is null;
            isClosed = true;
            writerEnded = isWriting ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            writing = writerEnded?.Task ?? Task.CompletedTask;
        }

        await closing.CancelAsync().ConfigureAwait(false);
        await writing.ConfigureAwait(false);
        await stream.DisposeAsync().ConfigureAwait(false);
        if (closedHere)
            (reason, message) = (CloseReason.Closed, "closed by this node");
        else if (writeFault is not null)
            (reason, message) = (CloseReason.Failed, writeFault.Message);
        handler.Closed(this, reason, message);
    }

    private async Task<(CloseReason Reason, string Message)> ReadAllAsync()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            while (true)
            {
                if (WaitForResume() is { } waiting)
                    await waiting.WaitAsync(closing.Token).ConfigureAwait(false);
                var count = await stream.ReadAsync(buffer, closing.Token).ConfigureAwait(false);
                if (count == 0)
                    return (CloseReason.Ended, "closed by the peer");

                handler.Received(this, buffer.AsSpan(0, count));
            }
        }
        catch (Exception fault)
        {
            return (CloseReason.Failed, fault.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task WriteAllAsync()
    {
        while (TakeUnsent() is { } bytes)
        {
            try
            {
                await stream.WriteAsync(bytes, closing.Token).ConfigureAwait(false);
                await stream.FlushAsync(closing.Token).ConfigureAwait(false);
                handler.Sent(this, bytes.Length);
            }
            catch (Exception fault)
            {
                StopWriting(fault);
                return;
            }
        }
    }

    private ReadOnlyMemory<byte>? TakeUnsent()
    {
        lock (gate)
        {
            if (unsent.TryDequeue(out var bytes))
                return bytes;

            WriterEnds();
            return null;
        }
    }

    private void StopWriting(Exception fault)
    {
        lock (gate)
        {
            if (!isClosed)
                writeFault = fault;
            isClosed = true;
            unsent.Clear();
            WriterEnds();
        }

        _ = closing.CancelAsync();
    }

    /// <summary>The caller holds the lock.</summary>
    private void WriterEnds()
    {
        isWriting = false;
        writerEnded?.TrySetResult();
    }

    private Task? WaitForResume()
    {
        lock (gate)
            return resumed?.Task;
    }
}
