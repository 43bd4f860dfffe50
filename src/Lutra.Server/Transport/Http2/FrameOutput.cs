using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Lutra.Abstractions.Threading;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Http2.Hpack;
using Lutra.Server.Transport.Sockets;

namespace Lutra.Server.Transport.Http2;

/// <summary>
/// Writes the frames of a connection to its transport, and flushes them from the thread pool, so that responses that become ready together
/// share a packet. Guarded by the connection's lock.
/// </summary>
/// <param name="becameWritable">Called under the lock after each flush.</param>
/// <param name="socket">The transport, or what lies below its TLS layer; null if there is no socket.</param>
internal sealed class FrameOutput(PipeWriter transport, SocketWriter? socket, Lock gate, ClientAccount client, Action becameWritable)
    : IPoolWork
{
    // After a pause. The next ones depend on the memory that is free by then.
    private const int FirstFlushBytes = AdmissionLimits.ChunkBytes / 4;

    // Enough to widen and to reset every stream.
    private const int DelayedBytesMax = 512 * 1024;

    private readonly HpackEncoder encoder = new();
    private readonly ArrayBufferWriter<byte> block = new();

    // Frames other than DATA that wait for the transport.
    private readonly SegmentedBuffer delayed = new();
    private int unflushedBytes;
    private int unflushedBytesMax = FirstFlushBytes;
    private bool isFlushQueued;
    private bool isFlushing;
    private bool isClosed;
    private TaskCompletionSource? flushed;

    /// <summary>Whether responses may be written. Control frames always may.</summary>
    public bool IsWritable => !isClosed && !isFlushing && unflushedBytes < unflushedBytesMax;

    /// <summary>Whether the client causes control frames without reading them. Its connection must end.</summary>
    public bool IsOverrun => delayed.Length > DelayedBytesMax;

    private IBufferWriter<byte> Target => IsWritable ? transport : delayed;

    public void SetTableSize(uint sizeBytes) => encoder.SetTableSize(sizeBytes);

    public void WriteHeaders(int stream, HeaderField[] fields, bool isLast)
    {
        block.ResetWrittenCount();
        foreach (var field in fields)
            encoder.Write(block, field);
        if (!isClosed)
            Written(FrameWriter.WriteHeaders(Target, stream, block.WrittenSpan, isLast));
    }

    public void WriteData(int stream, SegmentedBuffer data, int length, bool isLast) =>
        Written(FrameWriter.WriteData(Target, isLast ? FrameFlags.EndStream : FrameFlags.None, stream, data, length));

    public void WriteSettings(params ReadOnlySpan<(SettingId Id, int Value)> settings) => Written(FrameWriter.WriteSettings(Target, settings));

    public void WriteWindowUpdate(int stream, int bytes) => WriteNumbers(FrameType.WindowUpdate, stream, bytes);

    public void WriteReset(int stream, Http2Error error) => WriteNumbers(FrameType.ResetStream, stream, (int)error);

    public void WriteGoAway(int lastStream, Http2Error error) => WriteNumbers(FrameType.GoAway, 0, lastStream, (int)error);

    public void WritePing(int mark) => WriteNumbers(FrameType.Ping, 0, mark, 0);

    public void WriteAcknowledgement(FrameType type, ReadOnlySpan<byte> payload) => Write(type, FrameFlags.Acknowledgement, 0, payload);

    /// <summary>Accepts no more frames. The result completes when the transport has taken those that were written, or has failed.</summary>
    public Task Close()
    {
        isClosed = true;
        return isFlushQueued ? (flushed = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;
    }

    /// <summary>Takes over the next flush from the thread pool. If true, the caller must call <see cref="Flush"/> soon.</summary>
    public bool TryTakeFlush()
    {
        var isFree = !isFlushQueued;
        isFlushQueued = true;
        return isFree;
    }

    /// <summary>Called without the lock.</summary>
    public void Flush() => _ = FlushAsync();

    void IPoolWork.Run() => Flush();

    private void WriteNumbers(FrameType type, int stream, params ReadOnlySpan<int> numbers)
    {
        Span<byte> payload = stackalloc byte[numbers.Length * sizeof(int)];
        for (var at = 0; at < numbers.Length; at++)
            BinaryPrimitives.WriteInt32BigEndian(payload[(at * sizeof(int))..], numbers[at]);
        Write(type, FrameFlags.None, stream, payload);
    }

    private void Write(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        if (!isClosed)
            Written(FrameWriter.Write(Target, type, flags, stream, payload));
    }

    private void Written(int sizeBytes)
    {
        if (IsWritable)
            unflushedBytes += sizeBytes;
        else
            client.Charge(sizeBytes);
        if (isFlushQueued)
            return;
        isFlushQueued = true;
        Boundary.Queue(this);
    }

    private async Task FlushAsync()
    {
        while (BeginFlush() is > 0 and var bytes)
        {
            var isOpen = await FlushTransportAsync(bytes);
            lock (gate)
            {
                isFlushing = false;
                isClosed |= !isOpen;
                if (delayed.Length > 0)
                    TakeDelayed(isOpen);
                becameWritable();
            }
        }
    }

    private void TakeDelayed(bool isOpen)
    {
        client.Release(delayed.Length);
        if (isOpen)
        {
            unflushedBytes = delayed.Length;
            delayed.MoveTo(transport);
        }

        delayed.Clear();
    }

    /// <returns>The bytes to flush, if any.</returns>
    private int BeginFlush()
    {
        lock (gate)
        {
            var bytes = unflushedBytes;
            isFlushQueued = isFlushing = bytes > 0;
            unflushedBytes = 0;
            unflushedBytesMax = Math.Min(client.Accounts.Streams.FlushBytesMax, isFlushing ? int.MaxValue : FirstFlushBytes);
            if (!isFlushing)
                flushed?.TrySetResult();
            return bytes;
        }
    }

    private async ValueTask<bool> FlushTransportAsync(int bytes)
    {
        // While a flush waits for the client, the transport also holds what earlier ones left unsent.
        var blockedBytes = bytes + AdmissionLimits.SmallBytes;
        var isBlocked = false;
        try
        {
            var flushing = socket?.SendNowAsync(transport) ?? transport.FlushAsync();
            isBlocked = !flushing.IsCompleted;
            if (isBlocked)
                client.Charge(blockedBytes);
            return !(await flushing).IsCompleted;
        }
        catch (Exception broken) when (broken is IOException or InvalidOperationException or OperationCanceledException)
        {
            // The connection has ended, which its reader notices too.
            return false;
        }
        finally
        {
            if (isBlocked)
                client.Release(blockedBytes);
        }
    }
}
