using System.Text.Json;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>
/// Recognizes JSON that was written for another type, which deserializes without an error and leaves members at their defaults. Only names
/// are compared, because computed properties and the order of a set may differ for the same type.
/// </summary>
internal static class JsonShape
{
    /// <param name="rewritten">The stored value, deserialized and serialized again.</param>
    public static bool Differs(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> rewritten)
    {
        if (stored.Span.SequenceEqual(rewritten.Span))
            return false;
        try
        {
            using JsonDocument before = JsonDocument.Parse(stored), after = JsonDocument.Parse(rewritten);
            if (before.RootElement.ValueKind == JsonValueKind.Number)
                return !JsonElement.DeepEquals(before.RootElement, after.RootElement);
            return Differs([before.RootElement], [after.RootElement], isRoot: true);
        }
        catch (JsonException)
        {
            // A serializer of another format has to reject foreign bytes itself.
            return false;
        }
    }

    private static bool Differs(IEnumerable<JsonElement> stored, IEnumerable<JsonElement> rewritten, bool isRoot)
    {
        var (before, after) = (ByName(stored), ByName(rewritten));

        // A property without a setter is written, but stays empty when it is read.
        if (!isRoot && (before.Count == 0 || after.Count == 0))
            return false;
        return before.Count != after.Count
            || before.Any(member => !after.Contains(member.Key) || Differs(member, after[member.Key], isRoot: false));
    }

    private static ILookup<string, JsonElement> ByName(IEnumerable<JsonElement> values) =>
        values.SelectMany(MembersOf).ToLookup(member => member.Name, member => member.Value, StringComparer.Ordinal);

    private static IEnumerable<JsonProperty> MembersOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject(),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(MembersOf),
        _ => [],
    };
}
