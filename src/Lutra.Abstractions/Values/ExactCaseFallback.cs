using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra;

/// <summary>Reads a document by exact names if it has some that differ only in case, such as "e" and "E", and they collide.</summary>
internal static class ExactCaseFallback
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> Exact = [];

    /// <param name="anyCase">Must reject duplicate properties.</param>
    public static void Register(JsonTypeInfo anyCase, JsonTypeInfo exact) => Exact.AddOrUpdate(anyCase, exact);

    public static T? Deserialize<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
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
    }

    private static bool RepeatsAName(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return value.ValueKind == JsonValueKind.Array && value.EnumerateArray().Any(RepeatsAName);
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return value.EnumerateObject().Any(member => !names.Add(member.Name) || RepeatsAName(member.Value));
    }
}
