using System.Globalization;
using System.Runtime.InteropServices;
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
        var options = new JsonDocumentOptions { MaxDepth = StateJson.DepthMax };
        using JsonDocument one = JsonDocument.Parse(actual, options), other = JsonDocument.Parse(expected, options);
        var (path, left, right) = ("$", one.RootElement, other.RootElement);
        while (DifferingProperty(left, right) is { } property)
            (path, left, right) = ($"{path}.{property.Name}", property.Left, property.Right);
        return showsValues ? $"{path} is {Show(left)} instead of {Show(right)}" : $"{path} differs";
    }

    private static (string Name, JsonElement Left, JsonElement Right)? DifferingProperty(JsonElement left, JsonElement right)
    {
        if (left.ValueKind != JsonValueKind.Object || right.ValueKind != JsonValueKind.Object)
            return null;
        var others = JsonRenames.PropertiesOf(right);
        foreach (var property in left.EnumerateObject())
        {
            if (others.TryGetValue(property.Name, out var other)
                && HashOf(JsonMarshal.GetRawUtf8Value(property.Value)) != HashOf(JsonMarshal.GetRawUtf8Value(other)))
                return (property.Name, property.Value, other);
        }

        return null;
    }

    private static string Show(JsonElement value) =>
        value.GetRawText() is var text && text.Length > ShownCharsMax ? $"{text[..ShownCharsMax]}…" : text;

    private static ulong HashOf(ReadOnlySpan<byte> document)
    {
        var json = new Utf8JsonReader(document, new JsonReaderOptions { MaxDepth = StateJson.DepthMax });
        json.Read();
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
