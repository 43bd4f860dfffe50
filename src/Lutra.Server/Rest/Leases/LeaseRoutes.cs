using System.Globalization;
using Lutra.Protocol.Json;
using Lutra.Protocol.Leases;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Requests;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Leases;

/// <summary>Grants, lists, renews and revokes leases.</summary>
internal static class LeaseRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Post("/leases", RequiredAccess.User, GrantAsync) with { Honors = IdempotencyKey },
        RestRoute.Get("/leases", RequiredAccess.User, ListAsync),
        RestRoute.Get("/leases/{lease}", RequiredAccess.User, GetAsync),
        RestRoute.Delete("/leases/{lease}", RequiredAccess.Keys, RevokeAsync) with { Honors = IdempotencyKey },
        RestRoute.Post("/leases/{lease}/keepalive", RequiredAccess.Keys, KeepAliveAsync),
    ];

    private static async Task GrantAsync(RestCall call)
    {
        call.RequireNoQuery();
        var (ttl, id) = await JsonBody.ReadAsync(call, static (body, _) => (body.Ttl, body.Id), LutraJson.Strict.GrantBody);
        if (id < 0)
            throw new RefusedException(Problem.Malformed($"'id' must be positive, or 0 to generate an ID, not {id}."));
        var granted = id == 0 && call.Repeatable($"grant {ttl:x}") is { } request
            ? await LeaseRetries.GrantAsync(call, call.Node.GrantLeaseAsync, ttl, request.Lease, call.Aborted)
            : await call.Node.GrantLeaseAsync(ttl, id, call.Aborted);
        call.Count().Leases.Add(granted.Lease);
        call.SetRevision(granted.Revision);
        call.Reply(new GrantReply(granted.Lease, granted.TtlSeconds, granted.Revision.Value), LutraJson.Lenient.GrantReply);
    }

    private static async Task ListAsync(RestCall call)
    {
        call.RequireNoQuery();
        await SendListAsync(call, lease: null);
    }

    private static async Task GetAsync(RestCall call)
    {
        var withKeys = call.ParseQuery(["keys"]).Flag("keys");
        var lease = await call.Node.LeaseAsync(LeaseOf(call), withKeys: false, call.Aborted);
        if (withKeys)
            await SendListAsync(call, lease);
        else
            Reply(call, lease);
    }

    private static async Task SendListAsync(RestCall call, LeaseStatus? lease)
    {
        using var sender = new ResultSender(
            await call.Node.OpenLeaseListAsync(lease?.Lease, call.Aborted), new LeaseListJsonFormat(call.Http.Response, lease), call.Client,
            call.Aborted);
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    private static async Task KeepAliveAsync(RestCall call)
    {
        call.RequireNoQuery();
        CrossSite.Refuse(call.Http.Request);
        Reply(call, await call.Node.KeepAliveAsync(LeaseOf(call), call.Aborted));
    }

    private static async Task RevokeAsync(RestCall call)
    {
        call.RequireNoQuery();
        await LeaseRetries.RevokeAsync(call, LeaseOf(call));
    }

    private static void Reply(RestCall call, LeaseStatus status) => call.Reply(
        new LeaseReply(
            status.Lease, status.GrantedTtlSeconds, status.TtlSeconds, Keys: null),
        LutraJson.Lenient.LeaseReply);

    private static long LeaseOf(RestCall call)
    {
        var text = call.Path.First!.Value.Span;
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var lease) && lease != 0 && !text.ContainsAny('+', '\0')
            ? lease
            : throw new RefusedException(Problem.Malformed($"A lease ID must be a non-zero integer, not {Quoted.Of(text)}."));
    }
}
