using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// Compares JSON documents regardless of the order of properties and elements, because equal dictionaries and sets may enumerate in
/// different orders. The hash is stored in snapshots, but a difference is always confirmed from the documents.
/// </summary>
internal static class JsonFingerprint
{
    private const int ShownCharsMax = 80;

    public static string Of(ReadOnlySpan<byte> document) => Format(HashOf(document));

    public static string Format(ulong hash) => hash.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Where two documents differ, such as <c>$.Free is [1] instead of [2]</c>; null if they do not.</summary>
    /// <param name="showsValues">Whether to add the values, which may not belong in a log.</param>
    public static string? Difference(ReadOnlyMemory<byte> actual, ReadOnlyMemory<byte> expected, bool showsValues = false)
    {
        if (actual.Span.SequenceEqual(expected.Span) || HashOf(actual.Span) == HashOf(expected.Span))
            return null;
        var path = "$";
        while (DifferingProperty(actual.Span, expected.Span) is var (name, left, right))
            (path, actual, expected) = ($"{path}.{name}", actual[left], expected[right]);
        return showsValues ? $"{path} is {Show(actual.Span)} instead of {Show(expected.Span)}" : $"{path} differs";
    }

    // A JsonDocument would take several times the size of the state.
    private static (string Name, Range Left, Range Right)? DifferingProperty(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (left is not [(byte)'{', ..] || right is not [(byte)'{', ..])
            return null;
        Dictionary<ulong, Range> others = [];
        for (var json = Open(right); TryReadProperty(ref json, out var name, out var value);)
            others[HashOf(right[name])] = value;
        for (var json = Open(left); TryReadProperty(ref json, out var name, out var value);)
        {
            if (others.TryGetValue(HashOf(left[name]), out var other) && HashOf(left[value]) != HashOf(right[other]))
                return (Open(left[name]).GetString()!, value, other);
        }

        return null;
    }

    /// <param name="name">Includes its quotes.</param>
    private static bool TryReadProperty(ref Utf8JsonReader json, out Range name, out Range value)
    {
        var isProperty = json.Read() && json.TokenType == JsonTokenType.PropertyName;
        name = (int)json.TokenStartIndex..((int)json.TokenStartIndex + json.ValueSpan.Length + 2);
        value = isProperty && json.Read() ? LogRecord.SkipValue(ref json) : default;
        return isProperty;
    }

    private static string Show(ReadOnlySpan<byte> value) =>
        Encoding.UTF8.GetString(value) is var text && text.Length > ShownCharsMax ? $"{text[..ShownCharsMax]}…" : text;

    private static Utf8JsonReader Open(ReadOnlySpan<byte> document)
    {
        var json = new Utf8JsonReader(document, new JsonReaderOptions { MaxDepth = StateJson.DepthMax });
        json.Read();
        return json;
    }

    private static ulong HashOf(ReadOnlySpan<byte> document) => new JsonHasher().Finish(document);
}
