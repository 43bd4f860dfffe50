using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// The members together with what the connected ones announce, and what automatic membership concludes from that. Has no side effects.
/// docs/design/decisions/automatic-membership.md explains the rules.
/// </summary>
/// <param name="helloOf">The hello of this node or a connected one; null for other nodes.</param>
internal sealed class Roster(Configuration configuration, Func<NodeId, Hello?> helloOf)
{
    /// <summary>The smallest number of voters that tolerates a failure.</summary>
    public const int RedundantVoters = 3;

    public bool HasMajority => Voters.Count(member => HelloOf(member) is not null) > configuration.Voters.Count / 2;

    public bool IsAnyoneStopping => Connected.Any(hello => hello.IsStopping);

    /// <summary>Voters are not demoted below this number.</summary>
    public int VotersMin => Connected.All(hello => hello.Listed.Count == 1) && configuration.Members.Where(IsListed).ToArray() is [{ Role: MemberRole.Voter } only] && Stays(only)
        ? 1
        : RedundantVoters;

    private IEnumerable<Member> Voters => configuration.Members.Where(member => member.Role == MemberRole.Voter);

    private IEnumerable<Hello> Connected => configuration.Members.Select(HelloOf).OfType<Hello>();

    private bool MayShrink => HasMajority && Connected.All(hello => hello.AutoMembership);

    public bool Stays(Member member) => HelloOf(member) is { IsStopping: false };

    /// <summary>The absent voters without which the majority becomes smaller. Those that are down come before those that are stopping.</summary>
    public Member[] VotersToDemote(Func<Member, bool> isAbsent)
    {
        Member[] absent = [.. Voters.Where(member => isAbsent(member) && !IsPermanent(member)).OrderBy(member => HelloOf(member) is not null)];
        var remaining = Math.Max(VotersMin, configuration.Voters.Count - absent.Length);
        if (int.IsEvenInteger(remaining))
            remaining++;
        return MayShrink && Voters.Count(Stays) > remaining / 2 ? [.. absent.Take(configuration.Voters.Count - remaining)] : [];
    }

    /// <summary>
    /// Whether no connected member lists this one. False while a list has an entry that matches no member, because that may be another
    /// spelling of its address.
    /// </summary>
    public bool IsUnwanted(Member member) => MayShrink && !IsListed(member)
        && Connected.SelectMany(hello => hello.Listed).All(entry => configuration.Members.Any(other => Matches(entry, other)));

    private static bool Matches(string entry, Member member) => entry.Split('=') is [var label, _] ? label == member.Label : entry == member.PeerAddress;

    /// <summary>The first nodes of the list are those that remain after scaling down, so they must keep their votes.</summary>
    private bool IsPermanent(Member member) => Connected.All(hello => hello.Listed.Take(RedundantVoters).Any(entry => Matches(entry, member)));

    private bool IsListed(Member member) => Connected.Any(hello => hello.Listed.Any(entry => Matches(entry, member)));

    private Hello? HelloOf(Member member) => member.Node is { } node ? helloOf(node) : null;
}
