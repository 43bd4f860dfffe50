using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>What a node knows about itself and its peers while it creates or joins a cluster.</summary>
internal sealed class FormationState
{
    // Unlisted nodes are only remembered for status messages, up to this many.
    private const int PeersMax = 4 * ClusterProposal.MembersMax;

    public FormationState(LocalNode self, FormationRecord record)
    {
        (Self, Record) = (self, record);
        ConfiguredPeers = [.. PeersOf(self, record).Entries.Select(entry => new ConfiguredPeer(entry))];
        foreach (var configured in ConfiguredPeers.Where(configured => configured.Entry == self.Peers.Own || configured.Entry.Label == self.Label))
            configured.AnsweredByThisNode();
        Resolved = new ResolvedPeers(self, ConfiguredPeers);
    }

    public LocalNode Self { get; }

    /// <summary>The record on disk.</summary>
    public FormationRecord Record { get; set; }

    public List<ConfiguredPeer> ConfiguredPeers { get; }

    /// <summary>The nodes that currently answer at the configured addresses.</summary>
    public ResolvedPeers Resolved { get; private set; }

    /// <summary>The connected nodes. Sorted, so that simulator runs are repeatable.</summary>
    public SortedDictionary<NodeId, KnownPeer> Peers { get; } = [];

    /// <summary>
    /// Members of an existing cluster that have dialled this node, by their address. One is forgotten only when an empty node has taken its
    /// address, because silence does not show that its cluster is gone.
    /// </summary>
    public SortedDictionary<string, Hello> Callers { get; } = new(StringComparer.Ordinal);

    /// <summary>The last peer that failed the handshake before its hello, and <see cref="ListenedMs"/> at that time.</summary>
    public (string Host, long AtMs)? UnidentifiedCaller { get; set; }

    /// <summary>The time since the first tick.</summary>
    public long ListenedMs { get; set; }

    /// <summary>The configured peers other than this node.</summary>
    public IEnumerable<ConfiguredPeer> Others => ConfiguredPeers.Where(configured => !configured.IsSelf);

    /// <summary>Whether a hello comes from a member that has dialled another member's address.</summary>
    public static bool IsCall(Hello hello) => hello is { Stage: FormationStage.Begun, Expected: not null };

    public void Called(Hello member)
    {
        if (Callers.Count < PeersMax && member.PeerAddress != Self.PeerAddress)
            Callers[member.PeerAddress] = member;
    }

    /// <returns>False if the node cannot become a member, or is unlisted and not remembered.</returns>
    public bool HelloReceived(string? address, Hello hello)
    {
        var configured = ConfiguredPeers.Find(configured => configured.Address == address);
        if (FormationText.ProblemOf(hello) is { } problem)
        {
            if (configured is not null)
                configured.Problem = problem;
            return false;
        }

        if (!hello.HasBegun)
            Callers.Remove(hello.PeerAddress);
        else if (address is null && hello.Stage == FormationStage.Begun && Record is not Begun)
            Called(hello);
        configured?.Answered(hello);
        // The newest hello of a node applies to every address where it answered.
        foreach (var other in ConfiguredPeers.Where(other => other.Hello?.Node == hello.Node))
            other.Answered(hello);
        Resolved = new ResolvedPeers(Self, ConfiguredPeers);
        if (Peers.TryGetValue(hello.Node, out var known))
            known.Hello = hello;
        else if (configured is not null || Peers.Count < PeersMax)
            Peers.Add(hello.Node, new KnownPeer(hello));
        else
            return false;
        return true;
    }

    /// <summary>This node answered at <paramref name="address"/>.</summary>
    public void FoundSelf(string address)
    {
        ConfiguredPeers.Find(configured => configured.Address == address)?.AnsweredByThisNode();
        Resolved = new ResolvedPeers(Self, ConfiguredPeers);
    }

    // A node that accepted a proposal continues with it after a restart, even without configured peers.
    private static PeerList PeersOf(LocalNode self, FormationRecord record) => self.Peers.IsEmpty && record is Proposed { ClusterProposal.Configuration.Members: var members }
        ? new PeerList([.. members.Select(member => new PeerEntry(PeerAddress.TryParse(member.PeerAddress, out _)!.Value, Label.Parse(member.Label)))], null)
        : self.Peers;
}

/// <summary>This node's settings for creating or joining a cluster.</summary>
/// <param name="PeerAddress">The advertised address for peers.</param>
/// <param name="ClientAddress">The advertised address for clients.</param>
/// <param name="LabelGiven">The id was set by the user.</param>
/// <param name="Join">Started with <c>--join</c>.</param>
internal sealed record LocalNode(NodeId Node, Label Label, string PeerAddress, string ClientAddress, PeerList Peers, bool Join, bool LabelGiven = true)
{
    /// <summary>See <see cref="NodeIdentity.BaseState"/>.</summary>
    public UInt128 BaseState { get; init; }

    /// <summary>The wall clock, from which a restored cluster takes its first revision.</summary>
    public Func<long> WallMillis { get; init; } = static () => 0;

    /// <inheritdoc cref="LutraNodeOptions.AutoMembership"/>
    public bool AutoMembership { get; init; }

    /// <inheritdoc cref="LutraNodeOptions.Names"/>
    public OptionNames Names { get; init; } = OptionNames.Embedded;

    /// <inheritdoc cref="LutraNodeOptions.CreateCluster"/>
    public bool CreateCluster { get; init; }

    /// <summary>A reason from outside not to create an empty cluster now, or null.</summary>
    public Func<string?> Objection { get; init; } = static () => null;

    /// <inheritdoc cref="Hello.Attributes"/>
    public string Attributes { get; init; } = "";

    /// <summary>Other nodes can dial this one, so it listens for members of an existing cluster before it creates one.</summary>
    public bool CanBeCalled { get; init; }
}

/// <summary>A connected node and its last message of each kind.</summary>
internal sealed class KnownPeer(Hello hello)
{
    public Hello Hello { get; set; } = hello;

    public PeerView? PeerView { get; set; }

    /// <summary>The proposal that it offers.</summary>
    public ClusterProposal? Offer { get; set; }

    /// <summary>The newest proposal that it has accepted.</summary>
    public Ballot? Accepted { get; set; }

    /// <summary>The cluster that it belongs to.</summary>
    public ClusterAnnouncement? Announced { get; set; }

    /// <summary>The log index of the members that were last sent to it.</summary>
    public LogIndex InformedAt { get; set; }

    /// <summary>At the last check it possibly knew only older members.</summary>
    public bool IsBehind { get; set; }
}
