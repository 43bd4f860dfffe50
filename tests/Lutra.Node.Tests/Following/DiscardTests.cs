using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Tests.Backup;
using Lutra.Node.Tests.Restore;
using Lutra.Node.Watches;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Following;

/// <summary>Whole nodes that discard the copy of a source, and copy another history with the same revisions.</summary>
public sealed class DiscardTests
{
    private BackedUpCluster backup = null!;

    private KeyspaceStore Store => backup.Leader.Loop!.Replica!.Keyspace;

    private ulong Session => Store.Following!.Session;

    [Fact]
    public void Watches_end_as_compacted_even_if_the_new_history_is_longer()
    {
        Start(nodes: 1);
        Copy("old", upTo: 5);
        var (live, unread) = (Watch(from: 0), Watch(from: 2));
        Assert.Null(live.TryTake());
        backup.Run(seconds: 1);
        Discard();
        Copy("new", upTo: 9);
        Assert.All([live, unread], watch => Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(watch.TryTake).Error));

        var later = Watch(from: 9);
        Assert.Null(later.TryTake());
        backup.Run(seconds: 1);
        Assert.Equal(Bytes("new 9"), Assert.Single(later.TryTake()!.Events).Current.Value.ToArray());
    }

    [Fact]
    public void Members_that_lag_lose_power_or_are_repaired_get_only_the_new_history()
    {
        Start(nodes: 3, options => options with
        {
            SegmentSizeBytes = 16 * 1024,
            MemtableBytes = 8 * 1024,
            Tuning = options.Tuning with { ScrubPauseMillisMin = 1000 },
        });
        Copy("old", upTo: 300);
        Assert.True(backup.Cluster.Converge(Long));
        var lagging = backup.Cluster.Nodes.First(node => node != backup.Leader);
        var (watch, tables) = (Watch(from: 0, lagging), lagging.Loop!.Replica!.Tables);
        Assert.Null(watch.TryTake());
        backup.Run(seconds: 1);
        lagging.Pause();
        lagging.BreakConnections();
        Discard();
        var leader = backup.Leader;
        leader.PowerCut();
        leader.Start();
        Assert.True(backup.Cluster.ElectLeader(Long));
        backup.Write(new AttachCommand("etcd:2379", 1));
        Copy($"new {Incompressible.Text(2000)}", upTo: 200);
        backup.Run(seconds: 30);
        lagging.Resume();
        AssertEqual();
        Assert.Contains(lagging.LogLines, line => line.Text.Contains("snapshot", StringComparison.Ordinal));
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(watch.TryTake).Error);

        lagging.Disk.Corrupt(lagging.Disk.Paths.First(path => path.EndsWith(".table", StringComparison.Ordinal)), 300, 1);
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => lagging.Loop?.Replica?.Tables is { } now && now != tables, Long));
        AssertEqual();
        Assert.DoesNotContain(backup.LogLines, line => line.Contains("differs", StringComparison.Ordinal));

        void AssertEqual()
        {
            backup.Run(seconds: 5);
            Assert.True(backup.Cluster.Converge(Long));
            Assert.All(backup.Cluster.Nodes, node => Assert.Equal(backup.Hash, RestoreFixture.HashOf(node)));
            Assert.Equal((200, 1), (Store.Revision.Value, Store.Counts.Keys));
        }
    }

    [Fact]
    public void A_recovery_replays_a_discard_and_leaves_out_what_is_staged()
    {
        Start(nodes: 1);
        Copy("old", upTo: 5);
        var node = backup.Leader;
        node.Loop!.Replica!.Tables.RequestFlush();
        backup.Run(seconds: 1);
        node.Disk.Faults.CrashOn = ".table";
        backup.Write(new BeginCopyCommand(Session, 1, ""));
        node.Requests.Write(new DiscardCommand(Session, 5, ""), idempotencyKey: null, _ => { });
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => !node.IsUp, Long));
        using (var survivor = Open())
            Assert.Equal((1, 0, true), (survivor.Revision.Value, survivor.Keys, survivor.Committed.Index < survivor.Last.Index));

        node.Start();
        Assert.True(backup.Cluster.ElectLeader(Long) && backup.Cluster.Converge(Long));
        Copy("new", upTo: 3);
        backup.Write(new BeginCopyCommand(Session, 1, ""));
        Put("staged", revision: 4);
        node.Kill();
        using var staged = Open();
        using var state = staged.PinState(nowMillis: 0);
        while (state.Entries.Next() && state.Entries.Key[0] != TableKeys.User)
            continue;
        Assert.Equal(3UL, state.Entries.Version);

        Survivor Open() => Survivor.Open(node.Disk.Mount(backup.Cluster.Scheduler.StartProcess("recover")));
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 4)]
    [InlineData(true, 30)]
    public void The_backup_restores_both_histories_by_time_and_the_newer_by_revision(bool hasManyBases, long upTo)
    {
        Start(nodes: 1, hasManyBases ? BackedUpCluster.FrequentBases : null);
        List<(DateTimeOffset Time, string Value)> points = [];
        Stream("old", upTo: 20);
        Discard();
        backup.Run(seconds: 3);
        Assert.Empty(backup.Verify().Problems);
        Stream("new", upTo);
        backup.Write(new RequestComparisonCommand());
        backup.Run(seconds: 3);
        Assert.All(points, point => Assert.Equal(point.Value, backup.Restored("k", new() { Time = point.Time })));
        for (var revision = 2; revision <= upTo; revision++)
            Assert.Equal($"new {revision}", backup.Restored("k", new() { Revision = revision }));
        Assert.Contains("with --at or --index", backup.Refusal(new() { Revision = upTo + 1 }), StringComparison.Ordinal);
        backup.AssertRestoresAll();
        Assert.Empty(backup.Verify().Problems);

        void Stream(string value, long upTo)
        {
            Copy(value, upTo: 1);
            for (var revision = 2; revision <= upTo; revision++)
            {
                Put(value, revision);
                backup.Run(seconds: 0.5);
                points.Add((backup.Now, $"{value} {revision}"));
                backup.Run(seconds: 0.5);
            }
        }
    }

    private void Start(int nodes, Func<LutraNodeOptions, LutraNodeOptions>? adjust = null)
    {
        backup = new BackedUpCluster(nodes, adjust);
        backup.Write(new AttachCommand("etcd:2379", 1));
    }

    private void Copy(string value, long upTo)
    {
        for (var revision = 2; revision <= upTo; revision++)
            Put(value, revision);
        backup.Write(new EndCopyCommand(Session, upTo, Floor: 0));
    }

    private void Put(string value, long revision)
    {
        var version = new KeyVersion(revision, IsTombstone: false, 0, 2, revision - 1, 0, Bytes($"{value} {revision}"));
        backup.Write(new ChangesCommand(Session, revision - 1, revision, [new ForeignChange(Bytes("k"), version)]));
    }

    private void Discard()
    {
        backup.Write(new BeginCopyCommand(Session, 1, ""));
        backup.Write(new DiscardCommand(Session, Store.Revision.Value, ""));
    }

    private Watcher Watch(long from, SimulatedNode? node = null) =>
        (node ?? backup.Leader).Loop!.Replica!.Watches.Open(new WatchOperation(KeyRange.All), new Revision(from), () => { });
}
