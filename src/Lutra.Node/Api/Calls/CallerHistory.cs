using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Abstractions.History;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.History;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Api.Results;
using Lutra.Node.Model;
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
    public ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default) => ReadAsync(
        IsAll(request.Range) ? null : request.Range,
        default,
        (state, caller) => new UndoCursor(
            request, state.Revision, state.Floor,
            path.Node.Host.Users.IsRestricted(caller) ? key => CheckUndo(caller, key, request.Revision) : null),
        async cursor =>
        {
            var page = cursor.ToPage();
            path.Record?.Add("history", request.Range);
            var steps = RevertStep.LeaveOutMachines(RevertStep.MoveRecordsBack([.. page.Items.Select(static item => item.Step)]));
            var id = IdOf(request.Revision.Value - 1, request.Range);
            if (!request.DryRun)
                await WriteAsync(id, steps, isLast: page.Next is null, request.DropEndedLeases, cancellationToken).ConfigureAwait(false);
            var items = page.Items.Zip(
                steps, static (item, step) => new KeyUndo(item.Change, step.Action) { StateMachine = step.StateMachine });
            var undone = new HistoryPage<KeyUndo>(path.Node.Revision, page.CompactRevision, [.. items], page.Next);
            return await HandOverAsync(undone, static each => KeysOf(each.Change)).ConfigureAwait(false);
        },
        cancellationToken);

    public ValueTask<HistoryPage<KeyRevert>> RevertPageAsync(
        RevertRequest request, CancellationToken cancellationToken = default) => ReadAsync(
        request.Range,
        default,
        (state, caller) =>
        {
            Refusal.ThrowIf(path.Node.Auth.CheckWrite(caller, request.Range));
            return new RevertCursor(request, state.Revision, state.Floor);
        },
        async cursor =>
        {
            var page = cursor.ToPage();
            var steps = RevertStep.LeaveOutMachines(page.Items);
            var id = IdOf(request.To.Value, request.Range);
            if (!request.DryRun)
                await WriteAsync(id, steps, isLast: page.Next is null, request.DropEndedLeases, cancellationToken).ConfigureAwait(false);
            var reverted = new HistoryPage<KeyRevert>(
                page.Revision, page.CompactRevision, [.. steps.Select(static step => step.ToResult())], page.Next);
            return await HandOverAsync(reverted, static each => [each.Difference.Before, each.Difference.After]).ConfigureAwait(false);
        },
        cancellationToken);

    private static KeyValue?[] KeysOf(KeyChange change) => [change.Current, change.Previous];

    private static RevertId IdOf(long revision, KeyRange range) => new(
        revision, BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData([.. range.From.Span, .. range.End.GetValueOrDefault().Span])));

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

    /// <summary>Writes a page. From the first of several pages to the last, the cluster keeps the history that they need.</summary>
    private async Task WriteAsync(
        RevertId revert, RevertStep[] steps, bool isLast, bool dropsEndedLeases, CancellationToken cancellationToken)
    {
        var host = path.Node.Host;
        if (!isLast && host.Keyspace.FeatureLevel >= Feature.History.Level)
            await RecordAsync(isFinished: false).ConfigureAwait(false);
        await new RevertWriter(store, dropsEndedLeases).WriteAsync(steps, cancellationToken).ConfigureAwait(false);
        if (isLast && host.Keyspace.Reverts.Ids.Contains(revert))
            await RecordAsync(isFinished: true).ConfigureAwait(false);

        async Task RecordAsync(bool isFinished) =>
            await host.Writes.Write(new RevertProgressCommand(revert, isFinished), default, Caller.Inside)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <param name="range">The keys that the caller must be allowed to read; null: any user may ask.</param>
    /// <param name="finish">Runs while the memory of the page is still reserved.</param>
    private ValueTask<TResult> ReadAsync<TCursor, TResult>(
        KeyRange? range, ReadOptions options, Func<ReadState, Caller, TCursor> open, Func<TCursor, ValueTask<TResult>> finish,
        CancellationToken cancellationToken)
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

        using var reader = new ResultReader(host.Keyspace.Hold(), host.Damage, path.Client);
        var state = host.Damage.Read(host.Keyspace, static keyspace => keyspace.BeginRead());
        CheckRead(caller, range);
        var cursor = open(state, caller);
        await reader.ReadAllAsync(cursor, DiscardingSink.Instance, cancellationToken).ConfigureAwait(false);
        return await finish(cursor).ConfigureAwait(false);
    }, cancellationToken);
}
