using System.ComponentModel;
using Google.Protobuf;

namespace Lutra.Client.Grpc;

/// <summary>A bidirectional streaming call. Supports one reader and one writer at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrpcStream<TReply> : IAsyncDisposable
    where TReply : class, IMessage<TReply>
{
    private readonly MessageContent outgoing;
    private readonly Task<HttpResponseMessage> answered;
    private readonly MessageParser<TReply> parser;
    private GrpcFrameReader? reader;

    internal GrpcStream(MessageContent outgoing, Task<HttpResponseMessage> answered, MessageParser<TReply> parser) =>
        (this.outgoing, this.answered, this.parser) = (outgoing, answered, parser);

    public ValueTask SendAsync(IMessage message, CancellationToken cancellationToken) => outgoing.SendAsync(message, cancellationToken);

    /// <summary>Closes the request stream. Replies continue.</summary>
    public void Complete() => outgoing.Complete();

    /// <summary>The next message; null if the call ended with OK. Throws <see cref="GrpcException"/> if it failed.</summary>
    public async ValueTask<TReply?> ReadAsync(CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        try
        {
            response = await answered.WaitAsync(cancellationToken);
            reader ??= new GrpcFrameReader(await response.Content.ReadAsStreamAsync(cancellationToken));
            if (await reader.ReadAsync(parser, cancellationToken) is { } message)
                return message;
        }
        catch (Exception broken) when (GrpcChannel.IsBroken(broken, cancellationToken))
        {
            throw GrpcChannel.Broken(broken);
        }

        GrpcStatus.Check(response);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        outgoing.Complete();
        reader?.Dispose();
        if (answered.IsCompletedSuccessfully)
            (await answered).Dispose();
        outgoing.Dispose();
    }
}
