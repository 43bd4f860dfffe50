using Lutra.Abstractions.History;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.History;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Api.Host;
using Lutra.Node.Api.Results;
using Lutra.Recipes.History;

namespace Lutra.Node.Api.Calls;

/// <summary>The history as one caller may see it. Pages are read in slices, on the account of its client.</summary>
/// <param name="store">Writes the transactions of an undo or a revert, as the same caller.</param>
/// <param name="handOver">Gets the keys of each page while its memory is still reserved, so that it can reserve what comes next.</param>
internal sealed class CallerHistory(RequestPath path, ILutraClient store, Func<IEnumerable<KeyValue?>, ValueTask>? handOver = null)
    : ILutraHistory
{
    public CallerHistory With(Func<IEnumerable<KeyValue?>, ValueTask> receiver) => new(path, store, receiver);

    public ValueTask<Revision> RevisionAtAsync(DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        ReadAsync(
            range: null, options, (state, _) => new TimeSearch(time, state.Revision, state.Floor, path.Node.Now),
            static search => new ValueTask<Revision>(search.Result), cancellationToken);

    public ValueTask<HistoryPage<KeyChange>> ReadPageAsync(HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        ReadAsync(query.Range, options, (state, _) => new HistoryCursor(query, state.Revision, state.Floor), cursor => HandOverAsync(cursor.ToPage(), KeysOf), cancellationToken);

    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        ReadAsync(query.Range, options, (state, _) => new DiffCursor(query, state.Revision, state.Floor), cursor => HandOverAsync(cursor.ToPage(), static each => [each.Before, each.After]), cancellationToken);

    // A narrower range must be readable as a whole: else refusals would reveal which keys it has.
    public ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default) => WriteAsync(
        IsAll(request.Range) ? null : request.Range,
        request.DryRun ? null : request.Revision,
        (state, caller) => new UndoCursor(
            request, state.Revision, state.Floor,
            path.Node.Host.Users.IsRestricted(caller) ? key => CheckUndo(caller, key, request.Revision) : null),
        async cursor =>
        {
            var page = cursor.ToPage();
            path.Record?.Add("history", request.Range);
            var steps = RevertStep.LeaveOutMachines(page.Items.Select(static item => item.Step));
            if (!request.DryRun)
                await new RevertWriter(store, request.DropEndedLeases).WriteAsync(steps, cancellationToken).ConfigureAwait(false);
            var items = page.Items.Zip(
                steps, static (item, step) => new KeyUndo(item.Change, step.Action) { StateMachine = step.StateMachine });
            var undone = new HistoryPage<KeyUndo>(path.Node.Revision, page.CompactRevision, [.. items], page.Next);
            return await HandOverAsync(undone, static each => KeysOf(each.Change)).ConfigureAwait(false);
        },
        cancellationToken);

    public ValueTask<HistoryPage<KeyRevert>> RevertPageAsync(
        RevertRequest request, CancellationToken cancellationToken = default) => WriteAsync(
        request.Range,
        request.DryRun ? null : request.To,
        (state, caller) =>
        {
            Refusal.ThrowIf(path.Node.Auth.CheckWrite(caller, request.Range));
            return new RevertCursor(request, state.Revision, state.Floor);
        },
        async cursor =>
        {
            var page = cursor.ToPage();
            var steps = RevertStep.LeaveOutMachines(page.Items);
            if (!request.DryRun)
                await new RevertWriter(store, request.DropEndedLeases).WriteAsync(steps, cancellationToken).ConfigureAwait(false);
            var reverted = new HistoryPage<KeyRevert>(
                page.Revision, page.CompactRevision, [.. steps.Select(static step => step.ToResult())], page.Next);
            return await HandOverAsync(reverted, static each => [each.Difference.Before, each.Difference.After]).ConfigureAwait(false);
        },
        cancellationToken);

    private static KeyValue?[] KeysOf(KeyChange change) => [change.Current, change.Previous];

    private static bool IsAll(KeyRange range) => range is { From.IsEmpty: true, End.IsEmpty: true };

    private async ValueTask<HistoryPage<T>> HandOverAsync<T>(HistoryPage<T> page, Func<T, KeyValue?[]> keysOf)
    {
        if (handOver is not null)
            await handOver(page.Items.SelectMany(keysOf)).ConfigureAwait(false);
        return page;
    }

    private void CheckRead(in Caller caller, KeyRange? range)
    {
        var refusal = range is { } keys ? path.Node.Auth.CheckRead(caller, keys) : path.Node.Auth.CheckUser(caller);
        Refusal.ThrowIf(refusal is { Error: LutraError.Denied } && range is { } denied && IsAll(denied)
            ? new Refusal(LutraError.Denied, "This user may not read all keys. Specify a key or a prefix.")
            : refusal);
    }

    private void CheckUndo(in Caller caller, KeyRange key, Revision revision)
    {
        var refusal = path.Node.Auth.CheckRead(caller, key) ?? path.Node.Auth.CheckWrite(caller, key);
        Refusal.ThrowIf(refusal is { Error: LutraError.Denied }
            ? new Refusal(LutraError.Denied, $"Revision {revision} changed keys that this user may not both read and write. Limit the undo to a prefix with both permissions, or use another user.")
            : refusal);
    }

    /// <summary>Runs a page of an undo or a revert.</summary>
    /// <param name="target">The revision that it names, whose history is held until the last page; null for a dry run.</param>
    private ValueTask<HistoryPage<TItem>> WriteAsync<TCursor, TItem>(
        KeyRange? range, Revision? target, Func<ReadState, Caller, TCursor> open, Func<TCursor, ValueTask<HistoryPage<TItem>>> finish,
        CancellationToken cancellationToken)
        where TCursor : ResultCursor
    {
        if (target is not { } named)
            return ReadAsync(range, default, open, finish, cancellationToken);
        HistoryHold hold = null!;
        return ReadAsync(
            range, default, (state, caller) => open(state.WithFloorAtMost(hold.Floor), caller),
            async cursor =>
            {
                var holds = path.Node.Host.Reverts;
                holds.Keep(named, hold);
                HistoryPage<TItem>? page = null;
                try
                {
                    return page = await finish(cursor).ConfigureAwait(false);
                }
                finally
                {
                    // A page that has failed is asked for again.
                    if (page is { Next: null })
                        holds.Release(named);
                    else
                        holds.Keep(named, hold);
                }
            },
            cancellationToken, host => hold = host.Reverts.Hold(named));
    }

    /// <param name="range">The keys that the caller must be allowed to read; null: any user may ask.</param>
    /// <param name="finish">Runs while the memory of the page is still reserved.</param>
    private ValueTask<TResult> ReadAsync<TCursor, TResult>(
        KeyRange? range, ReadOptions options, Func<ReadState, Caller, TCursor> open, Func<TCursor, ValueTask<TResult>> finish,
        CancellationToken cancellationToken, Func<NodeHost, HistoryHold>? hold = null)
        where TCursor : ResultCursor => path.RunAsync(RequestKind.Read(options), async (host, caller) =>
    {
        if (range is { } asked)
        {
            path.Record?.Add("history", asked);
            Refusal.ThrowIf(OperationRules.Check(new RangeOperation(asked)));
        }

        if (options.Consistency == Consistency.Linearizable)
        {
            await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
            host.Following.RequireNoSuccessor();
        }

        if (host.Following.IsReadOnly)
            await host.Following.ConfirmReadAsync(options.Consistency, cancellationToken).ConfigureAwait(false);

        using var reader = new ResultReader(hold?.Invoke(host) ?? host.Keyspace.Hold(), host.Damage, path.Client);
        var state = host.Damage.Read(host.Keyspace, static keyspace => keyspace.BeginRead());
        CheckRead(caller, range);
        var cursor = open(state, caller);
        await reader.ReadAllAsync(cursor, DiscardingSink.Instance, cancellationToken).ConfigureAwait(false);
        return await finish(cursor).ConfigureAwait(false);
    }, cancellationToken);
}
