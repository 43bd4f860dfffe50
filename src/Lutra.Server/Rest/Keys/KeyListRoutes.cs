using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Keys;

/// <summary>Lists keys page by page, and deletes a prefix.</summary>
internal static class KeyListRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/keys", RequiredAccess.Keys, ListAsync),
        RestRoute.Delete("/keys", RequiredAccess.Keys, DeleteAsync) with { Honors = IdempotencyKey },
    ];

    private static async Task ListAsync(RestCall call)
    {
        var query = call.ParseQuery(PageQuery.Parameters);
        var page = PageQuery.Read(query, await RevisionParameter.ReadAsync(call, query, "revision", "at"), call.Api.Options.PageKeysDefault);
        if (query.Text("delimiter") is { Length: > 0 })
        {
            await FolderPage.SendAsync(call, query, page);
            return;
        }

        using var sender = await call.RunAsync(page, new ResultJsonFormat(call.Http.Response, namesNext: page.Sort == SortTarget.Key), query.Consistency());
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    private static async Task DeleteAsync(RestCall call)
    {
        // An unset variable in a script must not delete everything.
        if (call.ParseQuery(["prefix", "prefix_base64"]).Bytes("prefix", "prefix_base64") is not { Length: > 0 } prefix)
            throw new RefusedException(Problem.Malformed("'prefix' is required and must not be empty. To delete all keys, use /txn."));
        RestCall.CheckKeySize(prefix.Length);
        call.Count(KeyRange.Prefix(prefix));
        var done = await call.Node.DeleteAsync(new DeleteOperation(KeyRange.Prefix(prefix)), call.WriteOptions(), call.Aborted);
        call.SetRevision(done.Revision);
        call.Reply(new DeleteReply(done.Revision.Value, done.Deleted, null), LutraJson.Lenient.DeleteReply);
    }
}
