using System.Text;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Recipes.Keys;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Requests;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Kv;

/// <summary>The same keys under the paths of an older kind of store, for clients that were written for it.</summary>
internal static class KvRoutes
{
    private const string Ok = "ok";

    public static RestRoute[] All =>
    [
        RestRoute.Get("/kv/all", RequiredAccess.Keys, GetAllAsync),
        RestRoute.Get("/kv/get", RequiredAccess.Keys, KeyRoutes.GetAsync) with { Honors = Preconditions },
        RestRoute.Get("/kv/get/{**key}", RequiredAccess.Keys, KeyRoutes.GetAsync) with { Honors = Preconditions },
        RestRoute.Post("/kv/put", RequiredAccess.Keys, PutAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Put("/kv/put", RequiredAccess.Keys, PutAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Delete("/kv/delete", RequiredAccess.Keys, DeleteAsync) with { Honors = IdempotencyKey | Preconditions },
        RestRoute.Delete("/kv/delete/{**key}", RequiredAccess.Keys, DeleteAsync) with { Honors = IdempotencyKey | Preconditions },
    ];

    private static async Task PutAsync(RestCall call)
    {
        call.RequireNoQuery();
        CrossSite.Refuse(call.Http.Request);
        var body = await ValueBody.ReadAsync(call, withKey: true);
        if (body.Key is not { Length: > 0 } key)
            throw new RefusedException(Problem.KeyRequired);
        RestCall.CheckKeySize(key.Length);
        var options = body.RequestKey is { } request ? new WriteOptions(request) : call.WriteOptions();
        var put = new PutOperation(key, body.Value);
        var done = call.Preconditions() is { IsEmpty: false } precondition
            ? await ConditionalWrite.RunAsync(call, precondition, key, put, options)
            : await call.Node.PutAsync(put, options, call.Aborted);
        if (done is null)
            return;
        call.SetEntityTag(done.Revision);
        call.SetRevision(done.Revision);
        call.Reply(new KvReply(Ok, done.Revision.Value), LutraJson.Lenient.KvReply);
    }

    private static async Task DeleteAsync(RestCall call)
    {
        var key = call.Key(call.ParseQuery(["key_base64"]));
        var delete = new DeleteOperation(KeyRange.Single(key));
        var result = call.Preconditions() is { IsEmpty: false } precondition
            ? await ConditionalWrite.RunAsync(call, precondition, key, delete, call.WriteOptions())
            : await call.Node.DeleteAsync(delete, call.WriteOptions(), call.Aborted);
        if (result is not DeleteResult done)
            return;
        call.SetRevision(done.Revision);
        call.Reply(new KvReply(Ok, done.Revision.Value, done.Deleted), LutraJson.Lenient.KvReply);
    }

    private static async Task GetAllAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "after", "limit", "consistency"]);
        var range = query.Text("prefix") is { } prefix ? KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)) : KeyRange.All;
        if (query.Text("after") is { } after && Encoding.UTF8.GetBytes(after) is var last && range.From.Span.SequenceCompareTo(last) <= 0)
            range = range with { From = RangePager.KeyAfter(last) };
        RestCall.CheckKeySize(range.From.Length - 1);
        using var sender = await call.RunAsync(new RangeOperation(range, query.Number("limit")), new FlatObjectFormat(call.Http.Response), query.Consistency());
        await sender.SendAsync();
    }
}
