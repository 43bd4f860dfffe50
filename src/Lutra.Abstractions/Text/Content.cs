using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;
using Lutra.Abstractions.Keys;

namespace Lutra.Abstractions.Text;

/// <summary>Compares and prints the bytes and lists in records by their content. The compiler's own members go by reference.</summary>
internal static class Content
{
    private const int ShownBytesMax = 64;
    private const int ShownItemsMax = 10;

    public static bool Same(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span);

    public static bool Same<T>(ImmutableArray<T> one, ImmutableArray<T> other)
        where T : IEquatable<T> => one.AsSpan().SequenceEqual(other.AsSpan());

    public static int Hash(ReadOnlyMemory<byte> bytes) => KeyComparer.Instance.GetHashCode(bytes);

    /// <summary>Text in quotes; hexadecimal if it is not UTF-8 or has control characters. Long content is cut off.</summary>
    public static string Show(ReadOnlyMemory<byte> bytes)
    {
        Span<char> buffer = stackalloc char[ShownBytesMax];
        var head = bytes.Span[..Math.Min(bytes.Length, ShownBytesMax)];
        var isWhole = head.Length == bytes.Length;
        var status = Utf8.ToUtf16(head, buffer, out _, out var length, replaceInvalidSequences: false, isFinalBlock: isWhole);
        var text = buffer[..length].ToString();
        var isText = status != System.Buffers.OperationStatus.InvalidData && !text.Any(char.IsControl);
        return $"{(isText ? $"\"{text}\"" : $"0x{Convert.ToHexString(head)}")}{(isWhole ? "" : $"… ({bytes.Length} bytes)")}";
    }

    public static string Show<T>(ImmutableArray<T> items)
    {
        var all = items.IsDefault ? [] : items;
        var text = new StringBuilder("[").AppendJoin(", ", all.Take(ShownItemsMax));
        return text.Append(all.Length > ShownItemsMax ? $", … ({all.Length} items)]" : "]").ToString();
    }
}
