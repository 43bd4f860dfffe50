using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation;

/// <summary>One node's formation logic, which a test feeds by hand. Nodes are 1, 2, 3 … with matching labels and ports.</summary>
internal sealed class Subject
{
    private readonly List<FormationSend> sent = [];
    private FormationRecord? writing;
    private long nowMs;

    public Subject(ulong own, string peers, FormationRecord? record = null, bool join = false, string? label = null)
    {
        var errors = new List<string>();
        var ownLabel = Label.Parse(label ?? $"{own}");
        var list = PeerListParser.Parse([peers], OptionNames.Serve, ownLabel, AddressOf(own), errors);
        Assert.Empty(errors);
        Formation = new ClusterFormation(Self(own) with { Label = ownLabel, Peers = list!, Join = join }, record ?? Fresh.Record, new Random(1));
        Take();
    }

    public ClusterFormation Formation { get; }

    /// <summary>The write in progress. It is durable after <see cref="FinishWrite"/>.</summary>
    public FormationRecord? Writing => writing;

    public string Waiting => string.Join(Environment.NewLine, Formation.Waiting);

    public static LocalNode Self(ulong own) =>
        new(new NodeId(own), Label.Parse($"{own}"), AddressOf(own).ToString(), "client:1", PeerList.None, Join: false)
        {
            Names = OptionNames.Serve,
        };

    public static ClusterProposal DraftOf(ulong number, ulong drafter, params ulong[] nodes) => new(
        new Ballot(number, new NodeId(drafter)),
        new ClusterId((number << 32) + drafter),
        new Configuration(nodes.Select(node => new Member(new MemberId(node), new NodeId(node), $"{node % 10}", $"localhost:{3000 + (node % 10)}", "client:1", MemberRole.Voter)), []));

    /// <summary>Nodes 11, 21, … are node 1 with a new folder. The last digit determines the label and the address.</summary>
    public static Hello HelloOf(ulong node, FormationStage stage = FormationStage.Fresh, string? label = null) => new(
        5, 5, "test", stage == FormationStage.Begun ? new ClusterId(1) : null, new NodeId(node), null, label ?? $"{node % 10}", true, 1,
        $"localhost:{3000 + (node % 10)}", "client:1", stage, [], LogIndex.Zero);

    public void Hears(ulong node, FormationStage stage = FormationStage.Fresh, string? label = null)
    {
        Formation.HelloReceived($"localhost:{3000 + (node % 10)}", HelloOf(node, stage, label));
        Take();
    }

    public void Gets(ulong from, FormationMessage message)
    {
        Formation.Receive(new NodeId(from), message);
        Take();
    }

    /// <summary><paramref name="from"/> has resolved its list of peers to <paramref name="nodes"/>.</summary>
    public void GetsPeerView(ulong from, params ulong[] nodes) => GetsPeerView(from, default, nodes);

    public void GetsPeerView(ulong from, Ballot held, params ulong[] nodes) =>
        Gets(from, new PeerView(held, true, [.. nodes.Select(node => new PeerViewEntry($"localhost:{3000 + (node % 10)}", new NodeId(node), $"{node % 10}"))]));

    public void Ticks()
    {
        Formation.Tick(nowMs += ClusterFormation.RepeatMs);
        Take();
    }

    public void TicksFor(long millis)
    {
        for (var passed = 0L; passed < millis; passed += ClusterFormation.RepeatMs)
            Ticks();
    }

    public void FinishWrite()
    {
        var record = writing!;
        writing = null;
        Formation.Persisted(record);
        Take();
    }

    /// <summary>The messages since the last call.</summary>
    public IReadOnlyList<FormationSend> Said()
    {
        FormationSend[] said = [.. sent];
        sent.Clear();
        return said;
    }

    private static PeerAddress AddressOf(ulong node) => new("localhost", 3000 + (int)node);

    private void Take()
    {
        var output = Formation.TakeOutput();
        sent.AddRange(output.Sends);
        if (output.Persist is null)
            return;
        Assert.Null(writing);
        writing = output.Persist;
    }
}
