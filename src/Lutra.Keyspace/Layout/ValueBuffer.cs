using System.Runtime.InteropServices;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// Space for one value during one call: on the caller's stack, or in native memory if the value is long. An array would be a large
/// object, which only a full garbage collection frees.
/// </summary>
internal readonly unsafe ref struct ValueBuffer
{
    private const int StackBytesMax = 64 * 1024;

    private readonly void* native;

    /// <param name="stack">As many bytes as <see cref="StackBytesOf"/> returns.</param>
    public ValueBuffer(Span<byte> stack, int length)
    {
        native = stack.Length < length ? NativeMemory.Alloc((nuint)length) : null;
        Span = native is null ? stack : new Span<byte>(native, length);
    }

    /// <summary>Not initialised.</summary>
    public Span<byte> Span { get; }

    public static int StackBytesOf(int length) => length <= StackBytesMax ? length : 0;

    public void Dispose() => NativeMemory.Free(native);
}
