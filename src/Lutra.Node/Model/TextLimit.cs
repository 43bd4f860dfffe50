using System.Text;
using System.Text.Unicode;

namespace Lutra.Node.Model;

/// <summary>Shortens messages to the length that the receiver accepts.</summary>
internal static class TextLimit
{
    /// <summary>The longest prefix of <paramref name="text"/> with at most <paramref name="bytesMax"/> bytes of UTF-8.</summary>
    public static string Shorten(string text, int bytesMax)
    {
        if (Encoding.UTF8.GetMaxByteCount(text.Length) <= bytesMax || Encoding.UTF8.GetByteCount(text) <= bytesMax)
            return text;

        Utf8.FromUtf16(text, new byte[bytesMax], out var length, out _);
        return text[..length];
    }
}
