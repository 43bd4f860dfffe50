using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra;

/// <summary>
/// Values as JSON, with the options of their client, or else by reflection. Names are read in any case, and public fields are included.
/// </summary>
public static class JsonExtensions
{
    internal const string NeedsReflection = "JSON without a JsonTypeInfo uses reflection. Pass one from a JsonSerializerContext.";

    /// <summary>
    /// Sets the options for the JSON calls, views and caches of a client or node. Call it before the first of them. In a host, call
    /// <c>AddLutraJson</c> instead.
    /// </summary>
    /// <param name="options">They are copied. Trimmed and NativeAOT programs pass those of a source-generated context.</param>
    public static void UseJson(this ILutraClient client, JsonSerializerOptions options) => new JsonContracts(options).ChooseFor(client);

    /// <summary>How this client maps a type. Pass it to <c>Do.PutJson</c> and <c>KeyValue.Json</c>, which know no client.</summary>
    /// <exception cref="InvalidOperationException">Reflection is disabled, and the client's options have no metadata.</exception>
    public static JsonTypeInfo<T> JsonTypeOf<T>(this ILutraClient client) => JsonContracts.Of(client).ForReading<T>();

    /// <summary>Deserializes the value from JSON with the default options. For a client's, pass <see cref="JsonTypeOf"/>.</summary>
    /// <inheritdoc cref="ValueExtensions.Json{T}(KeyValue, JsonTypeInfo{T})" path="/exception"/>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static T Json<T>(this KeyValue found)
        where T : notnull => found.Json(JsonContracts.Default.ForReading<T>());

    /// <summary>Reads a value from JSON, or null if the key does not exist.</summary>
    /// <exception cref="JsonException">The value is not valid for the type.</exception>
    /// <exception cref="LutraException">The store is unavailable, or refuses the read.</exception>
    public static ValueTask<T?> GetJsonAsync<T>(this ILutraClient client, string key, CancellationToken cancellationToken = default)
        where T : class => client.GetJsonAsync(key, client.JsonTypeOf<T>(), default(ReadOptions), cancellationToken);

    /// <summary>Stores a value as JSON.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync"/>
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, CancellationToken cancellationToken = default) =>
        client.PutAsync(Do.PutJson(key, value, JsonContracts.Of(client).ForWriting<T>()), default, cancellationToken);

    /// <summary>Stores a value as JSON, in a key that the store deletes after a time to live.</summary>
    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        client.PutExpiringAsync(Do.PutJson(key, value, JsonContracts.Of(client).ForWriting<T>()), timeToLive, default, cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, T?> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, client.JsonTypeOf<T>(), cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, Task<T?>> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, client.JsonTypeOf<T>(), cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, CancellationToken, Task<T?>> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, client.JsonTypeOf<T>(), cancellationToken);
}

/// <summary>Numbers and other value types as JSON. Constraints cannot tell overloads of one class apart.</summary>
public static class JsonValueTypeExtensions
{
    /// <inheritdoc cref="JsonExtensions.GetJsonAsync"/>
    public static async ValueTask<T?> GetJsonAsync<T>(
        this ILutraClient client, string key, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
        where T : struct =>
        (await client.GetAsync(key, default(ReadOptions), cancellationToken).ConfigureAwait(false))?.Json(type);

    /// <inheritdoc cref="JsonExtensions.GetJsonAsync"/>
    public static ValueTask<T?> GetJsonAsync<T>(this ILutraClient client, string key, CancellationToken cancellationToken = default)
        where T : struct => client.GetJsonAsync(key, client.JsonTypeOf<T>(), cancellationToken);

    /// <param name="update">Gets the type's default, such as 0, if the key does not exist. May be called several times.</param>
    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    public static async ValueTask<T> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T, T> update, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
        where T : struct
    {
        T value = default;
        await client.UpdateAsync(Encoding.UTF8.GetBytes(key), Update, cancellationToken).ConfigureAwait(false);
        return value;

        byte[] Update(KeyValue? found)
        {
            value = update(LosslessJson.Read(found, type, out var unknown));
            return LosslessJson.Update(unknown, value, type);
        }
    }

    /// <inheritdoc cref="UpdateJsonAsync{T}(ILutraClient, string, Func{T, T}, JsonTypeInfo{T}, CancellationToken)"/>
    public static ValueTask<T> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T, T> update, CancellationToken cancellationToken = default)
        where T : struct => client.UpdateJsonAsync(key, update, client.JsonTypeOf<T>(), cancellationToken);
}
