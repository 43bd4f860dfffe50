using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra;

/// <summary>
/// Values as JSON, by reflection. Names are written as declared and read in any case, and public fields are included.
/// For other options, trimming or NativeAOT, use the overloads with a <see cref="JsonTypeInfo{T}"/>.
/// </summary>
public static class JsonExtensions
{
    internal const string NeedsReflection = "JSON without a JsonTypeInfo uses reflection. Pass one from a JsonSerializerContext.";

    /// <inheritdoc cref="ValueExtensions.Json{T}(KeyValue, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static T Json<T>(this KeyValue found)
        where T : notnull => found.Json(TypeOf<T>());

    /// <summary>Reads a value from JSON, or null if the key does not exist.</summary>
    /// <exception cref="JsonException">The value is not valid for the type.</exception>
    /// <exception cref="LutraException">The store is unavailable, or refuses the read.</exception>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> GetJsonAsync<T>(this ILutraClient client, string key, CancellationToken cancellationToken = default)
        where T : class => client.GetJsonAsync(key, TypeOf<T>(), default(ReadOptions), cancellationToken);

    /// <summary>Stores a value as JSON.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync"/>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, CancellationToken cancellationToken = default) =>
        client.PutAsync(Do.PutJson(key, value), default, cancellationToken);

    /// <summary>Stores a value as JSON, in a key that the store deletes after a time to live.</summary>
    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<PutResult> PutJsonAsync<T>(
        this ILutraClient client, string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        client.PutExpiringAsync(Do.PutJson(key, value), timeToLive, default, cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, T?> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, TypeOf<T>(), cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1), RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, Task<T?>> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, TypeOf<T>(), cancellationToken);

    /// <inheritdoc cref="UpdateExtensions.UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1), RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, CancellationToken, Task<T?>> update, CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, update, TypeOf<T>(), cancellationToken);

    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    internal static JsonTypeInfo<T> TypeOf<T>() => ReflectedJson.ForReading<T>();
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
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static ValueTask<T?> GetJsonAsync<T>(this ILutraClient client, string key, CancellationToken cancellationToken = default)
        where T : struct => client.GetJsonAsync(key, JsonExtensions.TypeOf<T>(), cancellationToken);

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
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static ValueTask<T> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T, T> update, CancellationToken cancellationToken = default)
        where T : struct => client.UpdateJsonAsync(key, update, JsonExtensions.TypeOf<T>(), cancellationToken);
}
