using Lutra.Abstractions.History;
using Lutra.Protocol.History;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.History;

/// <summary>Pages of changes, of differences, of an undo and of a revert, and the revision at a time.</summary>
internal static class HistoryRoutes
{
    private static readonly string[] RangeParameters = ["key", "key_base64", "prefix", "prefix_base64", "from", "from_base64", "to", "to_base64", "page"];
    private static readonly string[] DiffParameters = [.. RangeParameters, "from_revision", "from_time", "to_revision", "to_time", "limit", "consistency"];
    private static readonly string[] HistoryParameters = [.. DiffParameters, "descending", "keys_only"];
    private static readonly string[] UndoParameters = [.. RangeParameters, "revision", "dry_run", "drop_ended_leases"];
    private static readonly string[] RevertParameters =
        [.. RangeParameters, "to_revision", "to_time", "until_revision", "until_time", "user", "dry_run", "drop_ended_leases"];

    public static RestRoute[] All =>
    [
        RestRoute.Get("/history", RequiredAccess.Keys, ReadAsync),
        RestRoute.Get("/diff", RequiredAccess.Keys, DiffAsync),
        RestRoute.Get("/revision", RequiredAccess.User, RevisionAtAsync),
        RestRoute.Post("/undo", RequiredAccess.Keys, UndoAsync),
        RestRoute.Post("/revert", RequiredAccess.Keys, RevertAsync),
    ];

    private static async Task ReadAsync(RestCall call)
    {
        var query = call.ParseQuery(HistoryParameters);
        var keysOnly = query.Flag("keys_only");
        var asked = new HistoryQuery(RangeOf(call, query)) { Descending = query.Flag("descending"), PageSize = PageSize(query), Page = query.Text("page") };
        var from = await RevisionParameter.ReadAsync(call, query, "from_revision", "from_time");
        var to = await RevisionParameter.ReadAsync(call, query, "to_revision", "to_time");
        using var response = new PageResponse(call);
        var page = await response.History.ReadPageAsync(asked with { From = query.Has("from_time") ? from.Next : from, To = to }, query.Consistency(), call.Aborted);
        await SendAsync(response, page, change =>
            ToReply(keysOnly ? WithoutValues(change) : change) with { Owner = OwnerOf(change.Difference, isRevert: false) });
    }

    private static async Task DiffAsync(RestCall call)
    {
        var query = call.ParseQuery(DiffParameters);
        var (range, pageSize) = (RangeOf(call, query), PageSize(query));
        var from = await RevisionParameter.ReadAsync(call, query, "from_revision", "from_time");
        if (from == Revision.None)
            throw new RefusedException(Problem.Malformed("Specify what to compare with: 'from_revision' or 'from_time'."));
        var to = await RevisionParameter.ReadAsync(call, query, "to_revision", "to_time");
        using var response = new PageResponse(call);
        var page = await response.History.DiffPageAsync(
            new DiffQuery(range, from) { To = to, PageSize = pageSize, Page = query.Text("page") }, query.Consistency(), call.Aborted);
        await SendAsync(response, from, page, ToReply);
    }

    private static async Task RevisionAtAsync(RestCall call)
    {
        var query = call.ParseQuery(["at", "consistency"]);
        var time = RevisionParameter.Time(query, "at") ?? throw new RefusedException(Problem.Malformed("The query parameter 'at' is missing: the time to look up."));
        var revision = await call.Node.History.RevisionAtAsync(time, query.Consistency(), call.Aborted);
        call.Reply(new RevisionReply(revision.Value), LutraJson.Lenient.RevisionReply);
    }

    private static async Task UndoAsync(RestCall call)
    {
        var query = QueryOfWrite(call, UndoParameters);
        if (!query.Has("revision"))
            throw new RefusedException(Problem.Malformed("The query parameter 'revision' is missing: the revision to undo."));
        var request = new UndoRequest(new Revision(query.Number("revision")))
        {
            Range = RangeOf(call, query),
            DryRun = query.Flag("dry_run"),
            DropEndedLeases = query.Flag("drop_ended_leases"),
            Page = query.Text("page"),
        };
        using var response = new PageResponse(call);
        var page = await response.History.UndoPageAsync(request, call.Aborted);
        call.SetRevision(page.Revision);
        await SendAsync(response, page, static undo => ToReply(undo.Change) with
        {
            Undo = HistoryNames.UndoActions[(int)undo.Action],
            StateMachine = undo.StateMachine,
            Owner = OwnerOf(undo.Change.Difference, isRevert: false),
        });
    }

    private static async Task RevertAsync(RestCall call)
    {
        var query = QueryOfWrite(call, RevertParameters);
        if (RevisionParameter.Time(query, "to_time") > call.Api.Options.Time.GetUtcNow())
            throw new RefusedException(Problem.Malformed("'to_time' is in the future. Check its UTC offset."));
        var to = await RevisionParameter.ReadAsync(call, query, "to_revision", "to_time");
        if (to == Revision.None)
            throw new RefusedException(Problem.Malformed("Specify what to revert to: 'to_revision' or 'to_time'."));
        var request = new RevertRequest(RangeOf(call, query), to)
        {
            Until = await RevisionParameter.ReadAsync(call, query, "until_revision", "until_time"),
            User = query.Text("user"),
            DryRun = query.Flag("dry_run"),
            DropEndedLeases = query.Flag("drop_ended_leases"),
            Page = query.Text("page"),
        };
        using var response = new PageResponse(call);
        var page = await response.History.RevertPageAsync(request, call.Aborted);
        await SendAsync(response, to, page, static one => ToReply(one.Difference) with
        {
            Action = HistoryNames.UndoActions[(int)one.Action],
            StateMachine = one.StateMachine,
            Owner = OwnerOf(one.Difference, isRevert: true),
        });
    }

    private static string? OwnerOf(KeyDifference difference, bool isRevert) =>
        RevertStep.OwnerOf(difference, isRevert) is { } owner ? HistoryNames.Owners[(int)owner] : null;

    private static QueryParameters QueryOfWrite(RestCall call, string[] known)
    {
        var query = call.ParseQuery(known);
        CrossSite.Refuse(call.Http.Request);

        // An unset variable in a script must not reach everything.
        if (query.Bytes("prefix", "prefix_base64") is [] || query.Bytes("from", "from_base64") is [])
            throw new RefusedException(Problem.Malformed("'prefix' and 'from' must not be empty. For all keys, omit the parameter."));

        // A body such as {"dry_run":true} must not be ignored.
        return call.Http.Request is { ContentLength: > 0 } or { ContentLength: null, ContentType: not null }
            ? throw new RefusedException(Problem.Malformed("This route takes no body. Put the parameters into the query."))
            : query;
    }

    private static KeyRange RangeOf(RestCall call, QueryParameters query)
    {
        var range = PageQuery.RangeOf(query);
        call.Count(range);
        return range;
    }

    private static int PageSize(QueryParameters query) => (int)Math.Min(query.Number("limit"), int.MaxValue);

    private static Task SendAsync<T>(PageResponse response, HistoryPage<T> page, Func<T, ChangeReply> select) =>
        response.SendAsync(new HistoryReply(page.Revision.Value, page.CompactRevision.Value, [.. page.Items.Select(select)], page.Next), LutraJson.Lenient.HistoryReply);

    private static Task SendAsync<T>(PageResponse response, Revision from, HistoryPage<T> page, Func<T, DifferenceReply> select) =>
        response.SendAsync(
            new DiffReply(from.Value, page.Revision.Value, page.CompactRevision.Value, [.. page.Items.Select(select)], page.Next),
            LutraJson.Lenient.DiffReply);

    private static KeyChange WithoutValues(KeyChange change) => change with
    {
        Current = change.Current with { Value = default },
        Previous = change.Previous is { } previous ? previous with { Value = default } : null,
    };

    private static DifferenceReply ToReply(KeyDifference difference) => new(difference.Before?.ToBody(), difference.After?.ToBody());

    private static ChangeReply ToReply(KeyChange change) => new(
        change.Revision.Value, HistoryNames.Types[(int)change.Kind], change.Current.ToBody(), change.Previous?.ToBody(), change.Time?.UtcDateTime, change.User);
}
