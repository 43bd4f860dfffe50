using System.Text.Json;

namespace Lutra.StateMachines;

/// <summary>
/// Notices a renamed property, whose data JSON would drop. An added or a removed property alone is an ordinary upgrade or its rollback.
/// </summary>
internal static class JsonRenames
{
    /// <param name="reloaded">What this code saves after loading <paramref name="stored"/>.</param>
    /// <returns>Two properties of one object, of which one is only in the stored document and the other only in the reloaded one.</returns>
    public static (string Old, string New)? Find(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> reloaded)
    {
        if (stored.Span.SequenceEqual(reloaded.Span) || JsonFingerprint.Of(stored.Span) == JsonFingerprint.Of(reloaded.Span))
            return null;
        var options = new JsonDocumentOptions { MaxDepth = StateJson.DepthMax };
        using JsonDocument before = JsonDocument.Parse(stored, options), after = JsonDocument.Parse(reloaded, options);
        return Find(before.RootElement, after.RootElement);
    }

    public static Dictionary<string, JsonElement> PropertiesOf(JsonElement value)
    {
        Dictionary<string, JsonElement> properties = [];
        foreach (var property in value.EnumerateObject())
            properties[property.Name] = property.Value;
        return properties;
    }

    private static (string Old, string New)? Find(JsonElement stored, JsonElement reloaded)
    {
        if (stored.ValueKind == JsonValueKind.Array && reloaded.ValueKind == JsonValueKind.Array)
            return stored.EnumerateArray().Zip(reloaded.EnumerateArray(), Find).FirstOrDefault(found => found is not null);
        if (stored.ValueKind != JsonValueKind.Object || reloaded.ValueKind != JsonValueKind.Object)
            return null;

        // A set may have reordered objects of different types.
        var (before, after) = (PropertiesOf(stored), PropertiesOf(reloaded));
        if (before.GetValueOrDefault("$type").ToString() != after.GetValueOrDefault("$type").ToString())
            return null;
        if (before.Keys.Except(after.Keys).FirstOrDefault() is { } lost && after.Keys.Except(before.Keys).FirstOrDefault() is { } added)
            return (lost, added);
        return before.Keys.Intersect(after.Keys).Select(name => Find(before[name], after[name])).FirstOrDefault(found => found is not null);
    }
}
