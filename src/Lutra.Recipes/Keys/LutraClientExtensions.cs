using System.Runtime.CompilerServices;
using System.Text;

namespace Lutra;

/// <summary>The everyday calls with text keys and values (UTF-8).</summary>
public static class LutraClientExtensions
{
    /// <inheritdoc cref="ILutraClient.PutAsync"/>
    public static ValueTask<PutResult> PutAsync(
        this ILutraClient client, string key, ReadOnlyMemory<byte> value, WriteOptions options = default,
        CancellationToken cancellationToken = default) =>
        client.PutAsync(Do.Put(key, value), options, cancellationToken);

    /// <inheritdoc cref="ILutraClient.PutAsync"/>
    public static ValueTask<PutResult> PutAsync(
        this ILutraClient client, string key, string value, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        client.PutAsync(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)), options, cancellationToken);

    /// <summary>The newest version of a key, or null if it does not exist.</summary>
    /// <inheritdoc cref="ILutraClient.RangeAsync" path="/exception"/>
    public static ValueTask<KeyValue?> GetAsync(
        this ILutraClient client, string key, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        client.GetAsync(Encoding.UTF8.GetBytes(key), options, cancellationToken);

    /// <inheritdoc cref="GetAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    public static async ValueTask<KeyValue?> GetAsync(
        this ILutraClient client, ReadOnlyMemory<byte> key, ReadOptions options = default, CancellationToken cancellationToken = default)
    {
        var found = await client.RangeAsync(new RangeOperation(KeyRange.Single(key)), options, cancellationToken).ConfigureAwait(false);
        return found.KeyValues.IsEmpty ? null : found.KeyValues[0];
    }

    /// <summary>Deletes one key. Returns false if it did not exist.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static async ValueTask<bool> DeleteAsync(
        this ILutraClient client, string key, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var result = await client.DeleteAsync(new DeleteOperation(KeyRange.Single(Encoding.UTF8.GetBytes(key))), options, cancellationToken).ConfigureAwait(false);
        return result.Deleted > 0;
    }

    /// <summary>Deletes all keys with a prefix, in one revision, and returns their number.</summary>
    /// <exception cref="ArgumentException">The prefix is empty, which would delete the whole store.</exception>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static async ValueTask<long> DeletePrefixAsync(
        this ILutraClient client, string prefix, CancellationToken cancellationToken = default) =>
        (await client.DeleteAsync(Do.DeletePrefix(prefix), default, cancellationToken).ConfigureAwait(false)).Deleted;

    /// <param name="timeToLive">Rounded up to whole seconds. The servers raise it to at least the time of an election.</param>
    /// <inheritdoc cref="ILutraClient.GrantLeaseAsync"/>
    public static ValueTask<GrantLeaseResult> GrantLeaseAsync(
        this ILutraClient client, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        client.GrantLeaseAsync((long)Math.Ceiling(timeToLive.TotalSeconds), lease: 0, cancellationToken);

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

    /// <inheritdoc cref="DeleteAsync(ILutraClient, string, WriteOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<bool> DeleteAsync(this ILutraClient client, string key, CancellationToken cancellationToken) =>
        client.DeleteAsync(key, default(WriteOptions), cancellationToken);
}
