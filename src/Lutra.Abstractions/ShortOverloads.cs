// Overloads whose last arguments could also be meant for an older overload, as in GetAsync(key, new(Consistency.Local)). Their priority
// keeps the meaning of such calls. C# 12 ignores priorities, so .NET 8 does not get them.
#if NET9_0_OR_GREATER
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Lutra.Abstractions.Transactions;
using Lutra.Abstractions.Values;

namespace Lutra;

public static partial class LutraClientExtensions
{
    /// <inheritdoc cref="GetAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<KeyValue?> GetAsync(this ILutraClient client, string key, CancellationToken cancellationToken) =>
        client.GetAsync(key, default(ReadOptions), cancellationToken);

    /// <inheritdoc cref="GetAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<KeyValue?> GetAsync(this ILutraClient client, ReadOnlyMemory<byte> key, CancellationToken cancellationToken) =>
        client.GetAsync(key, default(ReadOptions), cancellationToken);

    /// <inheritdoc cref="PutAsync(ILutraClient, string, string, WriteOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutAsync(this ILutraClient client, string key, string value, CancellationToken cancellationToken) =>
        client.PutAsync(Do.Put(key, value), default, cancellationToken);

    /// <inheritdoc cref="PutAsync(ILutraClient, string, string, WriteOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutAsync(
        this ILutraClient client, string key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        client.PutAsync(Do.Put(key, value), default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutAsync(
        this ILutraClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        client.PutExpiringAsync(Do.Put(key, value), timeToLive, default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<PutResult> PutAsync(
        this ILutraClient client, string key, ReadOnlyMemory<byte> value, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) =>
        client.PutExpiringAsync(Do.Put(key, value), timeToLive, default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<PutResult> PutExpiringAsync(
        this ILutraClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellationToken) =>
        client.PutAsync(key, value, timeToLive, cancellationToken);

    /// <inheritdoc cref="DeleteAsync(ILutraClient, string, WriteOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<bool> DeleteAsync(this ILutraClient client, string key, CancellationToken cancellationToken) =>
        client.DeleteAsync(key, default(WriteOptions), cancellationToken);
}

public static partial class RangeExtensions
{
    /// <inheritdoc cref="ListAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static IAsyncEnumerable<KeyValue> ListAsync(this ILutraClient client, string prefix, CancellationToken cancellationToken) =>
        client.ListAsync(prefix, default(ReadOptions), cancellationToken);
}

public static partial class ValueExtensions
{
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

public static partial class UpdateExtensions
{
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
        where T : class
    {
        UnknownMembers? unknown = null;
        return RunAsync<T>(
            client, KeyOf(key), found => new(update(LosslessJson.Read(found, type, out unknown))),
            (_, value) => LosslessJson.Update(unknown, value, type), cancellationToken);
    }

    /// <inheritdoc cref="UpdateAsync(ILutraClient, string, Func{string, string}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateJsonAsync<T>(
        this ILutraClient client, string key, Func<T?, CancellationToken, Task<T?>> update, JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default)
        where T : class => client.UpdateJsonAsync(key, (T? old) => update(old, cancellationToken), type, cancellationToken);
}

public static partial class JsonExtensions
{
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
}

public static partial class Do
{
    /// <summary>
    /// Writes a key that the store deletes after a time to live. Only for <see cref="Transaction.RunAsync"/>, which first grants a lease.
    /// The keys of a transaction with the same time to live share that lease, and it remains until it expires.
    /// </summary>
    /// <param name="timeToLive">Rounded up to whole seconds. The servers raise it to at least the time of an election.</param>
    /// <exception cref="LutraException">The time to live is not positive.</exception>
    [OverloadResolutionPriority(-1)]
    public static Operation Put(string key, string value, TimeSpan timeToLive) => ExpiringOperation.Of(Put(key, value), timeToLive);

    /// <inheritdoc cref="Put(string, string, TimeSpan)"/>
    [OverloadResolutionPriority(-1)]
    public static Operation Put(string key, ReadOnlyMemory<byte> value, TimeSpan timeToLive) =>
        ExpiringOperation.Of(Put(key, value), timeToLive);

    /// <inheritdoc cref="Put(string, string, TimeSpan)"/>
    [OverloadResolutionPriority(-1)]
    public static Operation PutJson<T>(string key, T value, JsonTypeInfo<T> type, TimeSpan timeToLive) =>
        ExpiringOperation.Of(PutJson(key, value, type), timeToLive);

    /// <inheritdoc cref="Put(string, string, TimeSpan)"/>
    [OverloadResolutionPriority(-1)]
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static Operation PutJson<T>(string key, T value, TimeSpan timeToLive) => ExpiringOperation.Of(PutJson(key, value), timeToLive);
}

public static partial class CoordinationExtensions
{
    /// <inheritdoc cref="HeldLease.GrantAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<HeldLease> HoldLeaseAsync(this ILutraClient client, CancellationToken cancellationToken) =>
        HeldLease.GrantAsync(client, null, cancellationToken);

    /// <param name="timeToLive">How long the lease outlives this process.</param>
    /// <inheritdoc cref="HeldLease.GrantAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<HeldLease> HoldLeaseAsync(
        this ILutraClient client, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        HeldLease.GrantAsync(client, new HoldOptions { TimeToLive = timeToLive }, cancellationToken);
}
#endif
