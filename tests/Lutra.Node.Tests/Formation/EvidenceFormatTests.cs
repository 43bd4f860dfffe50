using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Tests.Peers;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Tests.Formation;

public sealed class EvidenceFormatTests
{
    private const string MembersBytes = "01" + "B200000000000000" + "03" + "0201000000000000" + "07" + "AC02";

    private static readonly MemberEvidence[] Members = [new(new NodeId(0xB2), new NodeStart(3, 0x0102), new Term(7), new LogIndex(300))];

    [Fact]
    public void The_file_is_these_bytes()
    {
        var scheduler = new SimulatedScheduler(1);
        var disk = new SimulatedDisk(scheduler, "disk");
        var file = new EvidenceFile(disk.Mount(scheduler.StartProcess("node")), new NodeId(0xA1), new IdleScheduler(), Assert.Fail);
        file.Save(new StoredEvidence(new StartHistory(2, [new NodeStart(4, 9)]), Members, "no"), Assert.True);
        file.Step();
        Assert.Equal(
            "01" + "A100000000000000" + "02" + "01" + "04" + "0900000000000000" + MembersBytes + "026E6F" + "A6992597",
            Convert.ToHexString(disk.ReadAll(EvidenceFile.Path)));
    }

    [Fact]
    public void A_hello_of_protocol_4_ends_with_the_intended_cluster_and_the_evidence()
    {
        var writer = new ByteWriter();
        HelloCodec.Write(writer, PeerWorld.Hello(1, cluster: null) with { Intended = new ClusterId(0xC1), Evidence = Members });
        Assert.EndsWith(
            "C1000000000000000000000000000000" + MembersBytes + "00", Convert.ToHexString(writer.Written), StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_of_an_older_protocol_is_told_how_to_upgrade_in_a_text_only()
    {
        var world = new PeerWorld();
        world.Start(1);
        var hello = PeerWorld.Hello(9, PeerWorld.ClusterA) with { ProtocolMin = 1, ProtocolMax = 4 };
        var older = new RawPeer(world, from: 9, to: 1, peer => peer.Send(writer => HelloCodec.Write(writer, hello)));
        world.RunUntil(() => older.Ended is not null);
        var reader = new ByteReader(Assert.Single(older.HelloReceived)[1..]);
        Assert.EndsWith("one at a time to 0.10.0 first.", reader.Text(HelloCodec.RefusalBytesMax), StringComparison.Ordinal);
        Assert.Equal(0, reader.Remaining);
    }
}
