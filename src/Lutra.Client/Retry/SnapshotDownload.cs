using System.Runtime.CompilerServices;

namespace Lutra.Client.Retry;

/// <summary>
/// A snapshot from the first server that starts one. It cannot continue at another server, whose snapshot would have another revision.
/// </summary>
internal sealed class SnapshotDownload(CallLoop calls, ClientLifetime life, TimeProvider time)
{
    // A node aborts a download whose reader pauses for this long while another one waits. It cannot say so within the broken response.
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private TimeSpan longestPause;

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(ReadOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.Ended);
        var pieces = await calls.RunAsync(CallSafety.Read, (endpoint, stop) => BeginAsync(endpoint, options, stop, either.Token), cancellationToken).ConfigureAwait(false);
        await using var piecesScope = pieces.ConfigureAwait(false);
        do
        {
            var pausedAt = time.GetTimestamp();
            yield return pieces.Current;
            if (time.GetElapsedTime(pausedAt) is var pause && pause > longestPause)
                longestPause = pause;
        }
        while (await NextAsync(pieces, cancellationToken).ConfigureAwait(false));
    }

    private async ValueTask<bool> NextAsync(IAsyncEnumerator<ReadOnlyMemory<byte>> pieces, CancellationToken cancellationToken)
    {
        try
        {
            return await pieces.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception broken) when (life.Caused(broken, cancellationToken))
        {
            throw ClientLifetime.Stopped(broken);
        }
        catch (LutraException lost) when (lost.Error == LutraError.Unavailable && longestPause >= StalledAfter)
        {
            throw new LutraException(
                lost.Error,
                $"{lost.Message} Its reader had paused for {(int)longestPause.TotalSeconds} seconds. "
                + $"After a pause of {StalledAfter.TotalSeconds} seconds, a node ends a download if another one is waiting.",
                lost);
        }
    }

    private static async ValueTask<IAsyncEnumerator<ReadOnlyMemory<byte>>> BeginAsync(
        ILutraClient endpoint, ReadOptions options, CancellationToken beginning, CancellationToken whole)
    {
        // The call's timeout applies only until the first piece.
        var stop = CancellationTokenSource.CreateLinkedTokenSource(whole);
        var pieces = endpoint.SnapshotAsync(options, stop.Token).GetAsyncEnumerator(stop.Token);
        using var link = beginning.Register(stop.Cancel);
        try
        {
            if (await pieces.MoveNextAsync().ConfigureAwait(false))
                return new OwningEnumerator(pieces, stop);
            throw new LutraException(LutraError.Unavailable, "The server sent an empty snapshot.");
        }
        catch
        {
            await pieces.DisposeAsync().ConfigureAwait(false);
            stop.Dispose();
            throw;
        }
    }

    private sealed class OwningEnumerator(IAsyncEnumerator<ReadOnlyMemory<byte>> pieces, CancellationTokenSource stop) : IAsyncEnumerator<ReadOnlyMemory<byte>>
    {
        public ReadOnlyMemory<byte> Current => pieces.Current;

        public ValueTask<bool> MoveNextAsync() => pieces.MoveNextAsync();

        public async ValueTask DisposeAsync()
        {
            await pieces.DisposeAsync().ConfigureAwait(false);
            stop.Dispose();
        }
    }
}
