using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>
/// The leader's answer to a membership change. With an error nothing was done; <see cref="LutraError.Unavailable"/> means retry.
/// </summary>
/// <param name="Leader">For a change of the leader: the new one.</param>
/// <param name="At">The log index of <paramref name="Members"/>.</param>
internal sealed record MemberChangeOutcome(
    LutraError? Error, string? Message, MemberId Member, bool Changed, NodeId? Leader, LogIndex At, Configuration Members)
{
    public static MemberChangeOutcome Refuse(LutraError error, string message) => new(error, message, default, false, null, default, Configuration.Empty);

    public static MemberChangeOutcome AskAgain(string why) => Refuse(LutraError.Unavailable, why);
}
