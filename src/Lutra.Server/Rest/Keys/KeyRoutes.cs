using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using Microsoft.AspNetCore.Http;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Keys;

/// <summary>Reads, writes and deletes one key. <c>/key?key_base64=</c> is for keys that a path cannot carry.</summary>
internal static class KeyRoutes
{
    private static readonly string[] GetParameters = ["key", "key_base64", "consistency", "revision", "at"];
    private static readonly string[] DeleteParameters = ["key", "key_base64", "forward", "return_previous"];

    public static RestRoute[] All =>
    [
        RestRoute.Get("/key", RequiredAccess.Keys, GetAsync) with { Honors = Preconditions },
        RestRoute.Put("/key", RequiredAccess.Keys, KeyPut.HandleAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Delete("/key", RequiredAccess.Keys, DeleteAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Get("/key/{**key}", RequiredAccess.Keys, GetAsync) with { Honors = Preconditions },
        RestRoute.Put("/key/{**key}", RequiredAccess.Keys, KeyPut.HandleAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Delete("/key/{**key}", RequiredAccess.Keys, DeleteAsync) with { Honors = IdempotencyKey | Preconditions },
    ];

    /// <summary>Sends the key as JSON, or its value alone to clients that accept only bytes.</summary>
    public static async Task GetAsync(RestCall call)
    {
        var query = call.ParseQuery(GetParameters);
        var precondition = call.Preconditions();
        var range = new RangeOperation(KeyRange.Single(call.Key(query)), Revision: await RevisionParameter.ReadAsync(call, query, "revision", "at"));
        var response = call.Http.Response;
        using var sender = await call.RunAsync(range, WantsBytes(call.Http.Request) ? new RawValueFormat(response) : new KeyJsonFormat(response), query.Consistency());
        await sender.MeasureAsync();
        if (sender.Root.Keys == 0)
        {
            call.Refuse(Problem.KeyNotFound);
            return;
        }

        response.Headers.Vary = "Accept";
        var revision = sender.Root.LastModRevision;
        call.SetEntityTag(new Revision(revision));
        if (precondition.Match is { } match && !match.Has(revision))
            call.Refuse(Problem.CompareFailed(revision));
        else if (precondition.NoneMatch is { } none && none.Has(revision))
            response.StatusCode = StatusCodes.Status304NotModified;
        else
            await sender.SendAsync();
    }

    /// <summary>Answers with the number of deleted keys, 0 or 1. A missing key is no error.</summary>
    private static async Task DeleteAsync(RestCall call)
    {
        var query = call.ParseQuery(DeleteParameters);
        var key = call.Key(query);
        await Forwarding.CheckAsync(call, query);
        var options = call.WriteOptions();
        var precondition = call.Preconditions();
        var delete = new DeleteOperation(KeyRange.Single(key), query.Flag("return_previous"));
        var result = precondition.IsEmpty
            ? await call.Node.DeleteAsync(delete, options, call.Aborted)
            : await ConditionalWrite.RunAsync(call, precondition, key, delete, options);
        if (result is not DeleteResult done)
            return;
        call.SetRevision(done.Revision);
        var previous = delete.ReturnPrevious ? done.Previous.Select(KeyValueMapping.ToBody).ToArray() : null;
        call.Reply(new DeleteReply(done.Revision.Value, done.Deleted, previous), LutraJson.Lenient.DeleteReply);
    }

    private static bool WantsBytes(HttpRequest request)
    {
        string? accept = request.Headers.Accept;
        return accept is not null && accept.Contains(MediaTypes.Bytes, StringComparison.OrdinalIgnoreCase)
            && !accept.Contains(MediaTypes.Json, StringComparison.OrdinalIgnoreCase);
    }
}
