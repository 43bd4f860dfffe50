using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Runs;

/// <summary>
/// A node is stranded if it has moved, and all members that it knows were replaced or lost before the cluster recorded its new address.
/// Neither side can dial the other then, so an operator must restart it with a current list of peers.
/// </summary>
internal sealed class StrandedNodes(FaultContext context, SimulatedNode[] core)
{
    // It may still be opening its log, or hear of the current members from a node outside the core.
    private static readonly TimeSpan grace = TimeSpan.FromSeconds(10);

    public void Reconnect(Func<Func<bool>, TimeSpan, bool> until)
    {
        if (!core.Any(IsStranded) || until(() => !core.Any(IsStranded), grace))
            return;
        foreach (var node in core.Where(IsStranded))
        {
            context.Note(node, "knows no member of the core, and is given their addresses");
            node.Kill();
            node.ListPeers([.. core.Select(AddressOf)]);
            context.Supervisor.Start(node);
        }
    }

    private bool IsStranded(SimulatedNode node)
    {
        if (!node.IsUp || context.Supervisor.Membership.Newest is not { } newest)
            return false;
        if (newest.Members.Any(member => member.PeerAddress == AddressOf(node)))
            return false;
        var voters = newest.Members.Where(member => member.Node is { } id && newest.IsVoter(id));
        var reachable = voters.Select(voter => voter.PeerAddress).Intersect(core.Select(AddressOf)).ToArray();

        // A learner can pass on those addresses, unless its own log does not have them yet.
        var informed = core.Where(other => AnnouncedBy(other).Intersect(reachable).Any()).Select(AddressOf);
        return reachable.Length > 0 && !KnownTo(node).Intersect(reachable.Concat(informed)).Any();
    }

    private static IEnumerable<string> AnnouncedBy(SimulatedNode node) =>
        node.Loop?.Formation.Members.Committed?.Members.Members.Select(member => member.PeerAddress) ?? [];

    private static IEnumerable<string> KnownTo(SimulatedNode node)
    {
        var members = node.Loop!.Formation.Members;
        return members.Current.Members.Concat(members.Reported).Select(member => member.PeerAddress).Concat(node.Options.Peers);
    }

    private static string AddressOf(SimulatedNode node) => node.Options.EffectivePeerAddress;
}
