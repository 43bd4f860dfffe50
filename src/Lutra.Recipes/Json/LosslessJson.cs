using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>
/// Writes and reads the JSON of values, updates and caches: what was stored comes back, or the call throws and names the member. The
/// caller's contract decides what is written. Reading and checking use contracts that are derived from it.
/// </summary>
internal static class LosslessJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, Derived> All = [];
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> Exact = [];

    /// <summary>For a document with names that differ only in case, such as "e" and "E", and collide.</summary>
    /// <param name="anyCase">Must reject duplicate properties.</param>
    public static void RegisterExact(JsonTypeInfo anyCase, JsonTypeInfo exact) => Exact.AddOrUpdate(anyCase, exact);

    /// <exception cref="JsonException">A part of the value would not come back.</exception>
    public static byte[] Write<T>(T value, JsonTypeInfo<T> type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        try
        {
            var checking = (JsonTypeInfo<T>?)DerivedFrom(type)?.Checking.GetTypeInfo(typeof(T));
            if (checking is not null)
                JsonSerializer.Serialize(Stream.Null, value, checking);
            ReadBack(json, value, type, checking ?? type);
            return json;
        }
        catch (JsonException loss)
        {
            var place = loss.Path is null ? "" : $" at {loss.Path}";
            throw new JsonException($"{typeof(T).Name} cannot be stored{place}. {loss.Message}", loss.Path, null, null, loss);
        }
    }

    /// <summary>The members that a type has not read into a value; null if there are none.</summary>
    public static UnknownMembers? UnknownOf<T>(ReadOnlyMemory<byte> stored, T? value, JsonTypeInfo<T> type) =>
        UnknownMembers.Of(stored, value, () => JsonSerializer.SerializeToUtf8Bytes(value!, type), Reader(type));

    /// <summary>Writes the successor of a value, with the members that the type does not know.</summary>
    /// <inheritdoc cref="Write" path="/exception"/>
    public static byte[] Update<T>(UnknownMembers? unknown, T value, JsonTypeInfo<T> type) =>
        unknown?.KeepIn(Write(value, type), value) ?? Write(value, type);

    /// <summary>Reads a value for an update.</summary>
    /// <param name="found">Null if the key does not exist.</param>
    public static T? Read<T>(KeyValue? found, JsonTypeInfo<T> type, out UnknownMembers? unknown)
        where T : notnull
    {
        var value = found is { } existing ? existing.Json(type) : default;
        unknown = found?.Value is { } stored ? UnknownOf(stored, value, type) : null;
        return value;
    }

    /// <summary>Reads the value of a key, and names the key in a <see cref="JsonException"/>.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> key, ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return Read(json, type);
        }
        catch (JsonException invalid)
        {
            var message = $"The value of '{Encoding.UTF8.GetString(key)}' cannot be read. {invalid.Message}";
            throw new JsonException(message, invalid.Path, invalid.LineNumber, invalid.BytePositionInLine, invalid);
        }
    }

    public static T? Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Reader(type));
        }
        catch (Exception failure) when (failure is JsonException or ArgumentException
            && Exact.TryGetValue(type, out var exact) && RepeatsAName(JsonElement.Parse(json)))
        {
            return Read(json, (JsonTypeInfo<T>)exact);
        }
        catch (Exception failure) when (failure is not (JsonException or OutOfMemoryException))
        {
            // JSON cannot create some members that have no setter, such as a list of interfaces. They may still have their initial values.
            var value = JsonSerializer.Deserialize(json, type);
            return JsonElement.DeepEquals(JsonElement.Parse(json), JsonSerializer.SerializeToElement(value!, type))
                ? value
                : throw new JsonException($"A member without a setter would be lost. {failure.Message}", failure);
        }
    }

    /// <param name="restored">A contract without the computed members, which may depend on what is not stored.</param>
    private static void ReadBack<T>(byte[] json, T value, JsonTypeInfo<T> type, JsonTypeInfo<T> restored)
    {
        var copy = CopyOf(json, type);
        if (json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(copy, type)))
            return;
        if (JsonDifference.PathOf(Written(value), Written(copy), again: Written(value)) is { } path)
            throw new JsonException("It would be read back as other JSON.", $"${path}", null, null);

        JsonElement Written(T each) => JsonSerializer.SerializeToElement(each, restored);
    }

    private static T CopyOf<T>(byte[] json, JsonTypeInfo<T> type)
    {
        try
        {
            return Read(json, type)!;
        }
        catch (Exception unreadable) when (unreadable is not (JsonException or OutOfMemoryException))
        {
            throw new JsonException($"It could never be read. {unreadable.Message}", unreadable);
        }
    }

    private static JsonTypeInfo<T> Reader<T>(JsonTypeInfo<T> type) =>
        (JsonTypeInfo<T>?)DerivedFrom(type)?.Reading.GetTypeInfo(typeof(T)) ?? type;

    /// <returns>Null for a converter, or for a contract that was made by hand and not by its options.</returns>
    private static Derived? DerivedFrom(JsonTypeInfo type) =>
        type is { Kind: not JsonTypeInfoKind.None, Options.IsReadOnly: true } && type.Options.TryGetTypeInfo(type.Type, out var own)
            && own == type ? All.GetValue(type.Options, static options => new(options)) : null;

    private static bool RepeatsAName(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return value.ValueKind == JsonValueKind.Array && value.EnumerateArray().Any(RepeatsAName);
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return value.EnumerateObject().Any(member => !names.Add(member.Name) || RepeatsAName(member.Value));
    }

    private sealed class Derived
    {
        public Derived(JsonSerializerOptions given)
        {
            Reading = With(given, JsonRestoring.Modify);
            Checking = With(Reading, contract => JsonLossCheck.Modify(contract, Reading));
        }

        public JsonSerializerOptions Reading { get; }

        public JsonSerializerOptions Checking { get; }

        private static JsonSerializerOptions With(JsonSerializerOptions options, Action<JsonTypeInfo> modifier)
        {
            var modified = new JsonSerializerOptions(options) { TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(modifier) };
            modified.MakeReadOnly();
            return modified;
        }
    }
}
