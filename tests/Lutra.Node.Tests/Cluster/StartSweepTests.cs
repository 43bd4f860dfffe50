using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>
/// A single node meets an error at each operation of its start in turn. It may stop, but must not take a file that it could not read for
/// an empty one. No other member could make up for that.
/// </summary>
public sealed class StartSweepTests
{
    private static readonly Dictionary<string, Action<DiskFaults, int>> Errors = new()
    {
        ["read"] = (faults, at) => faults.FailReadIn = at,
        ["write"] = (faults, at) => faults.FailWriteIn = at,
        ["sync"] = (faults, at) => faults.FailSyncIn = at,
    };

    public static TheoryData<string> Operations => [.. Errors.Keys];

    [Theory]
    [MemberData(nameof(Operations))]
    public void D02_an_error_at_any_operation_of_a_start_loses_nothing(string operation)
    {
        var cluster = Started(seed: 1, nodes: 1, options => options with { SegmentSizeBytes = 8 * 1024, MemtableBytes = 8 * 1024 });
        var (node, ledger) = (cluster.Nodes[0], new Ledger(cluster));
        for (var count = 0; count < 50; count++)
            ledger.MustWrite();
        var (id, term) = (node.Loop!.Replica!.Raft.Id, node.Loop.Replica.Raft.Term);
        node.Kill();
        var (killed, faults) = (node.Disk.Save(), node.Disk.Faults);
        faults.FailedSyncStaysCached = true;

        var at = 0;
        for (var hasFailed = true; hasFailed;)
        {
            node.Kill();
            node.Disk.Restore(killed);
            Errors[operation](faults, ++at);
            node.Start();
            cluster.Scheduler.RunUntil(() => !node.IsUp || node.Loop!.Replica?.Raft.CommittedInTerm == true, Long);
            hasFailed = faults is { FailReadIn: 0, FailWriteIn: 0, FailSyncIn: 0 };
            Errors[operation](faults, 0);
            if (!node.IsUp)
                node.Start();
            ledger.RequireHeld($"{operation} {at}");

            node.PowerCut();
            node.Start();
            ledger.RequireHeld($"{operation} {at} and a power cut");
            Assert.Equal(id, node.Loop!.Replica!.Raft.Id);
            Assert.True(node.Loop.Replica.Raft.Term > term);
        }

        Assert.True(at > 3, $"A start has only {at} such operations.");
    }
}
