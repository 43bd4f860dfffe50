using System.Text;

namespace Lutra.Node.Model;

/// <summary>Shortens messages to the length that the receiver accepts.</summary>
internal static class TextLimit
{
    /// <summary>The longest prefix of <paramref name="text"/> with at most <paramref name="bytesMax"/> bytes of UTF-8.</summary>
    public static string Shorten(string text, int bytesMax)
    {
        if (Encoding.UTF8.GetMaxByteCount(text.Length) <= bytesMax || Encoding.UTF8.GetByteCount(text) <= bytesMax)
            return text;

        var bytes = 0;
        var length = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            if (bytes + rune.Utf8SequenceLength > bytesMax)
                break;

            bytes += rune.Utf8SequenceLength;
            length += rune.Utf16SequenceLength;
        }

        return text[..length];
    }
}
