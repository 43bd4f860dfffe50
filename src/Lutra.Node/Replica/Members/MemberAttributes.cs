using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>Keeps the <see cref="MemberUrls"/> of members in step with what their nodes announce. Has no side effects.</summary>
internal static class MemberAttributes
{
    /// <summary>The members to propose for <paramref name="target"/>. Attributes are first recorded when all are connected.</summary>
    /// <param name="helloOf">The hello of this node or a connected one; null for other nodes.</param>
    public static Member[] Complete(Configuration current, IEnumerable<Member> target, Func<NodeId, Hello?> helloOf)
    {
        Member[] members = [.. target.Select(member => member with { Attributes = AttributesOf(member, HelloOf(member)) })];
        var isRecorded = current.Members.Any(member => member.Attributes.Length > 0)
            || (members.All(member => HelloOf(member) is not null)
                && members.Any(member => MemberUrls.Announced(member.Attributes) is not null));
        return isRecorded && MemberUrls.FitTogether(members.Select(member => member.Attributes))
            ? members
            : [.. members.Select(member => member with { Attributes = "" })];

        Hello? HelloOf(Member member) => member.Node is { } node ? helloOf(node) : null;
    }

    private static string AttributesOf(Member member, Hello? hello)
    {
        if (hello is null)
            return member.Attributes;
        if (MemberUrls.Announced(hello.Attributes) is not { } announced)
            return "";

        // The node may not have learned of an update of its peer URLs yet.
        var urls = announced with { Peer = (MemberUrls.Announced(member.Attributes) ?? announced).Peer };
        return urls.Fits && urls.PeerAddress == member.PeerAddress ? urls.ToString() : member.Attributes;
    }
}
