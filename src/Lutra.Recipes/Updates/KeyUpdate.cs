using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Lutra.Recipes.Updates;

namespace Lutra;

/// <summary>
/// The keys that an update has named, as its function sees them. Reads include the function's own changes. A key that the update has
/// not named causes an <see cref="ArgumentException"/>. This object is valid only until the function returns.
/// </summary>
public sealed class KeyUpdate
{
    private readonly ILutraClient client;
    private readonly TimeSpan? timeToLive;
    private Dictionary<string, UpdatedValue>? values;
    private Dictionary<(string Key, Type Type), (ReadOnlyMemory<byte> Bytes, UnknownMembers? Unknown)>? readAsJson;

    internal KeyUpdate(ILutraClient client, Dictionary<string, UpdatedValue> values, TimeSpan? timeToLive) =>
        (this.client, this.values, this.timeToLive) = (client, values, timeToLive);

    /// <summary>Whether a key exists.</summary>
    public bool Exists(string key) => ValueOf(key).Bytes is not null;

    /// <summary>The value as text, or null if the key does not exist.</summary>
    /// <exception cref="DecoderFallbackException">The value is not UTF-8.</exception>
    public string? Get(string key) => ValueOf(key).Text;

    /// <summary>A copy of the value, or null if the key does not exist.</summary>
    public byte[]? GetBytes(string key) => ValueOf(key).Bytes?.ToArray();

    /// <summary>The value from JSON, or the type's default, such as null or 0, if the key does not exist.</summary>
    /// <exception cref="JsonException">The value is not valid for the type.</exception>
    public T? GetJson<T>(string key, JsonTypeInfo<T> type)
    {
        if (ValueOf(key).Bytes is not { } bytes)
            return default;
        var value = LosslessJson.Read(Encoding.UTF8.GetBytes(key), bytes.Span, type);
        (readAsJson ??= [])[(key, typeof(T))] = (bytes, LosslessJson.UnknownOf(bytes, value, type));
        return value;
    }

    /// <inheritdoc cref="GetJson{T}(string, JsonTypeInfo{T})"/>
    public T? GetJson<T>(string key) => GetJson(key, client.JsonTypeOf<T>());

    /// <summary>Writes a key. An existing key keeps its lease, and so its expiry.</summary>
    public void Put(string key, string value) => Write(key, Encoding.UTF8.GetBytes(value));

    /// <inheritdoc cref="Put(string, string)"/>
    public void Put(string key, ReadOnlySpan<byte> value) => Write(key, value.ToArray());

    /// <summary>
    /// Writes a value as JSON. If the function has read it as the same type, it keeps the members that this type lacks. An existing key
    /// keeps its lease, and so its expiry.
    /// </summary>
    public void PutJson<T>(string key, T value, JsonTypeInfo<T> type)
    {
        UnknownMembers? unknown = null;
        if (ValueOf(key).Bytes is { } bytes && readAsJson?.TryGetValue((key, typeof(T)), out var read) == true)
        {
            // The function may have written the key since it read it.
            unknown = read.Bytes.Equals(bytes) ? read.Unknown : LosslessJson.UnknownOf(bytes, GetJson(key, type), type);
        }

        Write(key, LosslessJson.Update(unknown, value, type));
    }

    /// <inheritdoc cref="PutJson{T}(string, T, JsonTypeInfo{T})"/>
    public void PutJson<T>(string key, T value) => PutJson(key, value, client.JsonTypeOf<T>());

    /// <summary>Deletes a key, and returns whether it existed.</summary>
    public bool Delete(string key)
    {
        var existed = Exists(key);
        values![key] = new UpdatedValue(Bytes: null, KeepsLease: false);
        return existed;
    }

    internal void End() => values = null;

    private void Write(string key, byte[] value)
    {
        var updated = ValueOf(key).Put(value, timeToLive);
        values![key] = updated;
    }

    private UpdatedValue ValueOf(string key)
    {
        if (values is null)
            throw new InvalidOperationException("The keys of an update can be used only while its function runs.");
        return values.TryGetValue(key, out var value)
            ? value
            : throw new ArgumentException($"The key '{key}' is not among those that the update has named.", nameof(key));
    }
}
