using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Fuzz.Targets;

/// <summary>Messages between nodes before a cluster exists.</summary>
internal sealed class FormationTarget : FuzzTarget
{
    public override string Name => "formation";

    public override byte[] Example(Random random) => Encode(random.Next(4) switch
    {
        0 => new PeerView(
            new Ballot((ulong)random.Next(3), new NodeId(1)), false,
            [new PeerViewEntry("host1:2379", new NodeId(1), "1"), new PeerViewEntry("host2:2379", null, ""), new PeerViewEntry("host3:2379", new NodeId(3), "three")]),
        1 => new ProposalOffer(IdentityTarget.DraftOf(random)),
        2 => new ProposalAccepted(new Ballot(7, new NodeId(2))),
        _ => new ClusterAnnouncement(IdentityTarget.DraftOf(random)),
    });

    public override void Parse(byte[] input)
    {
        var written = Encode(FormationCodec.Read(input));
        Require(Encode(FormationCodec.Read(written)).AsSpan().SequenceEqual(written), "a message that was read is written as another");
    }

    public override bool IsDeclared(Exception exception) => exception is FormatException;

    private static byte[] Encode(FormationMessage message)
    {
        var writer = new ByteWriter();
        FormationCodec.Write(writer, message);
        return writer.Detach();
    }
}
