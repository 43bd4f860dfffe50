using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Lutra.StateMachines;

/// <summary>
/// Compares JSON documents regardless of the order of properties and elements, because equal dictionaries and sets may enumerate in
/// different orders. The hash is stored in snapshots, but a difference is always confirmed from the documents.
/// </summary>
internal static class JsonFingerprint
{
    private const int ShownCharsMax = 80;

    public static string Of(ReadOnlySpan<byte> document) => HashOf(document).ToString("x16", CultureInfo.InvariantCulture);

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

    private static ulong HashOf(ReadOnlySpan<byte> document)
    {
        var json = Open(document);
        return HashOfToken(ref json);
    }

    // A container adds the hashes of its members, so their order does not matter. Text is hashed with FNV-1a.
    private static ulong HashOfToken(ref Utf8JsonReader json)
    {
        var kind = json.TokenType;
        var hash = 0xcbf29ce484222325 + (ulong)kind;
        foreach (var next in json.ValueSpan)
            hash = (hash ^ next) * 0x100000001b3;
        if (kind == JsonTokenType.PropertyName && json.Read())
            hash += HashOfToken(ref json);
        while (kind is JsonTokenType.StartObject or JsonTokenType.StartArray
            && json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
            hash += HashOfToken(ref json);

        // The finalizer of SplitMix64. Without it, two properties could swap their values unnoticed.
        hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
        hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
        return hash ^ (hash >> 31);
    }
}
