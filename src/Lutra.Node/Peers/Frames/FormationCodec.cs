using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// A <see cref="FormationMessage"/> inside a peer frame: a kind, then its fields. PeerView: u64 ballot number (0: none), u64 proposer, flag
/// settled, u16 entries, each text address, u64 node (0: unknown), text label. ProposalOffer: a proposal
/// (<see cref="ClusterProposalFormat"/>). ProposalAccepted: u64 ballot number, u64 proposer. ClusterAnnouncement: a proposal, u64 log
/// index, u16 length and the configuration there. JoinRequest: u64 log index. JoinRefused: a text.
/// </summary>
internal static class FormationCodec
{
    private const byte PeerViewKind = 1;
    private const byte ProposalOfferKind = 2;
    private const byte ProposalAcceptedKind = 3;
    private const byte ClusterAnnouncementKind = 4;
    private const byte JoinRequestKind = 5;
    private const byte JoinRefusedKind = 6;

    public static void Write(ByteWriter writer, FormationMessage message)
    {
        writer.Byte(KindOf(message));
        switch (message)
        {
            case PeerView peerView:
                WriteBallot(writer, peerView.Held);
                writer.Byte(peerView.Settled ? (byte)1 : (byte)0);
                writer.UInt16(checked((ushort)peerView.Entries.Count));
                foreach (var entry in peerView.Entries)
                {
                    writer.ShortText(entry.Address);
                    writer.UInt64(entry.Node?.Value ?? 0);
                    writer.ShortText(entry.Label);
                }
                break;
            case ProposalOffer offer:
                ClusterProposalFormat.Write(writer, offer.ClusterProposal);
                break;
            case ProposalAccepted stored:
                WriteBallot(writer, stored.Ballot);
                break;
            case ClusterAnnouncement begun:
                ClusterProposalFormat.Write(writer, begun.ClusterProposal);
                writer.UInt64(begun.At.Value);
                writer.ShortBytes(begun.Members.Encode());
                break;
            case JoinRequest asked:
                writer.UInt64(asked.KnownAt.Value);
                break;
            case JoinRefused refused:
                writer.ShortText(TextLimit.Shorten(refused.Reason, JoinRefused.ReasonBytesMax));
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"No encoding for {message}");
        }
    }

    /// <exception cref="FormatException">The bytes are not a formation message.</exception>
    public static FormationMessage Read(ReadOnlyMemory<byte> source)
    {
        var reader = new ByteReader(source);
        FormationMessage message = reader.Byte() switch
        {
            PeerViewKind => ReadPeerView(ref reader),
            ProposalOfferKind => new ProposalOffer(ClusterProposalFormat.Read(ref reader)),
            ProposalAcceptedKind => new ProposalAccepted(ReadBallot(ref reader)),
            ClusterAnnouncementKind => new ClusterAnnouncement(ClusterProposalFormat.Read(ref reader), new LogIndex(reader.UInt64()), Configuration.Decode(reader.ShortBytes().Span)),
            JoinRequestKind => new JoinRequest(new LogIndex(reader.UInt64())),
            JoinRefusedKind => new JoinRefused(reader.ShortText(JoinRefused.ReasonBytesMax)),
            var kind => throw new FormatException($"Unknown formation message type {kind}."),
        };
        reader.ExpectEnd();
        return message;
    }

    private static byte KindOf(FormationMessage message) => message switch
    {
        PeerView => PeerViewKind,
        ProposalOffer => ProposalOfferKind,
        ProposalAccepted => ProposalAcceptedKind,
        ClusterAnnouncement => ClusterAnnouncementKind,
        JoinRequest => JoinRequestKind,
        JoinRefused => JoinRefusedKind,
    };

    private static void WriteBallot(ByteWriter writer, Ballot ballot)
    {
        writer.UInt64(ballot.Number);
        writer.UInt64(ballot.Proposer.Value);
    }

    private static Ballot ReadBallot(ref ByteReader reader) => new(reader.UInt64(), new NodeId(reader.UInt64()));

    private static PeerView ReadPeerView(ref ByteReader reader)
    {
        var held = ReadBallot(ref reader);
        var settled = reader.Flag();
        var entries = new List<PeerViewEntry>();
        for (var left = reader.ShortCount(ClusterProposal.MembersMax); left > 0; left--)
        {
            var address = reader.ShortText(ClusterProposalFormat.AddressBytesMax);
            var node = reader.UInt64();
            var label = reader.ShortText(Label.LengthMax);
            if (node == 0 ? label.Length > 0 || settled : Label.TryParse(label, out _) is null)
                throw new FormatException("A peer list entry must have both a node ID and a label, or neither.");
            entries.Add(new PeerViewEntry(address, node == 0 ? null : new NodeId(node), label));
        }
        return new PeerView(held, settled, entries);
    }
}

/// <summary>
/// The bytes of a <see cref="ClusterProposal"/>, on disk and on the wire: u64 ballot number, u64 proposer, u128 cluster id, u16 length of
/// what follows, and the configuration (<see cref="Configuration.Encode"/>). Every member is a voter with a node, a unique label and an
/// address.
/// </summary>
internal static class ClusterProposalFormat
{
    /// <summary>
    /// The maximum length of an address, so that a proposal with the most members fits into its u16 length and into an identity.
    /// </summary>
    public const int AddressBytesMax = 300;

    public static void Write(ByteWriter writer, ClusterProposal proposal)
    {
        writer.UInt64(proposal.Ballot.Number);
        writer.UInt64(proposal.Ballot.Proposer.Value);
        writer.UInt128(proposal.Cluster.Value);
        writer.ShortBytes(proposal.Configuration.Encode());
    }

    /// <exception cref="FormatException">The bytes are not a valid proposal.</exception>
    public static ClusterProposal Read(ref ByteReader reader)
    {
        var ballot = new Ballot(reader.UInt64(), new NodeId(reader.UInt64()));
        var cluster = new ClusterId(reader.UInt128());
        var configuration = Configuration.Decode(reader.ShortBytes().Span);

        Require(ballot.Number > 0, "its ballot is 0");
        Require(cluster.Value != 0, "its cluster id is 0");
        Require(configuration.Members.Length is > 0 and <= ClusterProposal.MembersMax, $"it has {configuration.Members.Length} members");
        Require(!configuration.IsJoint, "it is a joint configuration");
        foreach (var member in configuration.Members)
            RequireMember(member);
        Require(configuration.Members.DistinctBy(member => member.Label).Count() == configuration.Members.Length, "it has a duplicate label");
        Require(configuration.IsVoter(ballot.Proposer), "its proposer is not a member");
        return new ClusterProposal(ballot, cluster, configuration);
    }

    public static bool IsShort(string address) => System.Text.Encoding.UTF8.GetByteCount(address) <= AddressBytesMax;

    private static void RequireMember(Member member)
    {
        Require(member is { Role: MemberRole.Voter, Node: not null }, "a member is not a voter or has no node ID");
        Require(Label.TryParse(member.Label, out _) is not null, "a member has an invalid label");
        Require(PeerAddress.TryParse(member.PeerAddress, out _) is not null, "a member has no address");
        Require(IsShort(member.PeerAddress) && IsShort(member.ClientAddress), $"an address has more than {AddressBytesMax} bytes");
    }

    private static void Require(bool holds, string fault)
    {
        if (!holds)
            throw new FormatException($"Invalid cluster proposal: {fault}.");
    }
}
