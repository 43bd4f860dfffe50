using System.Buffers;
using System.Runtime.InteropServices;
using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// A client's value in a decoded command, which is decompressed when its bytes are first read. The applier needs only its length and its
/// compressed form.
/// </summary>
internal sealed class CompressedValue(EncodedValue encoded) : MemoryManager<byte>
{
    private readonly EncodedValue encoded = encoded;
    private byte[]? decompressed;

    public override Memory<byte> Memory => CreateMemory(encoded.Length);

    private byte[] Decompressed => decompressed ??= encoded.ToArray();

    /// <summary>How the log holds the value of a decoded put.</summary>
    public static EncodedValue EncodingOf(ReadOnlyMemory<byte> value) =>
        MemoryMarshal.TryGetMemoryManager(value, out CompressedValue? compressed) ? compressed.encoded : EncodedValue.Plain(value);

    public override Span<byte> GetSpan() => Decompressed;

    public override MemoryHandle Pin(int elementIndex = 0) => Decompressed.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
        // The handle belongs to the array.
    }

    protected override void Dispose(bool disposing)
    {
        // It holds only managed memory.
    }
}
