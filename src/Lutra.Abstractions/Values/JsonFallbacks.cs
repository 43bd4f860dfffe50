using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>Reads a document again with a plainer contract if a correction of <see cref="ReflectedJson"/> fails on it.</summary>
internal static class JsonFallbacks
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> Exact = [];
    private static readonly ConditionalWeakTable<JsonTypeInfo, Lazy<JsonTypeInfo>> Skipping = [];

    /// <summary>For a document with names that differ only in case, such as "e" and "E", and collide.</summary>
    /// <param name="anyCase">Must reject duplicate properties.</param>
    public static void RegisterExact(JsonTypeInfo anyCase, JsonTypeInfo exact) => Exact.AddOrUpdate(anyCase, exact);

    /// <summary>For a get-only collection that JSON can write but not read, such as a list of interfaces.</summary>
    public static void RegisterSkipping(JsonTypeInfo filling, Lazy<JsonTypeInfo> skipping) => Skipping.AddOrUpdate(filling, skipping);

    /// <summary>Reads the value of a key, and names the key in a <see cref="JsonException"/>.</summary>
    public static T? DeserializeValue<T>(ReadOnlySpan<byte> key, ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return Deserialize(json, type);
        }
        catch (JsonException invalid)
        {
            var message = $"The value of '{Encoding.UTF8.GetString(key)}' cannot be read. {invalid.Message}";
            throw new JsonException(message, invalid.Path, invalid.LineNumber, invalid.BytePositionInLine, invalid);
        }
    }

    private static T? Deserialize<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        catch (Exception failure) when (failure is JsonException or ArgumentException
            && Exact.TryGetValue(type, out var exact) && RepeatsAName(JsonElement.Parse(json)))
        {
            return JsonSerializer.Deserialize(json, (JsonTypeInfo<T>)exact);
        }
        catch (Exception failure) when (failure is not (JsonException or OutOfMemoryException) && Skipping.TryGetValue(type, out var plain))
        {
            return Deserialize(json, (JsonTypeInfo<T>)plain.Value);
        }
    }

    private static bool RepeatsAName(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return value.ValueKind == JsonValueKind.Array && value.EnumerateArray().Any(RepeatsAName);
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return value.EnumerateObject().Any(member => !names.Add(member.Name) || RepeatsAName(member.Value));
    }
}
