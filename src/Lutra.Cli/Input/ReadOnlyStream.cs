using Lutra.Abstractions.Streams;

namespace Lutra.Cli.Input;

/// <summary>A stream that reads spans, and can neither write nor seek.</summary>
internal abstract class ReadOnlyStream : UnseekableStream
{
    public override bool CanRead => true;

    public override bool CanWrite => false;

    public abstract override int Read(Span<byte> target);

    public override int Read(byte[] target, int offset, int count) => Read(target.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
