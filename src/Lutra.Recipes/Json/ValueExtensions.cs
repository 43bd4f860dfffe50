using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra;

/// <summary>Values as text and JSON.</summary>
public static class ValueExtensions
{
    /// <summary>The key as text (UTF-8).</summary>
    public static string KeyText(this KeyValue found) => Encoding.UTF8.GetString(found.Key.Span);

    /// <summary>The value as text (UTF-8).</summary>
    public static string Text(this KeyValue found) => Encoding.UTF8.GetString(found.Value.Span);

    /// <summary>Deserializes the value from JSON.</summary>
    /// <param name="type">Type metadata from a source-generated <see cref="System.Text.Json.Serialization.JsonSerializerContext"/>.</param>
    /// <exception cref="JsonException">The value is not valid for the type, or is null.</exception>
    public static T Json<T>(this KeyValue found, JsonTypeInfo<T> type)
        where T : notnull =>
        LosslessJson.Read(found.Key.Span, found.Value.Span, type)
        ?? throw new JsonException($"The value of '{found.KeyText()}' is null.");

    /// <summary>Stores a value as JSON.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, JsonTypeInfo<T> type, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        client.PutAsync(Do.PutJson(key, value, type), options, cancellationToken);

    /// <inheritdoc cref="JsonExtensions.GetJsonAsync"/>
    public static async ValueTask<T?> GetJsonAsync<T>(
        this ILutraClient client, string key, JsonTypeInfo<T> type, ReadOptions options = default, CancellationToken cancellationToken = default)
        where T : class =>
        (await client.GetAsync(key, options, cancellationToken).ConfigureAwait(false))?.Json(type);

    /// <inheritdoc cref="PutJsonAsync{T}(ILutraClient, string, T, JsonTypeInfo{T}, WriteOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        client.PutAsync(Do.PutJson(key, value, type), default, cancellationToken);

    /// <summary>Stores a value as JSON, in a key that the store deletes after a time to live.</summary>
    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, JsonTypeInfo<T> type, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) =>
        client.PutExpiringAsync(Do.PutJson(key, value, type), timeToLive, default, cancellationToken);

    /// <inheritdoc cref="GetJsonAsync{T}(ILutraClient, string, JsonTypeInfo{T}, ReadOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> GetJsonAsync<T>(
        this ILutraClient client, string key, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class =>
        client.GetJsonAsync(key, type, default(ReadOptions), cancellationToken);
}
