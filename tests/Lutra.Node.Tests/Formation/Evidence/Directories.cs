using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Repair;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation.Evidence;

/// <summary>
/// The parts from which the tests of evidence build a directory of node 1, in a cluster of the nodes 1 to 3. A real older copy lacks a
/// start, a term and entries at once, so that any one check hides the failure of the others. These tests change one fact at a time.
/// </summary>
internal static class Directories
{
    public static readonly NodeId Self = new(1);
    public static readonly ClusterProposal Founding = Subject.DraftOf(1, 1, 1, 2, 3);

    /// <summary>Its sixth start is under way.</summary>
    public static readonly NodeIdentity OwnIdentity = new(Self, Label.Parse("1"), "test", Boots: 6, new Begun(Founding));

    /// <summary>The starts 3 and 5 were announced, and 4 was not. Nothing is known of those before.</summary>
    public static readonly StartHistory Starts = new(CompleteFrom: 3, [new(3, 30), new(5, 50)]);

    public static LogPosition At(ulong index, ulong term) => new(new LogIndex(index), new Term(term));

    public static MemberEvidence Known(ulong node, NodeStart start = default, ulong term = 0, ulong committed = 0) =>
        new(new NodeId(node), start, new Term(term), new LogIndex(committed));

    public static Configuration Voters(params ulong[] nodes) => Subject.DraftOf(1, 1, nodes).Configuration;

    /// <summary>A core in term 5 whose log ends at 10@4. It knows that the entries up to 8@4 are committed.</summary>
    public static RaftNode Core(Configuration? members = null)
    {
        Entry[] tail = [Entry(9, 4), Entry(10, 4)];
        var recovered = new Recovered(new HardState(new Term(5), null), At(8, 4), members ?? Founding.Configuration, At(8, 4), [], tail);
        return new RaftNode(Self, new RaftOptions(), recovered, new Random(1));
    }

    public static Entry Entry(ulong index, ulong term) => new(new LogIndex(index), new Term(term), EntryKind.Empty, default);

    public static ClusterMembers KnownMembers()
    {
        var members = new ClusterMembers(Subject.Self(1));
        members.Begin(new Begun(Founding));
        members.Change(Founding.Configuration);
        return members;
    }

    /// <summary>The file of a directory with <see cref="Starts"/>. It is written only by its <see cref="EvidenceFile.Step"/>.</summary>
    public static EvidenceFile File(Storage.Files.IFiles? files = null)
    {
        var file = new EvidenceFile(files ?? new MemoryDirectory(), Self, new IdleScheduler(), warn: _ => { });
        file.Save(new StoredEvidence(Starts, [], Verdict: null), Assert.True);
        file.Step();
        return file;
    }

    public static Witness WitnessOf(EvidenceFile file) => new(OwnIdentity, run: 60, KnownMembers(), file, onLoop: action => action());

    public static Hello HelloOf(ulong node) =>
        Subject.HelloOf(node, FormationStage.Begun) with { Cluster = Founding.Cluster };
}
