using System.Runtime.CompilerServices;

namespace Lutra.Client.Retry;

/// <summary>The history, with the retries of <see cref="CallLoop"/>.</summary>
internal sealed class ClientHistory(CallLoop calls, ILutraClient store) : ILutraHistory
{
    public ValueTask<Revision> RevisionAtAsync(DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.History.RevisionAtAsync(time, options, stop), cancellationToken);

    public ValueTask<HistoryPage<KeyChange>> ReadPageAsync(HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(
            CallSafety.Read, new RangeOperation(query.Range), (endpoint, stop) => endpoint.History.ReadPageAsync(query, options, stop),
            cancellationToken);

    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(
            CallSafety.Read, new RangeOperation(query.Range), (endpoint, stop) => endpoint.History.DiffPageAsync(query, options, stop),
            cancellationToken);

    public ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default) => WriteAsync(
        request.DryRun, (endpoint, stop) => endpoint.History.UndoPageAsync(request, stop),
        static item => new KeyRevert(item.Change.Difference, item.Action) { StateMachine = item.StateMachine },
        static (item, action) => item with { Action = action }, cancellationToken);

    public async ValueTask<HistoryPage<KeyRevert>> RevertPageAsync(RevertRequest request, CancellationToken cancellationToken = default)
    {
        // A repeat of the first page must not revert what others have written since the first attempt.
        if (request is { DryRun: false, Page: null, Until.Value: 0 })
        {
            var plan = await RevertPageAsync(request with { DryRun = true }, cancellationToken).ConfigureAwait(false);
            request = request with { Until = plan.Revision };
        }

        return await WriteAsync(
            request.DryRun, (endpoint, stop) => endpoint.History.RevertPageAsync(request, stop),
            static item => item, static (item, action) => item with { Action = action }, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<HistoryPage<T>> WriteAsync<T>(
        bool isDryRun, Func<ILutraClient, CancellationToken, ValueTask<HistoryPage<T>>> call, Func<T, KeyRevert> revertOf,
        Func<T, UndoAction, T> withAction, CancellationToken cancellationToken, [CallerMemberName] string method = "")
    {
        if (isDryRun)
            return await calls.RunAsync(CallSafety.Read, call, cancellationToken, method).ConfigureAwait(false);
        var began = (await store.TransactAsync(new([], [], []), default, cancellationToken).ConfigureAwait(false)).Revision;
        var attempts = 0;
        var page = await calls.RunAsync(CallSafety.WriteWithKey, (endpoint, stop) =>
        {
            attempts++;
            return call(endpoint, stop);
        }, cancellationToken, method).ConfigureAwait(false);
        if (attempts == 1)
            return page;
        try
        {
            KeyRevert[] items = [.. page.Items.Select(revertOf)];
            var actions = await RepeatedPage.ActionsAsync(store, began, items, cancellationToken).ConfigureAwait(false);
            return page with { Items = [.. page.Items.Zip(actions, withAction)] };
        }
        catch (LutraException unread)
        {
            throw new LutraException(LutraError.OutcomeUnknown, $"It is unknown which keys were written: {unread.Message}", unread);
        }
    }
}
