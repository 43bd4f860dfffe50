using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Tests.Formation;

/// <summary>How a node of the model is started.</summary>
internal sealed record Start(string Label, string Address, IReadOnlyList<string> Peers, bool Join = false);

/// <summary>A node of the model: a disk, and a process that may not run.</summary>
internal sealed class ModelNode
{
    private readonly Random random;
    private FormationRecord? writing;

    public ModelNode(Start start, Random random)
    {
        Start = start;
        this.random = random;
        OnDisk = null!;
        Wipe();
    }

    public Start Start { get; set; }

    public NodeId Id => OnDisk.Node;

    /// <summary>The contents of the disk, decoded.</summary>
    public NodeIdentity OnDisk { get; private set; }

    /// <summary>Null while the process does not run.</summary>
    public ClusterFormation? Process { get; private set; }

    public bool IsWriting => writing is not null;

    public PeerAddress Address => PeerAddress.TryParse(Start.Address, out _)!.Value;

    public Hello Hello => new(
        5, 5, "test", Process!.Members.Cluster, Id, null, Start.Label, true, 1, Address.ToString(), $"client-of-{Start.Label}:1", Process.Stage, Start.Peers, Process.Members.KnownUpTo);

    public void Boot()
    {
        var label = Label.Parse(Start.Label);
        var errors = new List<string>();
        var peers = PeerListParser.Parse(Start.Peers, OptionNames.Serve, label, Address, errors);
        Assert.Empty(errors);
        var self = new LocalNode(Id, label, Address.ToString(), $"client-of-{Start.Label}:1", peers!, Start.Join)
        {
            Names = OptionNames.Serve,
        };
        Process = new ClusterFormation(self, OnDisk.Formation, new Random(random.Next()));
    }

    /// <summary>A write in progress may have reached the disk or not.</summary>
    public void Kill()
    {
        if (writing is not null && random.Next(2) == 0)
            Store(writing);
        writing = null;
        Process = null;
    }

    public void Wipe()
    {
        Kill();
        OnDisk = ThroughBytes(new NodeIdentity(new NodeId((ulong)random.NextInt64(1, long.MaxValue)), Label.Parse(Start.Label), "test", 1, Fresh.Record));
    }

    /// <summary>Carries out the output of the process and returns its messages as bytes.</summary>
    public IEnumerable<(NodeId To, byte[] Message)> TakeSends()
    {
        var output = Process!.TakeOutput();
        if (output.Persist is not null)
        {
            Assert.Null(writing);
            writing = output.Persist;
        }
        foreach (var send in output.Sends)
        {
            var writer = new ByteWriter();
            FormationCodec.Write(writer, send.Message);
            yield return (send.To, writer.Detach());
        }
    }

    public void FinishWrite()
    {
        var written = writing!;
        Store(written);
        writing = null;
        Process!.Persisted(written);
    }

    private void Store(FormationRecord record) => OnDisk = ThroughBytes(OnDisk with { Formation = record });

    private static NodeIdentity ThroughBytes(NodeIdentity identity) => IdentityFormat.Read(IdentityFormat.Write(identity, 1).Span).Identity;
}
