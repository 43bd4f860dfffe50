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
        text.Any(char.IsControl) ? Of(Encoding.UTF8.GetBytes(text), keepsLines) : text;

    public static string Of(ReadOnlySpan<byte> bytes, bool keepsLines = false)
    {
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var status = Rune.DecodeFromUtf8(bytes, out var rune, out var consumed);
            var isLayout = keepsLines && (rune.Value is '\n' or '\t' || bytes.StartsWith("\r\n"u8));
            if (status == OperationStatus.Done && (isLayout || !Rune.IsControl(rune)))
                text.Append(rune.ToString());
            else
                foreach (var odd in bytes[..consumed])
                    text.Append(CultureInfo.InvariantCulture, $"\\x{odd:x2}");
            bytes = bytes[consumed..];
        }

        return text.ToString();
    }

    /// <summary>Cuts a longer text, and marks the cut.</summary>
    public static string Shorten(string text, int lengthMax = 60) =>
        text.Length <= lengthMax ? text : text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)] + "…";
}
