using Lutra.Node.Hosting.Clients;

namespace Lutra.Server.Results;

/// <summary>
/// Large events are sent in chunks, so that a client that does not read holds no copy of what others share, and in turns, so that a thousand
/// clients that do read do not fill the thread pool's queue.
/// </summary>
internal static class EventChunks
{
    public const int ChunkBytes = 16 * 1024;

    private const int TurnBytes = 8 * ChunkBytes;

    /// <summary>Returns the chunk at an offset, when the client may send it.</summary>
    public static async ValueTask<ReadOnlyMemory<byte>> TakeAsync(ReadOnlyMemory<byte> events, int at, ClientAccount? client, CancellationToken cancellationToken)
    {
        if (events.Length - at <= ChunkBytes)
            return events[at..];
        if (client is not null && at % TurnBytes == 0)
            (await client.TurnAsync(cancellationToken)).Dispose();
        return events.Slice(at, ChunkBytes);
    }
}
