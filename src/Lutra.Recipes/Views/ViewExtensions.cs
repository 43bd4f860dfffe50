using System.Text.Json.Serialization.Metadata;

namespace Lutra;

/// <summary>Opens live views of prefixes.</summary>
public static class ViewExtensions
{
    /// <summary>
    /// Returns a view of the keys with a prefix, once it has all of them. Waits for as long as the store is unavailable, but an
    /// embedded node without a majority supplies its own copy. Open a view once and share it. It ends with its store, or when disposed.
    /// </summary>
    /// <param name="parse">Called once for each version of a key. If it throws, the key is among <see cref="LiveView{T}.Errors"/>.</param>
    /// <exception cref="LutraException">The store has stopped, or denies reading the prefix.</exception>
    public static async ValueTask<LiveView<T>> ViewAsync<T>(
        this ILutraClient client, string prefix, Func<KeyValue, T> parse, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parse);
        var view = new LiveView<T>(client, prefix, parse);
        try
        {
            await view.WaitForAsync(Revision.None.Next, cancellationToken).ConfigureAwait(false);
            return view;
        }
        catch
        {
            await view.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc cref="ViewAsync{T}(ILutraClient, string, Func{KeyValue, T}, CancellationToken)"/>
    public static ValueTask<LiveView<string>> ViewAsync(
        this ILutraClient client, string prefix, CancellationToken cancellationToken = default) =>
        client.ViewAsync(prefix, ValueExtensions.Text, cancellationToken);

    /// <inheritdoc cref="ViewAsync{T}(ILutraClient, string, Func{KeyValue, T}, CancellationToken)"/>
    public static ValueTask<LiveView<T>> ViewJsonAsync<T>(
        this ILutraClient client, string prefix, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
        where T : notnull => client.ViewAsync(prefix, found => found.Json(type), cancellationToken);

    /// <inheritdoc cref="ViewAsync{T}(ILutraClient, string, Func{KeyValue, T}, CancellationToken)"/>
    public static ValueTask<LiveView<T>> ViewJsonAsync<T>(
        this ILutraClient client, string prefix, CancellationToken cancellationToken = default)
        where T : notnull => client.ViewJsonAsync(prefix, client.JsonTypeOf<T>(), cancellationToken);
}
