using Lutra.Storage.Checksums;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Splits a byte stream into the bodies of frames. Each body is its own array, so decoded values may reference it. Memory grows with the
/// received bytes, not with the announced length.
/// </summary>
internal sealed class FrameParser
{
    /// <summary>A body up to this size is allocated at once, so that an ordinary append is not copied again as it grows.</summary>
    private const int AtOnceBytes = 256 * 1024;

    /// <summary>The initial allocation for a longer body.</summary>
    private const int FirstBytes = 64 * 1024;

    private readonly byte[] headerBytes = new byte[FrameHeader.SizeBytes];
    private int headerFilled;
    private FrameHeader header;
    private byte[] body = [];
    private int bodyFilled;

    /// <summary>The maximum length of a body; raised after a valid hello.</summary>
    public int BodyBytesMax { get; set; } = FrameHeader.HelloBytesMax;

    /// <summary>A frame has started but is incomplete.</summary>
    public bool IsInsideFrame => headerFilled > 0;

    /// <summary>
    /// Consumes <paramref name="bytes"/> until a body is complete (true; call again with the rest) or nothing is left (false). After <see
    /// cref="FormatException"/> the rest of the stream is unusable.
    /// </summary>
    public bool TryTake(ref ReadOnlySpan<byte> bytes, out ReadOnlyMemory<byte> whole)
    {
        whole = default;
        if (headerFilled < FrameHeader.SizeBytes && !TakeHeader(ref bytes))
            return false;

        while (bodyFilled < header.BodyLengthBytes)
        {
            if (bytes.IsEmpty)
                return false;

            GrowBody();
            var count = Math.Min(bytes.Length, body.Length - bodyFilled);
            bytes[..count].CopyTo(body.AsSpan(bodyFilled));
            bytes = bytes[count..];
            bodyFilled += count;
        }

        if (Crc32C.Compute(body) != header.Checksum)
            throw new FormatException("Frame checksum mismatch.");

        whole = body;
        headerFilled = 0;
        body = [];
        bodyFilled = 0;
        return true;
    }

    private bool TakeHeader(ref ReadOnlySpan<byte> bytes)
    {
        var count = Math.Min(bytes.Length, FrameHeader.SizeBytes - headerFilled);
        bytes[..count].CopyTo(headerBytes.AsSpan(headerFilled));
        bytes = bytes[count..];
        headerFilled += count;
        if (headerFilled < FrameHeader.SizeBytes)
            return false;

        header = FrameHeader.Read(headerBytes);
        if (header.BodyLengthBytes == 0)
            throw new FormatException("Received an empty frame.");
        if (header.BodyLengthBytes > BodyBytesMax)
            throw new FormatException($"A frame of {header.BodyLengthBytes} bytes exceeds the limit of {BodyBytesMax}.");

        return true;
    }

    private void GrowBody()
    {
        if (bodyFilled < body.Length)
            return;

        var length = header.BodyLengthBytes;
        var target = length <= AtOnceBytes ? length : Math.Min(length, Math.Max(FirstBytes, body.Length * 2L));
        var larger = GC.AllocateUninitializedArray<byte>((int)target);
        body.AsSpan(0, bodyFilled).CopyTo(larger);
        body = larger;
    }
}
