using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// Decides between two processes with one node id, so that a node never talks with both. The second is usually the same directory after a
/// restart, and waits until the connection with the first has ended. It is a clone if the first still answers.
/// </summary>
internal sealed class RivalProcesses(LinkSet links, IPeerEvents events)
{
    /// <summary>How long a process at another address waits for one at the member's address, which is dialled twice a second.</summary>
    private const long HeadStartMs = 1500;
    private const int MovedMax = 64;

    // When each process that is not at its member's address was first heard, by its run.
    private readonly Dictionary<ulong, long> moved = [];

    /// <summary>The reason to refuse <paramref name="newcomer"/>; null if no other process of its node is connected any more.</summary>
    /// <param name="isAtItsAddress">It has answered at an address of its member.</param>
    public PeerRefusal? Resolve(Hello newcomer, bool isAtItsAddress)
    {
        if (links.Find(newcomer.Node) is not { Hello: var running } peer)
            return isAtItsAddress ? null : WaitForOriginal(newcomer);
        if (running.Start == newcomer.Start)
            return null;

        // The member's own directory must never be called a clone. Where the evidence speaks for the newcomer, the running process learns
        // from it that it is the copy.
        var known = events.Evidence.FirstOrDefault(member => member.Node == newcomer.Node).Start;
        if (!peer.HasOutlived(newcomer.Start, links.NowMs) || known == newcomer.Start
            || (known != running.Start && newcomer.Boots < running.Boots))
        {
            return new PeerRefusal(RefusalCause.Deferred, $"Another process of node {running.Label} is still connected.");
        }

        if (known == running.Start || newcomer.Boots > running.Boots || Rank(running).CompareTo(Rank(newcomer)) > 0)
            return Clone(newcomer, running);
        foreach (var link in peer.Links.ToArray())
            links.Refuse(link, Clone(running, newcomer), running);
        return null;
    }

    // The first process to be admitted gets on record, and then keeps the place. So a clone must not win by being a little faster.
    private PeerRefusal? WaitForOriginal(Hello newcomer)
    {
        if (!links.IsExpected(newcomer.Node) || links.ExpectedAt(newcomer.Location) == newcomer.Node)
            return null;
        if (moved.Count == MovedMax && !moved.ContainsKey(newcomer.Run))
            moved.Clear();
        moved.TryAdd(newcomer.Run, links.NowMs);
        return links.NowMs - moved[newcomer.Run] < HeadStartMs
            ? new PeerRefusal(RefusalCause.Deferred, $"Checking that node {newcomer.Label} does not run at its recorded address.")
            : null;
    }

    // Between copies that were started together, every node must choose the same: the one at the member's address if there is one.
    private (bool, ulong) Rank(Hello process) => (links.ExpectedAt(process.Location) == process.Node, process.Run);

    private static PeerRefusal Clone(Hello clone, Hello original) => new(
        RefusalCause.ReceiverIsClone,
        $"The process at {clone.Location} runs on a clone of the data directory of node {original.Label}, which is running at "
        + $"{original.Location}. Delete the clone. To add a member, start it with an empty directory and an id of its own.");
}
