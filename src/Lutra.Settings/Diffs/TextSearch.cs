using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Diffs;

/// <summary>Finds a text in the names and values of keys, in any case, and also where JSON has escaped it.</summary>
internal sealed partial class TextSearch(string text)
{
    private const int ContextLength = 40;

    // JSON is often a string within other JSON.
    private const int EscapingsMax = 3;

    /// <summary>An encrypted value never matches, because any short text occurs in some ciphertext.</summary>
    public bool Matches(KeyValue found) => found.KeyText().Contains(text, StringComparison.OrdinalIgnoreCase)
        || (found.Text() is var value && !SecretForm.IsMarked(value) && IndexIn(value, EscapingsMax) >= 0);

    /// <summary>The part of a value around the first match, or its beginning if only the name matches.</summary>
    /// <param name="masks">Whether to hide secrets. Masking begins at the start, because a part would not show where they begin.</param>
    public string Excerpt(KeyValue found, bool masks)
    {
        var value = found.Text();
        var at = Math.Max(0, IndexIn(value, EscapingsMax));
        var start = Math.Max(value.AsSpan(0, at).LastIndexOf('\n') + 1, at - ContextLength);
        var lineEnd = value.AsSpan(at).IndexOfAny('\r', '\n') is >= 0 and var length ? at + length : value.Length;
        var end = Math.Min(lineEnd, at + text.Length + ContextLength);
        var shown = masks ? SecretMask.HideStart(found.KeyText(), value, end) : value;
        return $"{(start > 0 ? "…" : "")}{shown[start..end]}{(end < value.Length ? "…" : "")}";
    }

    /// <returns>The position in the value as it is stored, or -1.</returns>
    private int IndexIn(string value, int escapings)
    {
        var at = value.IndexOf(text, StringComparison.OrdinalIgnoreCase);
        if (at >= 0 || escapings == 0 || !Escape().IsMatch(value))
            return at;
        at = IndexIn(Unescape(value), escapings - 1);
        foreach (var escape in Escape().EnumerateMatches(value))
        {
            if (escape.Index >= at)
                break;
            at += escape.Length - 1;
        }

        return at;
    }

    private static string Unescape(string value)
    {
        var (plain, copied) = (new StringBuilder(value.Length), 0);
        foreach (var escape in Escape().EnumerateMatches(value))
        {
            plain.Append(value, copied, escape.Index - copied).Append(CharacterOf(value.AsSpan(escape.Index + 1, escape.Length - 1)));
            copied = escape.Index + escape.Length;
        }

        return plain.Append(value.AsSpan(copied)).ToString();
    }

    private static char CharacterOf(ReadOnlySpan<char> escape) => escape[0] switch
    {
        'u' => (char)ushort.Parse(escape[1..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
        'b' => '\b',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        var itself => itself,
    };

    [GeneratedRegex("""\\(?:u[0-9A-Fa-f]{4}|["\\/bfnrt])""")]
    private static partial Regex Escape();
}
