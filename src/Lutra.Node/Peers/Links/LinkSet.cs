using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>All connections of a node and the peers at their other ends. Loop only.</summary>
internal sealed class LinkSet(INetwork network, Hello hello, PeerOptions options, IPeerEvents events, Random random, TimeProvider time)
{
    // The interval for checking whether the last bytes were sent.
    private const long DrainPollMs = 20;
    private const long ClosingMs = 1_000;
    private const int LoggedMax = 256;

    private readonly Dialler dialler = new(network, options, random);
    // Sorted, so that a simulator seed always sends in the same order.
    private readonly SortedDictionary<long, PeerLink> links = [];
    private readonly SortedDictionary<NodeId, ConnectedPeer> peers = [];
    private readonly PeerMetricsTable book = new(time);
    private readonly List<(string Reason, long AtMs)> logged = [];
    private long rejected;
    private long timedOut;
    private bool isClosed;

    private LinkRenewal Renewal => field ??= new(dialler, options);

    /// <summary>This node's hello.</summary>
    public Hello Own { get; private set; } = hello with { Expected = null };

    public long NowMs { get; private set; }

    /// <summary>When the next dial, ping or timeout is due.</summary>
    public long DueMs { get; private set; }

    /// <summary>Connections closed because of invalid or unexpected frames.</summary>
    public long Malformed { get; set; }

    public PeerCounters Counters => new(dialler.Attempts, rejected, Malformed, timedOut);

    /// <summary>Ordered by node id.</summary>
    public IEnumerable<ConnectedPeer> Peers => peers.Values;

    /// <summary>Null if the peer was never accepted, or long ago.</summary>
    public PeerMetrics? MeasuresOf(NodeId peer) => book.Find(peer);

    public void CountUndeliverable(NodeId peer) => book.Open(peer, peers.ContainsKey).UndeliverableFrames++;

    public ConnectedPeer? Find(NodeId peer) => peers.GetValueOrDefault(peer);

    /// <inheritdoc cref="PeerConnections.DialFailureOf"/>
    public DialFailure? DialFailureOf(NodeId peer) =>
        IsReached(peer) ? null : dialler.Targets.FirstOrDefault(target => target.Expected == peer)?.Failure;

    /// <inheritdoc cref="PeerConnections.HellosAt"/>
    public IEnumerable<ConnectedPeer> At(string address)
    {
        var answered = Peers.Where(peer => dialler.Answered(peer.Node, address));
        return answered.Union(Peers.Where(peer => peer.Hello.PeerAddress == address));
    }

    /// <inheritdoc cref="Dialler.Answered"/>
    public bool Answered(NodeId node, string address) => dialler.Answered(node, address);

    /// <inheritdoc cref="Dialler.ExpectedAt"/>
    public NodeId? ExpectedAt(string address) => dialler.ExpectedAt(address);

    /// <summary>Whether this node dials an address at which <paramref name="member"/> must answer.</summary>
    public bool IsExpected(NodeId member) => dialler.Targets.Any(target => target.Expected == member);

    public void Advance(long nowMs)
    {
        // This process was paused: received data may still wait in the operating system, so silence does not mean that peers are dead.
        if (nowMs - NowMs > options.SilenceMaxMs / 2)
        {
            CoveragePoints.ProcessWasPaused.Hit();
            foreach (var link in links.Values)
                link.LastReceivedMs = nowMs;
        }

        NowMs = Math.Max(NowMs, nowMs);
    }

    public void Flush()
    {
        foreach (var link in links.Values)
            link.Outgoing.Flush();
    }

    public void SetOwn(Hello hello)
    {
        var old = Own;
        Own = hello with { Expected = null };
        DueMs = NowMs;
        foreach (var link in links.Values.ToArray())
        {
            if (link.State != LinkState.Established)
                continue;

            if (old.Cluster is not null && old.Cluster != Own.Cluster)
                Drop(link, "this node's cluster has changed");
            else if (Handshake.Validate(Own, link.Hello!, dialled: null) is { } refusal)
                Refuse(link, refusal, link.Hello);
            else
                SendHello(link);
        }
    }

    public void SetTargets(IReadOnlyList<PeerTarget> targets)
    {
        foreach (var target in dialler.Set(targets, Own.Node))
        {
            // Once the other end has this node's hello, it may already send frames on the connection.
            if (target.Link is { State: LinkState.Opening } attempt)
                Drop(attempt, "its address is no longer in the peer list");
        }

        foreach (var link in links.Values)
            link.IsUnwanted = link.State == LinkState.Established && IsUnwanted(link);
        DueMs = NowMs;
    }

    /// <summary>A connection was opened by either end and now waits for a hello.</summary>
    public void Opened(PeerLink link, IConnection connection)
    {
        link.Attach(connection);
        if (link.State == LinkState.Closed || (!link.IsDialled && IsFull()))
        {
            link.State = LinkState.Closed;
            connection.Close();
            return;
        }

        if (link.IsDialled)
            SendHello(link);
        else
            links.Add(link.Number, link);
        link.State = LinkState.AwaitingHello;
        link.DeadlineMs = NowMs + options.HelloTimeoutMs;
        DueMs = Math.Min(DueMs, link.DeadlineMs);
    }

    /// <summary>The other end's hello was accepted.</summary>
    public void Established(PeerLink link, Hello hello)
    {
        SendHello(link);
        link.State = LinkState.Established;
        link.IsUnwanted = IsUnwanted(link);
        link.EstablishedMs = NowMs;
        link.NextPingMs = NowMs;
        if (link.Target is { } target)
        {
            target.Node = hello.Node;
            target.LostNode = null;
        }

        if (!peers.TryGetValue(hello.Node, out var peer))
        {
            peers.Add(hello.Node, peer = new ConnectedPeer(Own.Node, hello.Node));
            dialler.ForgetFailures(hello.Node);
        }

        peer.Add(link, NowMs);
        Renewal.Established(peer, link, NowMs);
        link.Measures = book.Open(hello.Node, peers.ContainsKey);
        DueMs = NowMs;
    }

    /// <summary>A connection or a dial attempt has ended.</summary>
    public void Closed(PeerLink link, CloseReason reason, string message)
    {
        links.Remove(link.Number);
        if (link.State == LinkState.Closed)
            return;

        Detach(link, LinkState.Closed, message, mayHaveDied: reason is CloseReason.Ended or CloseReason.Failed);
        if (link.Target is { Failure: not null } failed)
            failed.Failure = new DialFailure(message, reason == CloseReason.Refused, reason == CloseReason.Untrusted);
        if (reason != CloseReason.Refused || link.Target is not { LostNode: { } dead } target)
            return;

        target.LostNode = null;
        if (!peers.ContainsKey(dead))
        {
            CoveragePoints.PeerDied.Hit();
            events.PeerDied(dead);
        }
    }

    /// <summary>Sends the reason to the other end, then closes.</summary>
    /// <param name="peer">Null if its hello is unreadable or not to be believed.</param>
    public void Refuse(PeerLink link, PeerRefusal refusal, Hello? peer)
    {
        CoveragePoints.ConnectionRefused.Hit();
        Report(link, refusal, peer, byPeer: false, refusal.Text);
        if (refusal.ShowsEvidence)
            SendHello(link);
        link.Outgoing.AddRefused(refusal, peer is not null ? Own with { Summary = refusal.Answer } : null);
        CloseOnceSent(link, refusal.Text);
    }

    /// <param name="peer">Null if the refusal is only a text.</param>
    public void RefusedByOther(PeerLink link, PeerRefusal refusal, Hello? peer)
    {
        var reason = $"refused by the peer: {refusal.Text}";
        // A dialled link has checked the certificate of the other end. An accepted one checks it with the first hello.
        Report(link, refusal, link.IsDialled || link.Hello is not null ? peer : null, byPeer: true, reason);
        if (link.Target is { IsProbe: true } probed && peer is not null)
        {
            probed.Attempts = 0;
            // This may be a second address of a member, which needs no probes while it is connected.
            probed.Node = Handshake.IsSameCluster(Own, peer) ? peer.Node : null;
        }

        Drop(link, reason);
    }

    public void RefuseAll(PeerRefusal refusal)
    {
        foreach (var link in links.Values.Where(link => link.State == LinkState.Established).ToArray())
            Refuse(link, refusal, link.Hello);
    }

    public void Reject(PeerLink link, string reason)
    {
        if (link.Target is not { IsProbe: true })
            events.Rejected(link.Remote, reason);
        Drop(link, reason);
    }

    public void CloseOnceSent(PeerLink link, string reason)
    {
        Detach(link, LinkState.Closing, reason, mayHaveDied: false);
        link.DeadlineMs = NowMs + ClosingMs;
        DueMs = NowMs;
    }

    public void Drop(PeerLink link, string reason, bool mayHaveDied = false)
    {
        Detach(link, LinkState.Closed, reason, mayHaveDied);
        links.Remove(link.Number);
        link.Connection?.Close();
    }

    public void CloseAll()
    {
        isClosed = true;
        dialler.Set([], Own.Node);
        foreach (var link in links.Values.ToArray())
            Drop(link, "this node is stopping");
    }

    public void DoWhatIsDue(Func<DialTarget, PeerLink> newLink)
    {
        foreach (var link in links.Values.ToArray())
            DoWhatIsDue(link);
        Renewal.Check(Peers, NowMs);
        dialler.DialDue(NowMs, IsConnected, target =>
        {
            var link = newLink(target);
            links.Add(link.Number, link);
            return link;
        });
        DueMs = dialler.DueMs(IsConnected);
        foreach (var link in links.Values)
            DueMs = Math.Min(DueMs, LinkDueMs(link));
    }

    /// <summary>
    /// Whether the node that is to be dialled is connected already. That is also so if any node may answer, and the member that is expected
    /// at the same address is connected and still there.
    /// </summary>
    private bool IsConnected(DialTarget target) =>
        (target.Node is { } node && (target.Expected is null ? peers.ContainsKey(node) : IsReached(node)))
        || (target.Expected is null && dialler.ExpectedAt(target.Address) is { } member && Find(member)?.Hello.PeerAddress == target.Address);

    /// <summary>
    /// Whether a member is connected. One whose options name another address than the cluster has recorded must also have answered at the
    /// recorded one, because nobody would find it there after it has lost its directory.
    /// </summary>
    private bool IsReached(NodeId member) => Find(member) is { } peer
        && (peer.Hello.ConfiguredAddress is null || (peer.AnsweredAt is { } address && dialler.ExpectedAt(address) == member));

    private void Report(PeerLink link, PeerRefusal refusal, Hello? peer, bool byPeer, string reason)
    {
        if (refusal.Cause == RefusalCause.Deferred)
            return;
        // Every probe is refused. That shows a mistake only between two clusters.
        var isProbe = link.Target is { IsProbe: true } || (peer is not null && Handshake.IsProbe(peer));
        if (isProbe && (peer is null || !Handshake.IsOtherCluster(Own, peer)))
            return;
        rejected++;
        logged.RemoveAll(each => NowMs - each.AtMs >= options.RefusalLogIntervalMs);
        if (logged.Count < LoggedMax && !logged.Exists(each => each.Reason == reason))
        {
            logged.Add((reason, NowMs));
            events.Rejected(link.Remote, reason);
        }

        if (peer is not null)
            events.Refused(peer, refusal, byPeer);
    }

    private bool IsUnwanted(PeerLink link) => link.IsDialled && !dialler.IsWanted(link.Hello!.Node, link.Target!.Address);

    private void DoWhatIsDue(PeerLink link)
    {
        switch (link.State)
        {
            case LinkState.AwaitingHello when NowMs >= link.DeadlineMs:
                CoveragePoints.NoHello.Hit();
                timedOut++;
                Reject(link, $"the handshake timed out after {options.HelloTimeoutMs} ms");
                break;
            case LinkState.Established when !link.IsPaused && NowMs - link.LastReceivedMs >= options.SilenceMaxMs:
                CoveragePoints.PeerSilent.Hit();
                timedOut++;
                Drop(link, $"timed out after {options.SilenceMaxMs} ms without data", mayHaveDied: true);
                break;
            case LinkState.Established when (link.IsUnwanted || NowMs >= link.RedundantAtMs) && link.Outgoing.IsEmpty:
                CoveragePoints.SecondConnectionClosed.Hit();
                Drop(link, "the connection is no longer needed");
                break;
            case LinkState.Established when NowMs >= link.NextPingMs:
                SendHello(link);
                link.Outgoing.AddPing((ulong)NowMs);
                link.PingedAt = (NowMs, link.Measures!.RoundTrips.Start());
                link.NextPingMs = NowMs + options.PingIntervalMs;
                break;
            case LinkState.Closing when NowMs >= link.DeadlineMs || link.Outgoing.IsEmpty:
                Drop(link, "");
                break;
        }
    }

    private long LinkDueMs(PeerLink link) => link.State switch
    {
        LinkState.AwaitingHello => link.DeadlineMs,
        LinkState.Established when link.IsUnwanted || NowMs >= link.RedundantAtMs => NowMs + DrainPollMs,
        LinkState.Established => Math.Min(Math.Min(link.NextPingMs, link.RedundantAtMs ?? long.MaxValue), link.LastReceivedMs + options.SilenceMaxMs),
        LinkState.Closing => NowMs + DrainPollMs,
        _ => long.MaxValue,
    };

    /// <summary>Removes a connection from its peer and reports the loss.</summary>
    private void Detach(PeerLink link, LinkState next, string reason, bool mayHaveDied)
    {
        var before = link.State;
        link.State = next;
        if (next == LinkState.Closed)
            link.Outgoing.Close();
        DueMs = NowMs;
        if (link.Target is { } target && target.Link == link)
        {
            target.Link = null;
            if (before is LinkState.Opening or LinkState.AwaitingHello)
                AttemptFailed(target, reason);
        }

        if (before == LinkState.Established)
            link.Measures!.Closed(link);
        if (before == LinkState.Established && Find(link.Hello!.Node) is { } peer && peer.Remove(link, NowMs) && peer.Preferred is null)
        {
            peers.Remove(peer.Node);
            dialler.PeerLost(peer.Node, NowMs - link.EstablishedMs, mayHaveDied, NowMs);
            events.Lost(peer.Node);
        }
    }

    private void AttemptFailed(DialTarget target, string reason)
    {
        target.Failure = new DialFailure(reason);
        dialler.AttemptFailed(target, NowMs);
        if (!target.IsSelf && dialler.Targets.Contains(target))
            events.Unreachable(target.Address, reason);
    }

    /// <summary>
    /// Sends this node's hello if it changed since the last one on this connection. Repeated until it was queued: a full queue drops
    /// frames, and a peer with an outdated hello refuses Raft messages.
    /// </summary>
    private void SendHello(PeerLink link)
    {
        if (link.Said == Own)
            return;
        var said = Own with { Expected = link.Target?.Expected, Evidence = events.Evidence };
        if (link.Outgoing.TryAddHello(link.Target is { IsProbe: true } ? Handshake.ProbeOf(said) : said))
            link.Said = Own;
    }

    private bool IsFull() => isClosed || links.Count >= options.ConnectionsMax
        || links.Values.Count(link => link is { IsDialled: false, State: LinkState.AwaitingHello }) >= options.AwaitingHelloMax;
}
