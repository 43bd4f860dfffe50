using System.Diagnostics;
using Lutra.Protocol.Cluster;

namespace Lutra.Client.Rest;

/// <summary>The REST request for each change of members.</summary>
internal static class MemberRequest
{
    public static (HttpMethod Method, string Target, MemberBody? Body) Of(MemberChange change) => change switch
    {
        AddMember add => (HttpMethod.Post, "/members", new MemberBody
        {
            Address = add.Address,
            NodeId = add.Label,
            ClientAddress = add.ClientAddress,
            Promotion = add.Promotion == MemberPromotion.Manual ? PromotionNames.Manual : PromotionNames.Automatic,
        }),
        RemoveMember remove => (HttpMethod.Delete, Path(remove.Member), null),
        PromoteMember promote => (HttpMethod.Post, Path(promote.Member) + "/promote", null),
        ReplaceMember replace => (HttpMethod.Post, Path(replace.Member) + "/replace", new MemberBody
        {
            Address = replace.Address,
            NodeId = replace.Label,
            ClientAddress = replace.ClientAddress,
        }),
        _ => throw new UnreachableException($"Unexpected value: {change}"),
    };

    private static string Path(string member) => member.Length > 0
        ? $"/members/{Uri.EscapeDataString(member)}"
        : throw new LutraException(LutraError.InvalidArgument, "Specify the member by its id, member id or address.");
}
