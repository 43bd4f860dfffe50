using Lutra.Keyspace.Store;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Tests.Upgrades;

/// <summary>The store of a new cluster with one member, on a simulated disk.</summary>
internal static class EmptyKeyspace
{
    public static Configuration Alone { get; } =
        new([new Member(new MemberId(1), new NodeId(1), "1", "n1:1", "n1:1", MemberRole.Voter)], []);

    public static KeyspaceStore Open()
    {
        var scheduler = new SimulatedScheduler(1);
        var process = scheduler.StartProcess("node");
        var rule = new KeyspaceMergeRule();
        var events = new TableEvents(_ => { }, () => { }, failure => throw failure, _ => { });
        var tables = TableStore.Open(new SimulatedDisk(scheduler, "node").Mount(process), process, new TableOptions(), rule, events);
        var keyspace = KeyspaceStore.Open(tables, rule);
        keyspace.Begin(Alone);
        return keyspace;
    }
}
