using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Lutra.Recipes.Updates;

namespace Lutra;

/// <summary>Atomic read-modify-write of one key, with a commit for each change.</summary>
public static class UpdateExtensions
{
    /// <summary>
    /// Reads a key and writes what <paramref name="update"/> returns. If the key changed in between, starts again, until it succeeds or is
    /// cancelled. The key keeps its lease, and an unchanged value is not written. <see cref="LutraError.OutcomeUnknown"/> is not retried,
    /// because that could apply the update twice.
    /// </summary>
    /// <param name="update">Gets null if the key does not exist, and returns null to delete it. May be called several times.</param>
    /// <returns>What the last call of <paramref name="update"/> returned.</returns>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static ValueTask<string?> UpdateAsync(
        this ILutraClient client, string key, Func<string?, string?> update, CancellationToken cancellationToken = default) =>
        UpdateTextAsync(client, key, update, timeToLive: null, cancellationToken);

    /// <param name="timeToLive">
    /// If the update creates the key, it expires after this time, which is rounded up to whole seconds. An existing key keeps its expiry.
    /// </param>
    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    public static ValueTask<string?> UpdateAsync(
        this ILutraClient client, string key, Func<string?, string?> update, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) => UpdateTextAsync(client, key, update, timeToLive, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    public static ValueTask<byte[]?> UpdateAsync(
        this ILutraClient client, ReadOnlyMemory<byte> key, Func<KeyValue?, byte[]?> update, CancellationToken cancellationToken = default) =>
        RunAsync<byte[]>(client, key, found => new(update(found)), static (_, value) => value, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, T?> update, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
        where T : class => RunJsonAsync<T>(client, key, old => new(update(old)), type, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<string?> UpdateAsync(
        this ILutraClient client, string key, Func<string?, Task<string?>> update, CancellationToken cancellationToken = default) =>
        RunAsync<string>(client, KeyOf(key), found => new(update(TextOf(found))), EncodeText, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<string?> UpdateAsync(
        this ILutraClient client, string key, Func<string?, CancellationToken, Task<string?>> update,
        CancellationToken cancellationToken = default) =>
        client.UpdateAsync(key, (string? old) => update(old, cancellationToken), cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<byte[]?> UpdateAsync(
        this ILutraClient client, string key, Func<KeyValue?, byte[]?> update, CancellationToken cancellationToken = default) =>
        client.UpdateAsync(KeyOf(key), update, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, Task<T?>> update, JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default)
        where T : class => RunJsonAsync<T>(client, key, old => new(update(old)), type, cancellationToken);

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, CancellationToken, Task<T?>> update, JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, (T? old) => update(old, cancellationToken), type, cancellationToken);

    private static ValueTask<string?> UpdateTextAsync(
        ILutraClient client, string key, Func<string?, string?> update, TimeSpan? timeToLive, CancellationToken cancellationToken) =>
        SingleUpdates.Of(client).RunAsync<string>(
            KeyOf(key), found => new(update(TextOf(found))), EncodeText, timeToLive, cancellationToken);

    private static ValueTask<T?> RunJsonAsync<T>(
        ILutraClient client, string key, Func<T?, ValueTask<T?>> update, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class
    {
        UnknownMembers? unknown = null;
        return RunAsync<T>(
            client, KeyOf(key), found => update(LosslessJson.Read(found, type, out unknown)),
            (_, value) => LosslessJson.Update(unknown, value, type), cancellationToken);
    }

    private static byte[] KeyOf(string key) => Encoding.UTF8.GetBytes(key);

    private static byte[] EncodeText(KeyValue? found, string text) => Encoding.UTF8.GetBytes(text);

    private static string? TextOf(KeyValue? found) => UpdatedValue.Of(found).Text;

    private static ValueTask<T?> RunAsync<T>(
        ILutraClient client, ReadOnlyMemory<byte> key, Func<KeyValue?, ValueTask<T?>> update, Func<KeyValue?, T, byte[]> encode,
        CancellationToken cancellationToken)
        where T : class => SingleUpdates.Of(client).RunAsync(key, update, encode, timeToLive: null, cancellationToken);
}
