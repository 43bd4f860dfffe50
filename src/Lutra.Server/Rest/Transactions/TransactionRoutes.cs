using Lutra.Protocol.Json;
using Lutra.Protocol.Transactions;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Transactions;

/// <summary>Transactions, and the compaction of old revisions.</summary>
internal static class TransactionRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Post("/txn", RequiredAccess.Keys, TransactAsync) with { Honors = IdempotencyKey },
        RestRoute.Post("/compact", RequiredAccess.Root, CompactAsync),
    ];

    private static async Task TransactAsync(RestCall call)
    {
        call.RequireNoQuery();
        var options = call.WriteOptions();
        var transaction = await JsonBody.ReadAsync(call, static (body, call) => new TransactionReader(call.Api.Options).Read(body), LutraJson.Strict.TransactionBody);
        using var sender = await call.RunAsync(transaction, new ResultJsonFormat(call.Http.Response), write: options);
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    private static async Task CompactAsync(RestCall call)
    {
        call.RequireNoQuery();
        var revision = await JsonBody.ReadAsync(call, static (body, _) => body.Revision, LutraJson.Strict.CompactBody);
        if (revision < 1)
            throw new RefusedException(Problem.Malformed($"'revision' must be at least 1, not {revision}."));
        var result = await call.Node.CompactAsync(new Revision(revision), call.Aborted);
        call.SetRevision(result.Revision);
        call.Reply(new CompactReply(result.Revision.Value), LutraJson.Lenient.CompactReply);
    }
}
