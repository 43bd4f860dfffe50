using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Metrics;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Etcd.Gateway;

/// <summary>Reads consecutive JSON objects from a request's body.</summary>
/// <param name="sizeBytesMax">The size limit of one object, checked while it is read.</param>
internal sealed class GatewayMessageReader(
    ClientBodyReader body, MessageDescriptor shape, int sizeBytesMax, GrpcMethodCounters? counters = null) : MessageReader
{
    // The position up to which the next object was parsed, so that one in many pieces is not parsed from the start for each of them.
    private JsonReaderState seen;
    private long seenBytes;

    public override async ValueTask<bool> ReadAsync(CancellationToken cancellationToken)
    {
        Release();
        while (true)
        {
            var read = await body.ReadAsync(cancellationToken);
            if (TryCut(read, out var json))
            {
                Parse(json);
                return true;
            }

            var sizeBytes = read.Buffer.Length;
            Return(read);
            if (read.IsCompleted)
                return false;
            Check(sizeBytes);
        }
    }

    /// <summary>Reads the whole body as the only message of a call. An empty body is an empty message.</summary>
    public async ValueTask ReadOnlyMessageAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await body.ReadAsync(cancellationToken);
            var sizeBytes = read.Buffer.Length;
            if (read.IsCompleted && sizeBytes <= sizeBytesMax)
            {
                Parse(read.Buffer);
                return;
            }

            Return(read);
            Check(sizeBytes);
        }
    }

    public override void Release()
    {
        base.Release();
        body.Release();
    }

    /// <summary>Keeps the bytes if more will follow. Precedes a refusal, so that the connection stays usable.</summary>
    private void Return(in ReadResult read) => body.AdvanceTo(read.IsCompleted ? read.Buffer.End : read.Buffer.Start, read.Buffer.End);

    private void Check(long sizeBytes)
    {
        if (sizeBytes > sizeBytesMax)
            throw GrpcMessageReader.TooLarge(sizeBytes, sizeBytesMax);
    }

    private bool TryCut(in ReadResult read, out ReadOnlySequence<byte> json)
    {
        var buffer = read.Buffer;
        json = default;
        if (seenBytes == 0 && GatewayJson.IsBlank(buffer))
            return false;
        try
        {
            if (!HasWhole(buffer.Slice(seenBytes), read.IsCompleted))
                return false;
        }
        catch (JsonException malformed)
        {
            var reason = GatewayJson.ReasonOf(malformed, buffer);
            body.AdvanceTo(buffer.End);
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the body is not valid JSON: {reason}");
        }

        json = buffer.Slice(0, seenBytes);
        (seen, seenBytes) = (default, 0);
        return true;
    }

    /// <summary>Parses the new bytes and returns whether the value is complete.</summary>
    private bool HasWhole(in ReadOnlySequence<byte> unseen, bool isLast)
    {
        var reader = new Utf8JsonReader(unseen, isLast, seen);
        var ends = false;
        while (!ends && reader.Read())
            ends = reader.CurrentDepth == 0 && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray);
        seenBytes += reader.BytesConsumed;
        seen = reader.CurrentState;
        return ends;
    }

    private void Parse(in ReadOnlySequence<byte> json)
    {
        try
        {
            Message = GatewayJson.Parse(shape, json);
            counters?.Received(Message.Length);
        }
        finally
        {
            body.AdvanceTo(json.End);
        }
    }
}
