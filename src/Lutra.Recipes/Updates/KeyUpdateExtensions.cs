using Lutra.Abstractions.Operations;
using Lutra.Recipes.Updates;

namespace Lutra;

/// <summary>Atomic read-modify-write of one or several keys, whose callers share commits.</summary>
public static class KeyUpdateExtensions
{
    /// <summary>
    /// Reads keys, runs a function on them, and commits its changes atomically. If one of the keys changed in between, starts again, until
    /// it succeeds or is cancelled. Callers of this client that want the same key share a commit, so watches see only their last value.
    /// </summary>
    /// <param name="keys">All keys that the function may read or write.</param>
    /// <param name="update">Must be quick and synchronous, and may be called several times. If it throws, its changes are dropped.</param>
    /// <returns>What the last call of <paramref name="update"/> returned.</returns>
    /// <exception cref="ArgumentException">There are no keys, or the function is async.</exception>
    /// <exception cref="InvalidOperationException">It was called by the function of another such update.</exception>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public static ValueTask<T> UpdateAsync<T>(
        this ILutraClient client, IEnumerable<string> keys, Func<KeyUpdate, T> update, CancellationToken cancellationToken = default) =>
        RunAsync(client, keys, update, timeToLive: null, cancellationToken);

    /// <param name="timeToLive">
    /// The keys that the function creates expire after this time, which is rounded up to whole seconds. Existing keys keep their expiry.
    /// </param>
    /// <inheritdoc cref="UpdateAsync{T}(ILutraClient, IEnumerable{string}, Func{KeyUpdate, T}, CancellationToken)"/>
    public static ValueTask<T> UpdateAsync<T>(
        this ILutraClient client, IEnumerable<string> keys, Func<KeyUpdate, T> update, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) => RunAsync(client, keys, update, timeToLive, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(ILutraClient, IEnumerable{string}, Func{KeyUpdate, T}, CancellationToken)"/>
    public static async ValueTask UpdateAsync(
        this ILutraClient client, IEnumerable<string> keys, Action<KeyUpdate> update, CancellationToken cancellationToken = default) =>
        await RunAsync(client, keys, WithResult(update), timeToLive: null, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="UpdateAsync{T}(ILutraClient, IEnumerable{string}, Func{KeyUpdate, T}, TimeSpan, CancellationToken)"/>
    public static async ValueTask UpdateAsync(
        this ILutraClient client, IEnumerable<string> keys, Action<KeyUpdate> update, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) =>
        await RunAsync(client, keys, WithResult(update), timeToLive, cancellationToken).ConfigureAwait(false);

    internal static async ValueTask<T> RunAsync<T>(
        ILutraClient client, IEnumerable<string> keys, Func<KeyUpdate, T> update, TimeSpan? timeToLive, CancellationToken cancellationToken)
    {
        Synchronous.Require(update);

        // Checked here, because an error in a shared commit would also fail the other callers.
        if (timeToLive is { } time)
            ExpiringPut.SecondsOf(time);
        var call = new UpdateCall(keys, values => update(values), cancellationToken) { Client = client, TimeToLive = timeToLive };
        SharedUpdates.Of(client).Add(call);
        return (T)(await call.Result.WaitAsync(cancellationToken).ConfigureAwait(false))!;
    }

    private static Func<KeyUpdate, bool> WithResult(Action<KeyUpdate> update)
    {
        ArgumentNullException.ThrowIfNull(update);
        return values =>
        {
            update(values);
            return true;
        };
    }
}
