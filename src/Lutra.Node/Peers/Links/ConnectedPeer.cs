using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// One process of an accepted peer and its connections. There is one, except briefly after both ends dialled each other. All are read
/// from; one is written to.
/// </summary>
internal sealed class ConnectedPeer(NodeId self, NodeId node)
{
    /// <summary>How long a redundant connection is kept, so that the other end can switch to the preferred one.</summary>
    private const long RedundantMs = 1_000;

    private const int RivalsMax = 16;

    private readonly List<PeerLink> links = [];
    // When each other process with this node id was first heard, by its run.
    private readonly Dictionary<ulong, long> rivals = [];

    public NodeId Node => node;

    /// <summary>The connection for outgoing frames.</summary>
    public PeerLink? Preferred { get; private set; }

    public Hello Hello => Preferred!.Hello!;

    public IReadOnlyList<PeerLink> Links => links;

    /// <summary>The last address at which this node has dialled the process, or null.</summary>
    public string? AnsweredAt { get; private set; }

    /// <summary>
    /// Whether this process has answered a ping that was sent after <paramref name="rival"/> was first heard, so that both ran at the same
    /// time. Otherwise sends a ping, which also ends a connection whose machine has restarted.
    /// </summary>
    public bool HasOutlived(NodeStart rival, long nowMs)
    {
        if (rivals.TryGetValue(rival.Run, out var heardMs) && links.Exists(link => link.DeliveredMs > heardMs))
            return true;
        if (rivals.Count == RivalsMax)
            rivals.Clear();
        rivals.TryAdd(rival.Run, nowMs);
        foreach (var link in links)
            link.Outgoing.AddPing((ulong)nowMs);
        return false;
    }

    public void Add(PeerLink link, long nowMs)
    {
        links.Add(link);
        AnsweredAt = link.Target?.Address ?? AnsweredAt;
        Settle(nowMs);
    }

    public bool Remove(PeerLink link, long nowMs)
    {
        if (!links.Remove(link))
            return false;

        Settle(nowMs);
        return true;
    }

    /// <summary>
    /// Both ends choose the same connection: the one dialled by the smaller node id, then the newest. Only
    /// the end that dialled a redundant connection closes it, so that they do not close each other's.
    /// </summary>
    private void Settle(long nowMs)
    {
        Preferred = null;
        foreach (var link in links)
        {
            if (Preferred is null || IsBetter(link, Preferred))
                Preferred = link;
        }

        foreach (var link in links)
            link.RedundantAtMs = link != Preferred && link.IsDialled ? link.RedundantAtMs ?? nowMs + RedundantMs : null;
    }

    private bool IsBetter(PeerLink link, PeerLink than)
    {
        var smallerDials = self < node;
        if (link.IsDialled != than.IsDialled)
            return link.IsDialled == smallerDials;

        return link.Number > than.Number;
    }
}
