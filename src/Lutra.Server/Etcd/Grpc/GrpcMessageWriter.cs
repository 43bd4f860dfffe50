using System.Buffers;
using System.Buffers.Binary;
using Lutra.Node.Admission;
using Lutra.Server.Calls.Results;
using Lutra.Server.Metrics;
using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Http2.Hpack;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Writes uncompressed, length-prefixed messages to a call's stream.</summary>
internal sealed class GrpcMessageWriter(GrpcStream stream, HeaderField[] headers, GrpcMethodCounters? counters) : MessageWriter
{
    private const int PrefixBytes = 5;

    private readonly SegmentedBuffer unsent = new();
    private bool hasSentHeaders;

    public HeaderField[] Headers { get; set; } = headers;

    public override int ChunkBytes => EventChunks.SharedBytes;

    public override IBufferWriter<byte> Begin(int sizeBytes)
    {
        counters?.Sent(sizeBytes);
        SentBytes += sizeBytes;

        // The caller may wait for memory or a turn before it writes a large message, so nothing is allocated for that yet.
        var prefix = unsent.GetSpan(PrefixBytes + (sizeBytes <= AdmissionLimits.SmallBytes ? sizeBytes : 0));
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], sizeBytes);
        unsent.Advance(PrefixBytes);
        return unsent;
    }

    public override void WriteChunk(IBufferWriter<byte> message, ReadOnlyMemory<byte> chunk)
    {
        // A flush may leave the end unsent, which must not keep all the caller's memory alive after its charge has ended.
        if (chunk.Length > StreamOutput.UnsentBytesMax)
            unsent.Share(chunk, copiedBytes: StreamOutput.UnsentBytesMax);
        else
            base.WriteChunk(message, chunk);
    }

    public override ValueTask<bool> FlushAsync(CancellationToken cancellationToken)
    {
        var first = hasSentHeaders ? null : Headers;
        hasSentHeaders = true;
        return stream.SendAsync(first, unsent, cancellationToken);
    }

    public override void Abort() => stream.Abort();

    /// <summary>Sends the status in the trailers, or with the headers if there is no message ("Trailers-Only").</summary>
    public void End(HeaderField[] status)
    {
        if (hasSentHeaders || unsent.Length > 0)
            stream.End(hasSentHeaders ? null : Headers, unsent, status);
        else
            stream.End([.. Headers, .. status]);
    }

    /// <summary>Releases the memory of what was not sent.</summary>
    public void Drop() => unsent.Clear();
}
