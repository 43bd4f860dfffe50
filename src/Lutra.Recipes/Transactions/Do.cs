using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Lutra.Recipes.Transactions;

namespace Lutra;

/// <summary>Operations of a transaction with text keys and values (UTF-8).</summary>
public static class Do
{
    /// <summary>Writes a key.</summary>
    /// <param name="lease">Attach the key to this lease; 0: none.</param>
    public static PutOperation Put(string key, string value, long lease = 0) => new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), lease);

    /// <inheritdoc cref="Put(string, string, long)"/>
    public static PutOperation Put(string key, ReadOnlyMemory<byte> value, long lease = 0) =>
        new(Encoding.UTF8.GetBytes(key), value, lease);

    /// <summary>Writes a value as JSON.</summary>
    /// <inheritdoc cref="Put(string, string, long)"/>
    public static PutOperation PutJson<T>(string key, T value, JsonTypeInfo<T> type, long lease = 0) =>
        Put(key, LosslessJson.Write(value, type), lease);

    /// <summary>Writes a value as JSON with the default options. For a client's, pass <see cref="JsonExtensions.JsonTypeOf"/>.</summary>
    /// <inheritdoc cref="Put(string, string, long)"/>
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static PutOperation PutJson<T>(string key, T value, long lease = 0) =>
        PutJson(key, value, JsonContracts.Default.ForWriting<T>(), lease);

    /// <summary>Reads a key.</summary>
    public static RangeOperation Get(string key) => new(KeyRange.Single(Encoding.UTF8.GetBytes(key)));

    /// <summary>Reads the keys with a prefix; with a limit of 0, all of them.</summary>
    public static RangeOperation GetPrefix(string prefix, long limit = 0) => new(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), limit);

    /// <summary>Deletes a key.</summary>
    public static DeleteOperation Delete(string key) => new(KeyRange.Single(Encoding.UTF8.GetBytes(key)));

    /// <summary>Deletes all keys with a prefix.</summary>
    /// <exception cref="ArgumentException">The prefix is empty, which would delete the whole store.</exception>
    public static DeleteOperation DeletePrefix(string prefix) => prefix is ""
        ? throw new ArgumentException("The prefix is empty. To delete all keys, use new DeleteOperation(KeyRange.All).", nameof(prefix))
        : new(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));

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
