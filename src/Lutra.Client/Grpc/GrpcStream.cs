using Google.Protobuf;

namespace Lutra.Client.Grpc;

/// <summary>A bidirectional streaming call. Supports one reader and one writer at a time.</summary>
internal sealed class GrpcStream<TReply> : IAsyncDisposable
    where TReply : class, IMessage<TReply>
{
    private readonly MessageContent outgoing = new();
    private readonly CancellationTokenSource ending;
    private readonly Task<HttpResponseMessage> answered;
    private readonly MessageParser<TReply> parser;
    private GrpcFrameReader? reader;
    private Stream? body;
    private volatile bool isReading;
    private int isDisposed;

    internal GrpcStream(Func<HttpContent, CancellationToken, Task<HttpResponseMessage>> send, MessageParser<TReply> parser, CancellationToken cancellationToken)
    {
        this.parser = parser;
        ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        answered = StartAsync(send);
    }

    /// <summary>After the call has ended, messages are discarded, and <see cref="ReadAsync(CancellationToken)"/> reports the reason.</summary>
    public ValueTask SendAsync(IMessage message, CancellationToken cancellationToken) => outgoing.SendAsync(message, cancellationToken);

    /// <summary>Closes the request stream. Replies continue.</summary>
    public void Complete() => outgoing.Complete();

    /// <summary>The next message; null if the call ended with OK. Throws <see cref="GrpcException"/> if it failed.</summary>
    public ValueTask<TReply?> ReadAsync(CancellationToken cancellationToken) => ReadAsync(null, cancellationToken);

    /// <param name="parse">If not null, replaces the parser, for a caller that avoids copies. The bytes are valid until it returns.</param>
    internal async ValueTask<TReply?> ReadAsync(Func<ReadOnlyMemory<byte>, TReply>? parse, CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        isReading = true;
        try
        {
            response = await answered.WaitAsync(cancellationToken).ConfigureAwait(false);
            reader ??= new GrpcFrameReader(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
            if (await reader.ReadAsync(parser, parse, cancellationToken).ConfigureAwait(false) is { } message)
                return message;
        }
        catch (Exception broken) when (GrpcChannel.IsBroken(broken, cancellationToken))
        {
            throw GrpcChannel.Broken(broken);
        }
        finally
        {
            isReading = false;
        }

        GrpcStatus.Check(response);
        return null;
    }

    /// <summary>Reads the frames unparsed, for messages that may not fit in memory. Returns 0 at the end of a successful call.</summary>
    internal async ValueTask<int> ReadBytesAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            var response = await answered.WaitAsync(cancellationToken).ConfigureAwait(false);
            body ??= await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            var count = await body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (count == 0)
                GrpcStatus.Check(response);
            return count;
        }
        catch (Exception broken) when (GrpcChannel.IsBroken(broken, cancellationToken))
        {
            throw GrpcChannel.Broken(broken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
            return;
        outgoing.Abandon();

        // Resets the stream even if the server has not responded yet.
        await ending.CancelAsync().ConfigureAwait(false);
        await ((Task)answered).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (answered.IsCompletedSuccessfully)
            (await answered.ConfigureAwait(false)).Dispose();

        // A buffer that a read still uses must not return to the pool.
        if (!isReading)
            reader?.Dispose();
        outgoing.Dispose();
        ending.Dispose();
    }

    private async Task<HttpResponseMessage> StartAsync(Func<HttpContent, CancellationToken, Task<HttpResponseMessage>> send)
    {
        try
        {
            return await send(outgoing, ending.Token).ConfigureAwait(false);
        }
        catch
        {
            outgoing.Abandon();
            throw;
        }
    }
}
