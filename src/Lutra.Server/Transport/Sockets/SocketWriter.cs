using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Lutra.Node.Admission;

namespace Lutra.Server.Transport.Sockets;

/// <summary>The sending half of a <see cref="ClientSocket"/>.</summary>
internal sealed class SocketWriter : PipeWriter
{
    // A connection may still hold this much when a flush has completed and its reservation ends.
    private const int UnsentBytesMax = AdmissionLimits.SmallBytes;

    private readonly HandOver sender = new();
    private readonly Pipe pipe;
    private bool isGathering;

    public SocketWriter(MemoryPool<byte> memory) => pipe = new(new PipeOptions(
        memory, sender, PipeScheduler.ThreadPool, UnsentBytesMax, UnsentBytesMax / 2, useSynchronizationContext: false));

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => pipe.Writer.UnflushedBytes;

    /// <summary>
    /// Sends what was written with one system call on this thread. TLS would otherwise flush each of its records, and wait for another
    /// thread to send it.
    /// </summary>
    /// <param name="outer">This writer, or the TLS layer above it.</param>
    public async ValueTask<FlushResult> SendNowAsync(PipeWriter outer)
    {
        isGathering = true;
        try
        {
            await outer.FlushAsync();
        }
        finally
        {
            isGathering = false;
        }

        return await sender.FlushAsync(pipe.Writer);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        isGathering ? default : pipe.Writer.FlushAsync(cancellationToken);

    public override Memory<byte> GetMemory(int sizeHint = 0) => pipe.Writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => pipe.Writer.GetSpan(sizeHint);

    public override void Advance(int bytes) => pipe.Writer.Advance(bytes);

    public override void CancelPendingFlush() => pipe.Writer.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => pipe.Writer.Complete(exception);

    /// <summary>Sends until this writer is completed or stopped, or the socket fails. Later flushes are dropped.</summary>
    public async Task RunAsync(Socket socket)
    {
        using var sends = new SocketSender(socket);
        try
        {
            while (await pipe.Reader.ReadAsync() is { IsCanceled: false, Buffer: var bytes } read && !(read.IsCompleted && bytes.IsEmpty))
                pipe.Reader.AdvanceTo(bytes.GetPosition(await sends.SendAsync(bytes)));
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
        }
    }

    /// <summary>Thread-safe.</summary>
    public void Stop() => pipe.Reader.CancelPendingRead();
}
