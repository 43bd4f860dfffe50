using Lutra.Abstractions.Streams;

namespace Lutra.Node.Platform.Network;

/// <summary>A stream that reads and writes spans and cannot seek.</summary>
internal abstract class DuplexStream : UnseekableStream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    public abstract override int Read(Span<byte> buffer);

    public abstract override void Write(ReadOnlySpan<byte> buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
}
