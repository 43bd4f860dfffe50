namespace Lutra.Cli.Input;

/// <summary>A stream with the bytes before it that were already read from it.</summary>
internal sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream rest) : ReadOnlyStream
{
    private ReadOnlyMemory<byte> prefix = prefix;

    public override int Read(Span<byte> target)
    {
        if (prefix.IsEmpty)
            return rest.Read(target);
        var count = Math.Min(prefix.Length, target.Length);
        prefix.Span[..count].CopyTo(target);
        prefix = prefix[count..];
        return count;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> target, CancellationToken cancellationToken = default) =>
        prefix.IsEmpty ? rest.ReadAsync(target, cancellationToken) : new(Read(target.Span));

    public override Task<int> ReadAsync(byte[] target, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(target.AsMemory(offset, count), cancellationToken).AsTask();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            rest.Dispose();
        base.Dispose(disposing);
    }
}
