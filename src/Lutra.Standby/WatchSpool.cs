namespace Lutra.Standby;

/// <summary>
/// Receives a watch into a file as fast as the source sends it, because a slow watcher is expensive for etcd, and because the source may
/// compact the changes before a copy is complete. For one reader.
/// </summary>
internal sealed class WatchSpool : IAsyncDisposable
{
    private const long BytesMax = 8L * 1024 * 1024 * 1024;
    private const long TruncatedAfterBytes = 1024 * 1024;

    private readonly Lock gate = new();
    private readonly CancellationTokenSource disposed = new();
    private readonly WorkFile file;
    private readonly Task receiving;
    private TaskCompletionSource? arrived;
    private long position;
    private long readBytes;

    public WatchSpool(SourceLink link, long from)
    {
        file = new WorkFile(link.Context, "changes");
        receiving = Task.Run(() => link.Member.WatchAsync(from, Append, disposed.Token));
    }

    public long ReadBytes => Volatile.Read(ref readBytes);

    /// <summary>Waits for at least one byte. After the last, it throws what has ended the watch.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken stop)
    {
        while (true)
        {
            Task more;
            var hasEnded = receiving.IsCompleted;
            lock (gate)
            {
                if (position < file.Length)
                    return Take(buffer.Span);
                arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
                more = arrived.Task;
            }

            await (hasEnded ? receiving : Task.WhenAny(more, receiving)).WaitAsync(stop);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await disposed.CancelAsync();
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        disposed.Dispose();
        file.Dispose();
    }

    private int Take(Span<byte> buffer)
    {
        var count = file.Read(buffer, position);
        (position, readBytes) = (position + count, readBytes + count);
        if (position == file.Length && position > TruncatedAfterBytes)
        {
            file.Clear();
            position = 0;
        }

        return count;
    }

    private void Append(ReadOnlyMemory<byte> bytes)
    {
        lock (gate)
        {
            if (file.Length > BytesMax)
                throw new LutraException(LutraError.Unavailable, "The source writes faster than this cluster applies its changes.");
            file.Append(bytes.Span);
            arrived?.TrySetResult();
        }
    }
}
