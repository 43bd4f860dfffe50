using System.Buffers;
using System.Globalization;
using System.Text;

namespace Lutra.Abstractions.Values;

/// <summary>Makes text from outside safe for a log or a terminal: control characters and invalid UTF-8 become \xNN.</summary>
internal static class PrintableText
{
    /// <param name="text">Any text.</param>
    /// <param name="keepsLines">Line ends and tabs stay. Otherwise the result is one line.</param>
    public static string Of(string text, bool keepsLines = false) =>
        text.AsSpan().ContainsAnyInRange('\0', '\x1f') || text.AsSpan().ContainsAnyInRange('\x7f', '\x9f')
            ? Of(Encoding.UTF8.GetBytes(text), keepsLines)
            : text;

    public static string Of(ReadOnlySpan<byte> bytes, bool keepsLines = false)
    {
        StringBuilder? text = null;
        var (copied, at) = (0, 0);
        while (bytes[at..].IndexOfAnyExceptInRange((byte)' ', (byte)'~') is >= 0 and var plain)
        {
            var rest = bytes[(at + plain)..];
            var status = Rune.DecodeFromUtf8(rest, out var rune, out var consumed);
            var isLayout = keepsLines && (rune.Value is '\n' or '\t' || rest.StartsWith("\r\n"u8));
            at += plain + consumed;
            if (status == OperationStatus.Done && (isLayout || !Rune.IsControl(rune)))
                continue;
            (text ??= new()).Append(Encoding.UTF8.GetString(bytes[copied..(at - consumed)]));
            foreach (var odd in rest[..consumed])
                text.Append(CultureInfo.InvariantCulture, $"\\x{odd:x2}");
            copied = at;
        }

        var end = Encoding.UTF8.GetString(bytes[copied..]);
        return text?.Append(end).ToString() ?? end;
    }

    /// <summary>Cuts a longer text, and marks the cut.</summary>
    public static string Shorten(string text, int lengthMax = 60) =>
        text.Length <= lengthMax ? text : text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)] + "…";
}
