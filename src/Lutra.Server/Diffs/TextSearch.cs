using System.Text;
using Lutra.Extensions.Hosting.Secrets;

namespace Lutra.Server.Diffs;

/// <summary>Finds a text in the names and values of keys, in any case of its ASCII letters.</summary>
internal sealed class TextSearch(string text)
{
    private const int ContextLength = 40;

    private static readonly byte[] SecretMarker = Encoding.UTF8.GetBytes(SecretValue.Marker);

    private readonly byte[] wanted = Lower(Encoding.UTF8.GetBytes(text));

    /// <summary>An encrypted value never matches, because any short text occurs in some ciphertext.</summary>
    public bool Matches(KeyValue found) =>
        IsIn(found.Key.Span) || (!found.Value.Span.StartsWith(SecretMarker) && IsIn(found.Value.Span));

    /// <summary>The part of a value around the first match, or its beginning if only the name matches.</summary>
    /// <param name="masks">Whether to hide secrets. The whole value is masked, because a part would not show where they begin.</param>
    public string Excerpt(KeyValue found, bool masks)
    {
        var value = found.Text();
        var at = Math.Max(0, value.IndexOf(text, StringComparison.OrdinalIgnoreCase));
        var start = Math.Max(value.AsSpan(0, at).LastIndexOf('\n') + 1, at - ContextLength);
        var lineEnd = value.AsSpan(at).IndexOfAny('\r', '\n') is >= 0 and var length ? at + length : value.Length;
        var end = Math.Min(lineEnd, at + text.Length + ContextLength);
        var shown = masks ? SecretMask.Hide(found.KeyText(), value) : value;
        return $"{(start > 0 ? "…" : "")}{shown[start..end]}{(end < value.Length ? "…" : "")}";
    }

    private bool IsIn(ReadOnlySpan<byte> bytes) => bytes.Length >= wanted.Length && Lower(bytes).AsSpan().IndexOf(wanted) >= 0;

    private static byte[] Lower(ReadOnlySpan<byte> bytes)
    {
        var lower = bytes.ToArray();
        foreach (ref var letter in lower.AsSpan())
        {
            if (letter is >= (byte)'A' and <= (byte)'Z')
                letter |= 0x20;
        }

        return lower;
    }
}
