using Lutra.Node.Peers;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Proposes a change of voters only after a majority of the old and of the new voters has stored an entry that was appended for this
/// purpose. A configuration is in force once it is appended, so one without a majority could neither be committed nor undone. Loop only.
/// </summary>
internal sealed class MajorityProof(RaftNode raft, PeerConnections peers)
{
    private Probe? probe;

    /// <summary>A change waits for answers.</summary>
    public bool IsPending => probe is not null;

    /// <summary>Call it again while the configuration is pending, or call <see cref="Discard"/>.</summary>
    public ProposeResult Propose(IReadOnlyList<Member> target)
    {
        var voters = new Configuration(target, []).Voters;
        if (voters.SetEquals(raft.Configuration.Voters))
            return Append(target);
        if (probe is null || probe.At.Term != raft.Term || raft.Role != RoleName.Leader || !voters.SetEquals(probe.Voters))
        {
            var probed = raft.ProbeConfiguration(target);
            if (probed.Outcome != ProposeOutcome.Appended)
                return probed;
            probe = new Probe(probed.Position, voters);
        }

        return Evaluate(probe, target);
    }

    /// <summary>The change is no longer wanted. Its answers must not count for a later one.</summary>
    public void Discard() => probe = null;

    private ProposeResult Evaluate(Probe sent, IReadOnlyList<Member> target)
    {
        var followers = raft.Status.Followers.Where(each => sent.Voters.Contains(each.Node)).ToArray();
        var self = sent.Voters.Contains(raft.Id) && !peers.Own.IsStopping ? 1 : 0;
        var majority = (sent.Voters.Count / 2) + 1;
        var proved = self + followers.Count(each =>
            each.RecentlyActive && each.Matched >= sent.At.Index && peers.HelloOf(each.Node) is { IsStopping: false });
        if (proved >= majority && raft.Commit >= sent.At.Index)
            return Append(target);

        // A voter that has just lost its connection may still return and answer.
        var reachable = self + followers.Count(each => each.RecentlyActive && peers.HelloOf(each.Node) is not { IsStopping: true });
        if (reachable >= majority)
            return new ProposeResult(ProposeOutcome.ConfigurationPending, default, raft.Id);
        Discard();
        var reason = $"only {reachable} of its {sent.Voters.Count} voters are reachable, which is not a majority";
        return new ProposeResult(ProposeOutcome.ConfigurationInvalid, default, raft.Id, reason);
    }

    private ProposeResult Append(IReadOnlyList<Member> target)
    {
        Discard();
        return raft.ProposeConfiguration(target);
    }

    private sealed record Probe(LogPosition At, IReadOnlySet<NodeId> Voters);
}
