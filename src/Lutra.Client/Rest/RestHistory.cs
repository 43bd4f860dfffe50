using System.Globalization;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Lutra.Protocol.History;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;

namespace Lutra.Client.Rest;

/// <summary>The history of one server.</summary>
/// <param name="checkServer">Runs before each request, and throws if the server cannot have a history.</param>
internal sealed class RestHistory(RestEndpoint server, Func<CancellationToken, ValueTask> checkServer) : ILutraHistory
{
    public ValueTask<Revision> RevisionAtAsync(DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default)
    {
        var target = new StringBuilder("/revision");
        new Parameters(target).Add("at", time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture));
        return AskAsync(target, options, LutraJson.Lenient.RevisionReply, static reply => new Revision(reply.Revision), cancellationToken);
    }

    public ValueTask<HistoryPage<KeyChange>> ReadPageAsync(HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default)
    {
        var target = Target("/history", query.Range, query.Page, query.From, query.To, query.PageSize);
        new Parameters(target).AddTrue("descending", query.Descending);
        return AskAsync(target, options, LutraJson.Lenient.HistoryReply, static reply => ToPage(reply, ToChange), cancellationToken);
    }

    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) => AskAsync(
        Target("/diff", query.Range, query.Page, query.From, query.To, query.PageSize), options, LutraJson.Lenient.DiffReply,
        static reply => ToPage(reply, ToDifference), cancellationToken);

    public async ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default)
    {
        var target = Target("/undo", request.Range, request.Page);
        var parameters = new Parameters(target);
        parameters.AddNonZero("revision", request.Revision.Value);
        parameters.AddTrue("dry_run", request.DryRun);
        parameters.AddTrue("drop_ended_leases", request.DropEndedLeases);
        await checkServer(cancellationToken).ConfigureAwait(false);
        return await server.ChangeAsync(
            HttpMethod.Post, target.ToString(), body: null, LutraJson.Lenient.HistoryReply,
            static reply => ToPage(reply, static change =>
                new KeyUndo(ToChange(change), ToAction(change.Undo)) { StateMachine = change.StateMachine }),
            cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<HistoryPage<KeyRevert>> RevertPageAsync(RevertRequest request, CancellationToken cancellationToken = default)
    {
        var target = Target("/revert", request.Range, request.Page, to: request.To);
        var parameters = new Parameters(target);
        parameters.AddNonZero("until_revision", request.Until.Value);
        if (request.User is { } user)
            parameters.Add("user", Uri.EscapeDataString(user));
        parameters.AddTrue("dry_run", request.DryRun);
        parameters.AddTrue("drop_ended_leases", request.DropEndedLeases);
        await checkServer(cancellationToken).ConfigureAwait(false);
        return await server.ChangeAsync(
            HttpMethod.Post, target.ToString(), body: null, LutraJson.Lenient.DiffReply,
            static reply => ToPage(reply, static one =>
                new KeyRevert(ToDifference(one), ToAction(one.Action)) { StateMachine = one.StateMachine }),
            cancellationToken).ConfigureAwait(false);
    }

    private static StringBuilder Target(string path, KeyRange range, string? page, Revision from = default, Revision to = default, int pageSize = 0)
    {
        var target = new StringBuilder(path);
        var parameters = new Parameters(target);
        parameters.AddRange(range);
        parameters.AddNonZero("from_revision", from.Value);
        parameters.AddNonZero("to_revision", to.Value);
        parameters.AddNonZero("limit", pageSize);
        if (page is not null)
            parameters.Add("page", Uri.EscapeDataString(page));
        return target;
    }

    private static HistoryPage<T> ToPage<T>(HistoryReply reply, Func<ChangeReply, T> select) => new(
        new Revision(reply.Revision), new Revision(reply.CompactRevision),
        [.. reply.Changes.Select(change => select(change ?? throw new FormatException("A change is null.")))], reply.Next);

    private static HistoryPage<T> ToPage<T>(DiffReply reply, Func<DifferenceReply, T> select) => new(
        new Revision(reply.Revision), new Revision(reply.CompactRevision),
        [.. reply.Differences.Select(one => select(one ?? throw new FormatException("A difference is null.")))], reply.Next);

    private static KeyDifference ToDifference(DifferenceReply one) => new(ToKeyValue(one.Before), ToKeyValue(one.After));

    private static UndoAction ToAction(string? name) => (UndoAction)IndexOf(HistoryNames.UndoActions, name);

    private static KeyChange ToChange(ChangeReply change) => new(
        (ChangeKind)IndexOf(HistoryNames.Types, change.Type), ReplyReader.ToKeyValue(change.Kv), ToKeyValue(change.Previous), change.Time?.ToUniversalTime(), change.User);

    private static KeyValue? ToKeyValue(KeyValueBody? body) => body is { } found ? ReplyReader.ToKeyValue(found) : null;

    private static int IndexOf(IReadOnlyList<string> names, string? name) =>
        Enumerable.Range(0, names.Count).FirstOrDefault(index => names[index] == name, -1) is >= 0 and var found
            ? found
            : throw new FormatException($"'{name}' is not one of {string.Join(", ", names)}.");

    private async ValueTask<TResult> AskAsync<TReply, TResult>(
        StringBuilder target, ReadOptions options, JsonTypeInfo<TReply> shape, Func<TReply, TResult> read, CancellationToken cancellationToken)
    {
        var isLocal = options.Consistency == Consistency.Local;
        if (isLocal)
            new Parameters(target).Add("consistency", "local");
        await checkServer(cancellationToken).ConfigureAwait(false);
        return await server.AskAsync(target.ToString(), shape, read, cancellationToken, isLocal).ConfigureAwait(false);
    }
}
