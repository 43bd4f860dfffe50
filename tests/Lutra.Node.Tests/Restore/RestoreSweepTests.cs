using Lutra.Keyspace.Store;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Restore;
using Lutra.Node.Tests.Backup;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Tests.Restore;

/// <summary>
/// Every kind of restore meets an error at each of its reads and writes in turn. It may fail, but if it succeeds, it has exactly the
/// planned state, and that survives a power cut.
/// </summary>
public sealed class RestoreSweepTests
{
    private const int WritesAfterLastBase = 3;

    private static readonly RestoreOptions Options = new() { Label = "1" };

    private static readonly Dictionary<string, Action<DiskFaults, DiskFaults, int>> DiskErrors = new()
    {
        ["a failed read"] = (source, _, at) => source.FailReadIn = at,
        ["a misread"] = (source, _, at) => source.MisreadIn = at,
        ["a failed write"] = (_, target, at) => target.FailWriteIn = at,
        ["a failed sync"] = (_, target, at) =>
        {
            target.FailSyncIn = at;
            target.FailedSyncStaysCached = true;
        },
    };

    // Each gets the name that is being requested, and returns whether that request fails.
    private static readonly Dictionary<string, Func<SortedDictionary<string, byte[]>, string, bool>> Mishaps = new()
    {
        ["the request fails"] = (_, _) => true,
        ["the object vanishes"] = (objects, name) => Remove(objects, [name]),
        ["the newest object of the log vanishes"] = (objects, _) => Remove(objects, LogOf(objects).TakeLast(1)),
        ["the end of the log vanishes"] = (objects, _) => Remove(objects, LogOf(objects).TakeLast(WritesAfterLastBase)),
        ["the object is corrupt"] = (objects, name) =>
        {
            if (objects.TryGetValue(name, out var content))
                objects[name] = [.. content[..^1], (byte)~content[^1]];
            return false;
        },
    };

    private readonly BackedUpCluster backup = new(adjust: options =>
        options with { MemtableBytes = 4096, Tuning = options.Tuning with { BackupLogCostMin = 1_000_000, BackupObjectBytes = 1024 } });

    private readonly SimulatedScheduler scheduler = new(1);
    private readonly List<(BackupPoint Point, DateTimeOffset Time, UInt128 Hash)> written = [];

    public RestoreSweepTests()
    {
        while (backup.Survey.Bases.Count() < 2)
            Write();
        for (var count = 0; count < WritesAfterLastBase; count++)
            Write();
    }

    public static TheoryData<string> MishapNames => [.. Mishaps.Keys];

    public static TheoryData<string> DiskErrorNames => [.. DiskErrors.Keys];

    [Theory]
    [MemberData(nameof(MishapNames))]
    public void A_replay_reaches_its_planned_point_or_fails(string mishap)
    {
        var (point, time, hash) = written[^2];
        RestoreRequest[] earlier = [new() { Revision = point.Revision }, new() { Index = point.Index }, new() { Time = time }];
        var failures = earlier.Sum(request => SweepBackup(request, mishap, _ => hash));

        // What has vanished before the plan was made is not known to have existed.
        failures += SweepBackup(new(), mishap, plan => written.Last(each => each.Point.Index <= plan.Until.Index).Hash);
        Assert.True(failures > 0, "No restore has needed the object.");
    }

    [Theory]
    [MemberData(nameof(DiskErrorNames))]
    public void A_snapshot_is_restored_whole_or_not_at_all(string error)
    {
        var source = new SimulatedDisk(scheduler, "source");
        source.Plant("snapshot", RestoreFixture.Snapshot(backup.Leader));
        SweepDisks(source, error, (from, to) =>
            SnapshotRestore.Run(() => from.Open("snapshot", writable: false), to, Label.Parse("1"), "1", null, new Random(1), _ => { }));
    }

    [Theory]
    [MemberData(nameof(DiskErrorNames))]
    public void A_directory_is_recovered_whole_or_not_at_all(string error)
    {
        var node = backup.Leader;
        node.PowerCut();
        SweepDisks(node.Disk, error, (from, to) =>
        {
            using var recovery = Recovery.Open([from]);
            recovery.Make(to, revisionJump: null, nowMillis: 0, new Random(1), _ => { });
        });
    }

    [Theory]
    [MemberData(nameof(DiskErrorNames))]
    public void A_backup_is_restored_through_its_temporary_files_whole_or_not_at_all(string error)
    {
        var plan = RestorePlanner.Plan(backup.Destination.Reader, new());
        SweepDisks(new SimulatedDisk(scheduler, "temporary files"), error, (scratch, to) =>
        {
            using var replay = Replay.Run(plan, new ReplayContext(_ => scratch, _ => { }, _ => { }));
            BackupRestore.MakeNode(replay, plan.Timeline.Name, to, Options, new Random(1), _ => { });
        });
    }

    private static IEnumerable<string> LogOf(SortedDictionary<string, byte[]> objects) =>
        objects.Keys.Where(name => name.Contains("/log/", StringComparison.Ordinal));

    private static bool Remove(SortedDictionary<string, byte[]> objects, IEnumerable<string> names)
    {
        foreach (var name in names.ToArray())
            objects.Remove(name);
        return false;
    }

    private void Write()
    {
        var revision = backup.Put($"key {written.Count % 5}", Incompressible.Text(700 + written.Count));
        backup.Run(seconds: 1);
        written.Add((new((long)backup.Leader.Loop!.Replica!.Keyspace.Applied.Index.Value, revision, 0), backup.Now, backup.Hash));
        backup.Run(seconds: 0.1);
    }

    /// <summary>Returns how many restores have failed.</summary>
    private int SweepBackup(RestoreRequest request, string mishap, Func<RestorePlan, UInt128> expected)
    {
        var failures = 0;
        for (var (at, requests) = (1, int.MaxValue); at <= requests; at++)
        {
            var destination = backup.Destination.Copy();
            requests = 0;
            destination.Fails = name => ++requests == at && Mishaps[mishap](destination.Objects, name);
            try
            {
                var plan = RestorePlanner.Plan(new Archive(destination, null, new Random(1), default), request);
                using var replay = Replay.Run(plan, SimulatedDestination.Scratch());
                Assert.True(expected(plan) == BackedUpCluster.HashOf(replay), $"{request} is {replay.Point} if {mishap} at request {at}.");
            }
            catch (Exception refusal) when (refusal is BackupException or BackupUnreadableException)
            {
                failures++;
                requests = int.MaxValue;
            }
        }

        return failures;
    }

    private void SweepDisks(SimulatedDisk original, string error, Action<IFiles, IFiles> restore)
    {
        var saved = original.Save();
        UInt128? expected = null;
        for (var at = 0; ; at++)
        {
            var (source, target) = (new SimulatedDisk(scheduler, "source"), new SimulatedDisk(scheduler, "target"));
            source.Restore(saved);
            DiskErrors[error](source.Faults, target.Faults, at);
            var failure = Record.Exception(() => restore(Mount(source), Mount(target)));
            if (source.Faults is not { FailReadIn: 0, MisreadIn: 0 } || target.Faults is not { FailWriteIn: 0, FailSyncIn: 0 })
            {
                Assert.True(at > 2, $"There were only {at} operations.");
                return;
            }

            Assert.True(failure is null or IOException or LutraException, $"Operation {at}: {failure}");
            target.PowerCut(new Random(at));
            var hash = target.Paths.Contains(IdentityFile.Path) ? HashOf(target) : (UInt128?)null;

            // The first restore meets no error.
            expected ??= Assert.NotNull(hash);
            Assert.True(hash == expected || (hash is null && failure is not null), $"After {error} at operation {at}: {failure}");
        }
    }

    private UInt128 HashOf(SimulatedDisk disk)
    {
        var rule = new KeyspaceMergeRule();
        var events = new TableEvents(_ => { }, () => { }, failure => throw failure, _ => { });
        using var keyspace = KeyspaceStore.Open(TableStore.Open(Mount(disk), new IdleScheduler(), new TableOptions(), rule, events), rule);
        using var view = keyspace.Pin();
        return view.HashOfState();
    }

    private IFiles Mount(SimulatedDisk disk) => disk.Mount(scheduler.StartProcess("restore"));
}
