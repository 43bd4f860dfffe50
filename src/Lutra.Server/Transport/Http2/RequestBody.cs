using System.Buffers;
using Lutra.Node.Admission;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Transport.Http2;

/// <summary>What a stream has received and its handler has not read yet. Members outside the interface need the connection's lock.</summary>
internal sealed class RequestBody(Http2Connection connection, Http2Stream stream) : IRequestBody
{
    private readonly SegmentedBuffer arrived = new();
    private TaskCompletionSource? waiting;
    private int awaitedBytes;
    private int expectedBytes;
    private bool isClosed;
    private bool isTooSlow;

    /// <summary>Whether the client has sent its last frame.</summary>
    public bool IsComplete { get; private set; }

    public long ReceivedBytes { get; private set; }

    /// <summary>Buffered bytes for which the reader has no reservation.</summary>
    public int UnreservedBytes => Math.Max(0, arrived.Length - expectedBytes);

    public bool AwaitsExpected => waiting is not null && expectedBytes > 0;

    public CancellationToken ConnectionStalled
    {
        get
        {
            lock (connection.Gate)
                return connection.Streams.Stalled;
        }
    }

    public void Add(in ReadOnlySequence<byte> data, bool isLast)
    {
        ReceivedBytes += data.Length;
        IsComplete = isLast;
        if (isClosed)
            return;
        arrived.Add(data);
        if (isLast || arrived.Length >= awaitedBytes)
            Wake();
        Changed();
    }

    /// <summary>Discards what has arrived and what still arrives.</summary>
    public void Close()
    {
        isClosed = true;
        arrived.Clear();
        Wake();
    }

    public ValueTask<int> WaitAsync(int bytes, CancellationToken cancellationToken)
    {
        Task more;
        lock (connection.Gate)
        {
            ThrowIfClosed();
            if (IsComplete || arrived.Length >= bytes)
                return new(arrived.Length);
            if (isTooSlow)
                throw ClientAccount.TooSlow();
            awaitedBytes = bytes;
            more = (waiting ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            Changed();
        }

        return WaitAsync(more, bytes, cancellationToken);
    }

    public void Read(Span<byte> target)
    {
        lock (connection.Gate)
        {
            ThrowIfClosed();
            arrived.Read(target);
            expectedBytes = Math.Max(0, expectedBytes - target.Length);
            Changed();
        }
    }

    public void Expect(int bytes)
    {
        lock (connection.Gate)
        {
            expectedBytes = bytes;
            if (!isClosed)
                Changed();
        }
    }

    public void StopWaiting()
    {
        lock (connection.Gate)
        {
            isTooSlow = true;
            Wake();
        }
    }

    private async ValueTask<int> WaitAsync(Task more, int bytes, CancellationToken cancellationToken)
    {
        // A reset ends the wait anyway.
        await (cancellationToken == stream.Aborted ? more : more.WaitAsync(cancellationToken));
        return await WaitAsync(bytes, cancellationToken);
    }

    private void Changed()
    {
        if (!IsComplete)
            connection.Flow.Replenish(stream.Windows, arrived.Length, Math.Max(awaitedBytes, expectedBytes));
        stream.UpdateCharge();
    }

    private void Wake()
    {
        waiting?.TrySetResult();
        (waiting, awaitedBytes) = (null, 0);
    }

    private void ThrowIfClosed()
    {
        if (isClosed)
            throw new ConnectionResetException("The stream was reset.");
    }
}
