using System.Buffers;
using System.Text;

namespace Lutra.Abstractions.Values;

/// <summary>Makes text from outside safe for a log or a terminal: control characters and invalid UTF-8 become \xNN.</summary>
internal static class PrintableText
{
    private const string HexDigits = "0123456789abcdef";
    private const int EscapeLength = 4;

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
        for (int consumed; !bytes.IsEmpty; bytes = bytes[consumed..])
        {
            if (bytes[0] is >= (byte)' ' and <= (byte)'~')
            {
                consumed = bytes.IndexOfAnyExceptInRange((byte)' ', (byte)'~') is >= 0 and var plain ? plain : bytes.Length;
                length += Encoding.ASCII.GetChars(bytes[..consumed], buffer.AsSpan(length));
                continue;
            }

            var status = Rune.DecodeFromUtf8(bytes, out var rune, out consumed);
            var isLayout = keepsLines && (rune.Value is '\n' or '\t' || bytes.StartsWith("\r\n"u8));
            length += status == OperationStatus.Done && (isLayout || !Rune.IsControl(rune))
                ? rune.EncodeToUtf16(buffer.AsSpan(length))
                : Escape(bytes[..consumed], buffer.AsSpan(length));
        }

        var text = new string(buffer, 0, length);
        ArrayPool<char>.Shared.Return(buffer);
        return text;
    }

    /// <summary>Cuts a longer text, and marks the cut.</summary>
    public static string Shorten(string text, int lengthMax = 60) =>
        text.Length <= lengthMax ? text : text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)] + "…";

    private static int Escape(ReadOnlySpan<byte> bytes, Span<char> target)
    {
        foreach (var odd in bytes)
        {
            (target[0], target[1], target[2], target[3]) = ('\\', 'x', HexDigits[odd >> 4], HexDigits[odd & 0xf]);
            target = target[EscapeLength..];
        }

        return bytes.Length * EscapeLength;
    }
}
