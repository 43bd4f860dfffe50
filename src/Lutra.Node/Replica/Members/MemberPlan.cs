using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>The result of planning a membership change: new members, nothing to do, or a refusal.</summary>
/// <param name="Target">The members to propose; null if there is nothing to do or the change is refused.</param>
/// <param name="Member">The affected member.</param>
internal sealed record MemberPlan(IReadOnlyList<Member>? Target, MemberId Member, LutraError? Error, string? Message)
{
    public static MemberPlan Propose(IReadOnlyList<Member> target, MemberId member) => new(target, member, null, null);

    public static MemberPlan Unchanged(MemberId member) => new(null, member, null, null);

    public static MemberPlan Refuse(LutraError error, string message) => new(null, default, error, message);
}
