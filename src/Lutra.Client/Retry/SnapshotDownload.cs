using System.Runtime.CompilerServices;

namespace Lutra.Client.Retry;

/// <summary>
/// A snapshot from the first server that starts one. It cannot continue at another server, whose snapshot would have another revision.
/// </summary>
internal sealed class SnapshotDownload(CallLoop calls, ClientLifetime life)
{
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(ReadOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.Ended);
        var pieces = await BeginAnywhereAsync(options, either.Token, cancellationToken).ConfigureAwait(false);
        await using var piecesScope = pieces.ConfigureAwait(false);
        do
            yield return pieces.Current;
        while (await NextAsync(pieces, cancellationToken).ConfigureAwait(false));
    }

    // A server that is sending other snapshots refuses the first attempt, so that an idle one is found at once and a timeout can name
    // its cause. Later attempts wait in the server's queue; otherwise the clients that do would always come first.
    private async ValueTask<IAsyncEnumerator<ReadOnlyMemory<byte>>> BeginAnywhereAsync(
        ReadOptions options, CancellationToken whole, CancellationToken cancellationToken)
    {
        HashSet<ILutraClient> busy = [];
        string? refusal = null;
        try
        {
            return await calls.RunAsync(CallSafety.Read, AttemptAsync, cancellationToken, nameof(StreamAsync)).ConfigureAwait(false);
        }
        catch (LutraException late)
            when (late.Error == LutraError.Unavailable && refusal is not null && !late.Message.Contains(refusal, StringComparison.Ordinal))
        {
            throw new LutraException(late.Error, $"{late.Message} An earlier attempt was refused: {refusal}", late);
        }

        async ValueTask<IAsyncEnumerator<ReadOnlyMemory<byte>>> AttemptAsync(ILutraClient endpoint, CancellationToken stop)
        {
            try
            {
                return await BeginAsync(endpoint, options with { NoWait = !busy.Contains(endpoint) }, stop, whole).ConfigureAwait(false);
            }
            catch (LutraException refused) when (refused.Error == LutraError.Overloaded)
            {
                busy.Add(endpoint);
                refusal = refused.Message;
                throw;
            }
        }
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
