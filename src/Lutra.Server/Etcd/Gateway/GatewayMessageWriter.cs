using System.Buffers;
using Google.Protobuf.Reflection;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Metrics;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Etcd.Gateway;

/// <summary>Writes a method's messages as JSON. A stream has one line per message; otherwise the one message is the whole body.</summary>
internal sealed class GatewayMessageWriter(HttpResponse response, MessageDescriptor shape, bool isStream, GrpcMethodCounters? counters)
    : MessageWriter, IDisposable
{
    private JsonTranscoder? message;
    private bool isLineOpen;

    public override int Expansion => 2;

    public override IBufferWriter<byte> Begin(int sizeBytes)
    {
        counters?.Sent(sizeBytes);
        SentBytes += sizeBytes;
        EndLine();
        isLineOpen = isStream;
        if (isStream)
            response.BodyWriter.Write("{\"result\":"u8);
        message ??= new JsonTranscoder(response.BodyWriter);
        message.Begin(shape, sizeBytes);
        return message;
    }

    public override async ValueTask<bool> FlushAsync(CancellationToken cancellationToken)
    {
        // Before the first message an error can still set the HTTP status.
        if (message is null)
            return true;
        EndLine();
        return !(await response.BodyWriter.FlushAsync(cancellationToken)).IsCompleted;
    }

    public override void Abort() => response.HttpContext.Abort();

    /// <summary>Ends the last message. If it is incomplete, only a broken connection can tell the client.</summary>
    public void Dispose()
    {
        if (message is { IsWithinMessage: true })
            Abort();
        EndLine();
    }

    private void EndLine()
    {
        if (!isLineOpen || message!.IsWithinMessage)
            return;
        isLineOpen = false;
        response.BodyWriter.Write("}\n"u8);
    }
}
