using System.Buffers;
using System.Text;

namespace Lutra.Abstractions.Values;

/// <summary>Makes text from outside safe for a log or a terminal: control characters and invalid UTF-8 become \xNN.</summary>
internal static class PrintableText
{
    private const int EscapeLength = 4;

    // What stands for each byte by itself. Binary values would defeat the prediction of a branch between characters and escapes.
    private static readonly string[] Forms =
        [.. Enumerable.Range(0, 256).Select(each => each is >= ' ' and <= '~' ? $"{(char)each}" : $"\\x{each:x2}")];

    private static readonly string PaddedForms = string.Concat(Forms.Select(form => form.PadRight(EscapeLength)));

    /// <param name="text">Any text.</param>
    /// <param name="keepsLines">Line ends and tabs stay. Otherwise the result is one line.</param>
    public static string Of(string text, bool keepsLines = false) =>
        text.AsSpan().ContainsAnyInRange('\0', '\x1f') || text.AsSpan().ContainsAnyInRange('\x7f', '\x9f')
            ? Of(Encoding.UTF8.GetBytes(text), keepsLines)
            : text;

    public static string Of(ReadOnlySpan<byte> bytes, bool keepsLines = false)
    {
        if (!bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~'))
            return Encoding.UTF8.GetString(bytes);
        var buffer = ArrayPool<char>.Shared.Rent(bytes.Length * EscapeLength);
        var length = 0;
        while (!bytes.IsEmpty)
        {
            if (MayBeginKeptRune(bytes, keepsLines) && Rune.DecodeFromUtf8(bytes, out var rune, out var consumed) == OperationStatus.Done
                && (!Rune.IsControl(rune) || rune.Value is '\n' or '\t' || bytes.StartsWith("\r\n"u8)))
            {
                length += rune.EncodeToUtf16(buffer.AsSpan(length));
                bytes = bytes[consumed..];
                continue;
            }

            PaddedForms.AsSpan(bytes[0] * EscapeLength, EscapeLength).CopyTo(buffer.AsSpan(length));
            length += Forms[bytes[0]].Length;
            bytes = bytes[1..];
        }

        var text = new string(buffer, 0, length);
        ArrayPool<char>.Shared.Return(buffer);
        return text;
    }

    /// <summary>Cuts a longer text, and marks the cut.</summary>
    public static string Shorten(string text, int lengthMax = 60) =>
        text.Length <= lengthMax ? text : text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)] + "…";

    /// <summary>Whether the first two bytes have the form 11xxxxxx 10xxxxxx of UTF-8, or the first may be part of a line's layout.</summary>
    private static bool MayBeginKeptRune(ReadOnlySpan<byte> bytes, bool keepsLines) =>
        (bytes is [var first, var second, ..] && (((first << 8) | second) & 0xc0c0) == 0xc080) || (keepsLines && bytes[0] < ' ');
}
