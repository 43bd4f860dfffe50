using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Checks;

namespace Lutra.Node.Peers;

/// <summary>
/// All connections of a node with its peers. Loop only, except <see cref="Accept"/>, which is thread-safe. Network events go through a
/// bounded inbox and call <c>wake</c>; the loop then calls <see cref="Step"/>. <see cref="IPeerEvents"/> are raised inside
/// <see cref="Step"/>, <see cref="SetHello"/>, <see cref="SetTargets"/> and <see cref="Close"/>.
/// </summary>
internal sealed class PeerConnections
{
    private const int InputsPerStep = 256;

    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly PeerOptions options;
    private readonly LinkInbox inbox;
    private readonly LinkSet links;
    private readonly LinkReader reader;
    private long lastLinkNumber;

    /// <param name="hello">This node's hello. <see cref="Hello.Expected"/> is set for each connection.</param>
    /// <param name="random">For jitter.</param>
    /// <param name="time">For round trips, which need more than milliseconds.</param>
    /// <param name="wake">Requests a call of <see cref="Step"/>. Called from any thread without locks held; may step inline.</param>
    public PeerConnections(INetwork network, Hello hello, PeerOptions options, IPeerEvents events, Random random, TimeProvider time, Action wake)
    {
        this.options = options;
        inbox = new LinkInbox(wake);
        links = new LinkSet(network, hello, options, events, random, time);
        reader = new LinkReader(links, events);
    }

    public PeerCounters Counters => links.Counters;

    /// <summary>Connected peers, ordered by node id.</summary>
    public IReadOnlyList<PeerStatus> Status =>
        [.. links.Peers.Select(peer => peer.Preferred!).Select(link => new PeerStatus(
            link.Hello!.Node, link.Hello.Label, link.Remote, link.IsDialled, link.RoundTripMs, link.Outgoing.SentBytes, link.ReceivedBytes,
            link.Outgoing.QueuedBytes, link.Outgoing.DroppedFrames, links.NowMs - link.LastReceivedMs))];

    /// <summary>The traffic with a peer since this node's start.</summary>
    public PeerTraffic TrafficOf(NodeId peer)
    {
        if (links.MeasuresOf(peer) is not { } page)
            return PeerTraffic.None;
        var (sent, received, dropped, queued) = (page.SentBytes, page.ReceivedBytes, page.DroppedFrames, 0L);
        var connected = links.Find(peer);
        foreach (var link in connected?.Links ?? [])
        {
            sent += link.Outgoing.SentBytes;
            received += link.ReceivedBytes;
            dropped += link.Outgoing.DroppedFrames;
            queued += link.Outgoing.QueuedBytes;
        }

        return new PeerTraffic(connected is not null, received > 0 ? page.RoundTrips.Read() : null, sent, received, queued, dropped, page.UndeliverableFrames);
    }

    /// <summary>Why the last attempt to reach a member failed; null if it was reached, or the first attempt has not ended.</summary>
    public DialFailure? DialFailureOf(NodeId peer) => links.DialFailureOf(peer);

    /// <summary>The bytes of a state transfer that wait to be sent to a peer.</summary>
    public long QueuedChunkBytes(NodeId peer) => links.Find(peer)?.Preferred!.Outgoing.BytesIn(Lane.Bulk) ?? 0;

    /// <summary>A time before which everything that left the queue has reached the peer, as far as pings show; 0 if unknown.</summary>
    public long DeliveredMs(NodeId peer) => links.Find(peer)?.Preferred!.DeliveredMs ?? 0;

    /// <summary>When the next dial, ping or timeout is due; <see cref="long.MaxValue"/>: never.</summary>
    public long DueMs => links.DueMs;

    /// <summary>Returns the handler for a connection that a peer opened. Thread-safe.</summary>
    /// <param name="proves">Whether the peer's certificate covers a host; null: no certificate was required.</param>
    public IConnectionHandler Accept(Func<string, bool>? proves = null) => NewLink(target: null, proves);

    /// <summary>Sends a changed hello to all connected peers. If the cluster id changed, closes all connections and dials again.</summary>
    public void SetHello(Hello hello)
    {
        loopOnly.Check();
        links.SetOwn(hello);
    }

    /// <summary>
    /// Sets the addresses to keep connected. Closes connections that this node dialled and no longer needs; connections dialled by others
    /// are theirs to close.
    /// </summary>
    public void SetTargets(IReadOnlyList<PeerTarget> targets)
    {
        loopOnly.Check();
        links.SetTargets(targets);
    }

    /// <summary>Connected peers at an address: first the node that answered there, then nodes that advertise it.</summary>
    public IEnumerable<Hello> HellosAt(string address) => links.At(address).Select(peer => peer.Hello);

    /// <summary>Whether a node that is not a member has answered when this one dialled the address that it advertises.</summary>
    public bool IsAtItsAddress(Hello newcomer) => links.Answered(newcomer.Node, newcomer.PeerAddress);

    /// <summary>The hello that this node announces.</summary>
    public Hello Own => links.Own;

    /// <summary>The latest hellos of all connected peers, members or not.</summary>
    public IEnumerable<Hello> Hellos => links.Peers.Select(peer => peer.Hello);

    /// <summary>The latest hello of a connected peer, or null.</summary>
    public Hello? HelloOf(NodeId peer)
    {
        loopOnly.Check();
        return links.Find(peer)?.Hello;
    }

    /// <summary>
    /// Queues a frame for the next <see cref="Flush"/>. False if the peer is not connected, belongs to another cluster (only <see
    /// cref="FormationFrame"/> goes to others), or has a full queue. Raft repeats its messages; other callers handle the result.
    /// </summary>
    public bool Send(NodeId to, PeerFrame frame)
    {
        loopOnly.Check();
        if (links.Find(to) is not { } peer)
        {
            links.CountUndeliverable(to);
            return false;
        }

        if (frame is not FormationFrame && !Handshake.IsSameCluster(links.Own, peer.Hello))
            return false;

        return peer.Preferred!.Outgoing.TryAdd(frame);
    }

    /// <summary>Sends queued frames. Called at the end of each step, so that its frames share a write.</summary>
    public void Flush() => links.Flush();

    /// <summary>
    /// Processes received bytes and due work up to a limit; true if there is more. Called after <c>wake</c>, and at <see cref="DueMs"/> at
    /// the latest.
    /// </summary>
    /// <param name="nowMs">A monotonic clock.</param>
    public bool Step(long nowMs)
    {
        loopOnly.Check();
        links.Advance(nowMs);
        for (var taken = 0; taken < InputsPerStep && inbox.TryTake(out var input); taken++)
            Take(input);
        if (links.NowMs >= links.DueMs)
            links.DoWhatIsDue(NewLink);
        links.Flush();
        return !inbox.IsEmpty;
    }

    /// <summary>Ends the connections with all accepted peers, and sends them the reason.</summary>
    public void RefuseAll(PeerRefusal refusal)
    {
        loopOnly.Check();
        links.RefuseAll(refusal);
    }

    public void Close() => links.CloseAll();

    private void Take(LinkInput input)
    {
        switch (input.Kind)
        {
            case LinkInputKind.Opened:
                links.Opened(input.Link, input.Connection!);
                break;
            case LinkInputKind.Bytes:
                reader.Read(input.Link, input.Chunk.AsSpan(0, input.Length));
                input.Link.ChunkRead(input);
                break;
            case LinkInputKind.Closed:
                links.Closed(input.Link, input.Reason, input.Message);
                break;
        }
    }

    private PeerLink NewLink(DialTarget target) => NewLink(target, proves: null);

    private PeerLink NewLink(DialTarget? target, Func<string, bool>? proves) => new(Interlocked.Increment(ref lastLinkNumber), inbox, options, target) { Proves = proves };
}
