using System.Globalization;
using Lutra.Recipes.Transactions;

namespace Lutra;

/// <summary>Tests, creates, counts and expires single keys, each in one atomic step.</summary>
public static class KeyExtensions
{
    /// <summary>Whether a key exists. Its value is not transferred.</summary>
    /// <inheritdoc cref="ILutraClient.RangeAsync" path="/exception"/>
    public static async ValueTask<bool> ExistsAsync(this ILutraClient client, string key, CancellationToken cancellationToken = default) =>
        (await client.RangeAsync(Do.Get(key) with { CountOnly = true }, default, cancellationToken).ConfigureAwait(false)).Count > 0;

    /// <summary>Writes a key if it does not exist. Returns whether it did.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static ValueTask<bool> TryAddAsync(
        this ILutraClient client, string key, string value, CancellationToken cancellationToken = default) =>
        TryAddAsync(client, key, Do.Put(key, value), cancellationToken);

    /// <param name="timeToLive">The store deletes the key after this time, which is rounded up to whole seconds.</param>
    /// <inheritdoc cref="TryAddAsync(ILutraClient, string, string, CancellationToken)"/>
    public static ValueTask<bool> TryAddAsync(
        this ILutraClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        TryAddAsync(client, key, ExpiringOperation.Of(Do.Put(key, value), timeToLive), cancellationToken);

    /// <summary>Gives a key a new time to live, and keeps its value. Returns false if it does not exist.</summary>
    /// <inheritdoc cref="ILutraClient.PutExpiringAsync"/>
    public static async ValueTask<bool> ExpireAsync(
        this ILutraClient client, string key, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        try
        {
            var put = Do.Put(key, "") with { IgnoreValue = true };
            await client.PutExpiringAsync(put, timeToLive, default, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (LutraException missing) when (missing.Error == LutraError.KeyNotFound)
        {
            return false;
        }
    }

    /// <summary>
    /// Adds to the decimal number in a key, and returns the sum. A missing key counts as 0, and an existing one keeps its expiry. Callers
    /// of this client that count on the same key at once share a commit, so watches see only their last sum.
    /// </summary>
    /// <exception cref="FormatException">The value is not a whole number.</exception>
    /// <exception cref="OverflowException">The value or the sum exceeds 64 bits.</exception>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static ValueTask<long> IncrementAsync(
        this ILutraClient client, string key, long by, CancellationToken cancellationToken = default) =>
        AddAsync(client, key, by, timeToLive: null, cancellationToken);

    /// <param name="timeToLive">
    /// If this call creates the key, it expires after this time, which is rounded up to whole seconds. Later calls do not extend it.
    /// </param>
    /// <inheritdoc cref="IncrementAsync(ILutraClient, string, long, CancellationToken)"/>
    public static ValueTask<long> IncrementAsync(
        this ILutraClient client, string key, long by, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        AddAsync(client, key, by, timeToLive, cancellationToken);

    /// <summary>Adds 1 to the decimal number in a key, and returns the sum. A missing key counts as 0.</summary>
    /// <inheritdoc cref="IncrementAsync(ILutraClient, string, long, CancellationToken)" path="/exception"/>
    public static ValueTask<long> IncrementAsync(this ILutraClient client, string key, CancellationToken cancellationToken = default) =>
        client.IncrementAsync(key, by: 1, cancellationToken);

    /// <summary>Adds 1 to the decimal number in a key, and returns the sum. A missing key counts as 0, and gets a time to live.</summary>
    /// <inheritdoc cref="IncrementAsync(ILutraClient, string, long, TimeSpan, CancellationToken)"/>
    public static ValueTask<long> IncrementAsync(
        this ILutraClient client, string key, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        AddAsync(client, key, by: 1, timeToLive, cancellationToken);

    private static ValueTask<long> AddAsync(
        ILutraClient client, string key, long by, TimeSpan? timeToLive, CancellationToken cancellationToken)
    {
        return KeyUpdateExtensions.RunAsync(client, [key], Add, timeToLive, cancellationToken);

        // The errors of long.Parse quote the value, which may be a secret.
        long Add(KeyUpdate keys)
        {
            try
            {
                var sum = checked(long.Parse(keys.Get(key) ?? "0", CultureInfo.InvariantCulture) + by);
                keys.Put(key, sum.ToString(CultureInfo.InvariantCulture));
                return sum;
            }
            catch (FormatException)
            {
                throw new FormatException($"The value of '{key}' is not a whole number.");
            }
            catch (OverflowException)
            {
                throw new OverflowException($"The value of '{key}', or its sum with {by}, exceeds 64 bits.");
            }
        }
    }

    private static async ValueTask<bool> TryAddAsync(ILutraClient client, string key, Operation put, CancellationToken cancellationToken) =>
        (await client.Transaction().If(When.Missing(key)).Then(put).RunAsync(cancellationToken).ConfigureAwait(false)).Succeeded;
}
