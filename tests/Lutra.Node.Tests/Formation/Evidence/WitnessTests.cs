using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Tests.Peers;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Formation.Evidence.Directories;

namespace Lutra.Node.Tests.Formation.Evidence;

/// <summary>What a node records, stores and tells of itself and of the others.</summary>
public sealed class WitnessTests
{
    private static readonly MemberEvidence OfOther = Known(2, new(4, 44), term: 3, committed: 7);

    private readonly RaftNode raft = Core();
    private readonly PeerConnections peers;
    private readonly SimulatedDisk disk;
    private readonly EvidenceFile file;
    private readonly Witness witness;

    public WitnessTests()
    {
        var world = new PeerWorld();
        peers = world.Start(1).Exchange;
        disk = new SimulatedDisk(world.Scheduler, "disk");
        file = File(disk.Mount(world.Scheduler.StartProcess("node")));
        witness = WitnessOf(file);
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(0, 11)]
    public void D11_term_and_log_are_checked_whether_the_evidence_comes_before_the_log_is_open_or_after(ulong term, ulong committed)
    {
        var later = WitnessOf(File());
        witness.Check([Known(1, term: term, committed: committed)], Founding.Cluster);
        Assert.Null(witness.Own.Verdict);
        OpenLog(witness);
        OpenLog(later);
        Assert.Null(later.Own.Verdict);
        later.Check([Known(1, term: term, committed: committed)], Founding.Cluster);
        Assert.NotNull(witness.Own.Verdict);
        Assert.NotNull(later.Own.Verdict);
    }

    [Fact]
    public void A_log_of_another_cluster_does_not_count()
    {
        OpenLog(witness);
        witness.Check([Known(1, committed: 1)], new ClusterId(99));
        Assert.NotNull(witness.Own.Verdict);
    }

    [Fact]
    public void A_start_is_announced_only_once_it_has_a_leader_and_is_durable()
    {
        OpenLog(witness);
        Save(nowMs: 0);
        Assert.Empty(witness.Evidence);
        Assert.DoesNotContain(witness.Start, file.Load()!.Starts.Starts);

        HearLeader(commit: 8);
        disk.Faults.FailSyncIn = 1;
        Save(nowMs: 1);
        Assert.Empty(witness.Evidence);
        Save(nowMs: 20_000);
        Assert.Equal([Known(1, new(6, 60), term: 5, committed: 8)], witness.Evidence);
        Assert.Contains(witness.Start, file.Load()!.Starts.Starts);
    }

    [Fact]
    public void I24_a_node_gives_evidence_only_of_the_term_and_the_entries_on_its_disk()
    {
        OpenLog(witness);
        HearLeader(commit: 8);
        Save(nowMs: 0);
        raft.Receive(new AppendRequest(new NodeId(2), Self, new Term(6), At(10, 4), new[] { Entry(11, 6) }, new LogIndex(11), Round: 0));
        Assert.Equal([Known(1, new(6, 60), term: 5, committed: 10)], witness.Evidence);
    }

    [Fact]
    public void Evidence_of_others_and_the_verdict_outlive_a_restart()
    {
        OpenLog(witness);
        witness.Merge([OfOther, Known(1, term: 9), Known(7, term: 9)]);
        Save(nowMs: 0);
        Assert.Equal([OfOther], WitnessOf(file).Evidence);

        witness.Check([Known(1, committed: 12)], Founding.Cluster);
        Save(nowMs: 1);
        Assert.NotNull(WitnessOf(file).Own.Verdict);

        witness.Own.Acquit(acceptsLoss: true);
        Save(nowMs: 2);
        Assert.Equal((null, new LogIndex(12)), (WitnessOf(file).Own.Verdict, WitnessOf(file).Own.Waived));
    }

    [Theory]
    [InlineData(4, 7)]
    [InlineData(3, 8)]
    public void A_later_term_or_entry_alone_is_saved_in_time(ulong term, ulong committed)
    {
        witness.Merge([OfOther]);
        Save(nowMs: 0);
        var later = Known(2, OfOther.Start, term, committed);
        witness.Merge([later]);
        Save(nowMs: 10_000);
        Assert.Equal([later], WitnessOf(file).Evidence);
    }

    [Fact]
    public void A_copy_adopts_no_evidence()
    {
        witness.Check([Known(1, new(9, 90))], Founding.Cluster);
        witness.Merge([OfOther]);
        Assert.Empty(witness.Evidence);
    }

    private void OpenLog(Witness of) => of.LogOpened(raft, termOnDisk: () => new Term(5));

    private void HearLeader(ulong commit) => raft.Receive(new Heartbeat(new NodeId(2), Self, new Term(5), new LogIndex(commit), Round: 0));

    private void Save(long nowMs)
    {
        witness.Flush(peers, nowMs);
        file.Step();
    }
}
