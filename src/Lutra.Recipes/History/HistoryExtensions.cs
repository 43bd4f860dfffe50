using System.Runtime.CompilerServices;
using Lutra.Recipes.Failures;

namespace Lutra;

/// <summary>Enumerates the pages of <see cref="ILutraHistory"/>, with one of them in memory at a time.</summary>
public static class HistoryExtensions
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Enumerates changes in the order of their revisions.</summary>
    /// <inheritdoc cref="ILutraHistory.ReadPageAsync" path="/exception"/>
    public static IAsyncEnumerable<KeyChange> ReadAsync(
        this ILutraHistory history, HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        ItemsAsync(query.Page, (page, token) => history.ReadPageAsync(query with { Page = page }, options, token), cancellationToken);

    /// <summary>Enumerates the keys whose value or lease differs between two revisions, in key order.</summary>
    /// <inheritdoc cref="ILutraHistory.DiffPageAsync" path="/exception"/>
    public static IAsyncEnumerable<KeyDifference> DiffAsync(
        this ILutraHistory history, DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        ItemsAsync(query.Page, (page, token) => history.DiffPageAsync(query with { Page = page }, options, token), cancellationToken);

    /// <summary>Reverts a revision while it is enumerated: see <see cref="ILutraHistory.UndoPageAsync"/>.</summary>
    /// <inheritdoc cref="ILutraHistory.UndoPageAsync" path="/exception"/>
    public static IAsyncEnumerable<KeyUndo> UndoAsync(this ILutraHistory history, UndoRequest request, CancellationToken cancellationToken = default) =>
        ItemsAsync(request.Page, (page, token) => history.UndoPageAsync(request with { Page = page }, token), cancellationToken);

    /// <summary>Reverts a range while it is enumerated: see <see cref="ILutraHistory.RevertPageAsync"/>.</summary>
    /// <inheritdoc cref="ILutraHistory.RevertPageAsync" path="/exception"/>
    public static IAsyncEnumerable<KeyRevert> RevertAsync(
        this ILutraHistory history, RevertRequest request, CancellationToken cancellationToken = default) =>
        ItemsAsync(request.Page, (page, token) => history.RevertPageAsync(request with { Page = page }, token), cancellationToken);

    /// <summary>
    /// Yields every change from a revision on exactly once, and polls for new ones five times a second. Waits for as long as the store is
    /// unavailable, and fails with <see cref="LutraError.Compacted"/> instead of leaving a gap.
    /// </summary>
    /// <param name="from">None: the oldest revision that is retained.</param>
    /// <exception cref="LutraException">Changes were compacted before they were read, or the store denies the read.</exception>
    public static async IAsyncEnumerable<HistoryPage<KeyChange>> FollowAsync(
        this ILutraHistory history, KeyRange range, Revision from = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var attempts = ClientFailures.Of(history).Watches.Track();
        for (var query = new HistoryQuery(range) { From = from }; ;)
        {
            var page = await TryReadAsync(history, query, attempts, cancellationToken).ConfigureAwait(false);
            if (page is { Items.IsEmpty: false })
                yield return page;
            if (page is not null)
                query = page.Next is null ? new HistoryQuery(range) { From = page.Revision.Next } : query with { Page = page.Next };
            if (page?.Next is null)
                await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async ValueTask<HistoryPage<KeyChange>?> TryReadAsync(
        ILutraHistory history, HistoryQuery query, Attempts attempts, CancellationToken cancellationToken)
    {
        try
        {
            var page = await history.ReadPageAsync(query, default, cancellationToken).ConfigureAwait(false);
            attempts.Succeeded();
            return page;
        }
        catch (LutraException failure) when (failure.Error is LutraError.Unavailable or LutraError.Overloaded)
        {
            attempts.Failed(failure);
            return null;
        }
    }

    internal static async IAsyncEnumerable<T> ItemsAsync<T>(
        string? next, Func<string?, CancellationToken, ValueTask<HistoryPage<T>>> read, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        do
        {
            var page = await read(next, cancellationToken).ConfigureAwait(false);
            foreach (var item in page.Items)
                yield return item;
            next = page.Next;
        }
        while (next is not null);
    }
}
