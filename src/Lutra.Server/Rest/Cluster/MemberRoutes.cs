using Lutra.Protocol.Cluster;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Cluster;

/// <summary>
/// Lists and changes the members of the cluster. <c>/join</c> and <c>/leave</c> are older names for adding and removing one.
/// </summary>
internal static class MemberRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/members", RequiredAccess.User, ListAsync) with { IsNodeStatus = true },
        RestRoute.Post("/members", RequiredAccess.Root, AddAsync),
        RestRoute.Post("/join", RequiredAccess.Root, AddAsync),
        RestRoute.Delete("/members/{member}", RequiredAccess.Root, RemoveAsync),
        RestRoute.Post("/leave", RequiredAccess.Root, LeaveAsync),
        RestRoute.Post("/members/{member}/promote", RequiredAccess.Root, PromoteAsync),
        RestRoute.Post("/members/{member}/replace", RequiredAccess.Root, ReplaceAsync),
    ];

    private static async Task ListAsync(RestCall call)
    {
        call.RequireNoQuery();
        var list = await call.Node.MembersAsync(call.Aborted);
        call.Reply(new MembersReply(list.Cluster, Replies(list)), LutraJson.Lenient.MembersReply);
    }

    private static async Task AddAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.MemberBody);
        var address = OneOf("an address", ("address", body.Address), ("peer_address", body.PeerAddress), ("raft_address", body.RaftAddress))
            ?? throw new RefusedException(Problem.Malformed("The new member's address is missing: \"address\": \"host:port\"."));
        await ChangeAsync(call, new AddMember(address, LabelOf(body), body.ClientAddress, PromotionOf(body.Promotion)));
    }

    private static Task RemoveAsync(RestCall call)
    {
        call.RequireNoQuery();
        return ChangeAsync(call, new RemoveMember(MemberOf(call)));
    }

    private static async Task LeaveAsync(RestCall call)
    {
        call.RequireNoQuery();
        await ChangeAsync(call, new RemoveMember(await JsonBody.ReadAsync(call, static (body, _) => body.NodeId, LutraJson.Strict.LeaveBody)));
    }

    private static Task PromoteAsync(RestCall call)
    {
        call.RequireNoQuery();
        CrossSite.Refuse(call.Http.Request);
        return ChangeAsync(call, new PromoteMember(MemberOf(call)));
    }

    private static async Task ReplaceAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.MemberBody);
        if (body.Promotion is not null)
            throw new RefusedException(Problem.Malformed("'promotion' is not allowed here: the new member takes over the old one's vote."));
        var address = OneOf("an address", ("address", body.Address), ("peer_address", body.PeerAddress), ("raft_address", body.RaftAddress));
        await ChangeAsync(call, new ReplaceMember(MemberOf(call), address, LabelOf(body), body.ClientAddress));
    }

    private static async Task ChangeAsync(RestCall call, MemberChange change)
    {
        var done = await call.Node.ChangeMembersAsync(change, call.Aborted);
        call.Reply(
            new MemberChangeReply("ok", done.Member, done.Changed, done.Members.Cluster, Replies(done.Members)), LutraJson.Lenient.MemberChangeReply);
    }

    private static IReadOnlyList<MemberReply> Replies(MemberList list) => [.. list.Members.Select(member => new MemberReply(
        member.Id, member.Label, member.Label, member.PeerAddress, member.ClientAddress, member.IsLearner, member.HasStarted, member.IsLeader,
        member.Promotion switch
        {
            MemberPromotion.Automatic => PromotionNames.Automatic,
            MemberPromotion.Manual => PromotionNames.Manual,
            _ => null,
        },
        member.Replaces))];

    private static string MemberOf(RestCall call) =>
        PercentEncoding.TryDecode(call.Path.First!.Value.Span, plusIsBlank: false, out var name) && name.Length > 0
            ? System.Text.Encoding.UTF8.GetString(name)
            : throw new RefusedException(Problem.Malformed("The path must contain a member's label, id or address."));

    private static string? LabelOf(MemberBody body) => OneOf("a label", ("node_id", body.NodeId), ("name", body.Name));

    private static string? OneOf(string what, params (string Name, string? Value)[] choices)
    {
        var given = choices.Where(choice => choice.Value is not null).ToArray();
        return given.Select(choice => choice.Value).Distinct().Count() <= 1
            ? given.FirstOrDefault().Value
            : throw new RefusedException(Problem.Malformed($"{string.Join(" and ", given.Select(choice => $"'{choice.Name}'"))} specify conflicting values for {what}. Specify only one."));
    }

    private static MemberPromotion PromotionOf(string? name) => name switch
    {
        null or PromotionNames.Automatic => MemberPromotion.Automatic,
        PromotionNames.Manual => MemberPromotion.Manual,
        _ => throw new RefusedException(Problem.Malformed($"'promotion' must be \"{PromotionNames.Automatic}\" or \"{PromotionNames.Manual}\", not {Quoted.Of(name)}.")),
    };
}
