using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Model.Reports;
using Lutra.Node.Tests.Restore;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>A simulated cluster that backs up to a destination in memory.</summary>
internal sealed class BackedUpCluster
{
    /// <param name="from">Restores the nodes from the newest point of this destination, and goes on to use it.</param>
    /// <param name="isRestored">False: the nodes start empty over the destination of <paramref name="from"/>.</param>
    public BackedUpCluster(
        int nodes = 1, Func<LutraNodeOptions, LutraNodeOptions>? adjust = null, TimeSpan? retention = null, BackupKey? key = null,
        BackedUpCluster? from = null, ulong seed = 1, bool isRestored = true)
    {
        Destination = from?.Destination ?? new SimulatedDestination { Key = key };
        var backup = new BackupOptions(Destination) { Retention = retention ?? BackupOptions.RetentionDefault };
        Cluster = new SimulatedCluster(seed, nodes, options => (adjust ?? (same => same))(options with { Backup = backup }));
        if (from is not null)
        {
            Destination.AppliedMax = 0;
            Cluster.Scheduler.RunFor(from.Cluster.Scheduler.Now + TimeSpan.FromSeconds(1));
            foreach (var node in Cluster.Nodes.Where(_ => isRestored))
                RestoreInto(node);
        }

        Cluster.StartAll();
        Assert.True(Cluster.ElectLeader(Long));
        Run(seconds: 4);
    }

    public SimulatedCluster Cluster { get; }

    public SimulatedDestination Destination { get; }

    public SimulatedNode Leader => Cluster.Leader!;

    public BackupStatus Status => Leader.Backup!.Running!.Status;

    /// <summary>Those of the running nodes that have a backup.</summary>
    public IEnumerable<BackupStatus> Statuses =>
        Cluster.Nodes.Where(node => node.IsUp).Select(node => node.Backup?.Running?.Status).OfType<BackupStatus>();

    public IEnumerable<string> LogLines => Cluster.Nodes.SelectMany(node => node.LogLines).Select(line => line.Text);

    public DateTimeOffset Now => Cluster.Scheduler.Time.GetUtcNow();

    public UInt128 Hash => RestoreFixture.HashOf(Leader);

    /// <summary>That of the only timeline.</summary>
    public Survey Survey => new(Destination.Reader[Assert.Single(Destination.Reader.Timelines())]);

    /// <summary>A new base copy after every few objects of the log, in several parts.</summary>
    public static LutraNodeOptions FrequentBases(LutraNodeOptions options) =>
        options with { Tuning = options.Tuning with { BackupLogCostMin = 400_000, BackupObjectBytes = 256 } };

    /// <summary>The newest point of the live timeline, which must be named if several clusters have written.</summary>
    public RestoreRequest Newest => new()
    {
        Timeline = RestorePlanner.Live([.. Destination.Reader.Timelines().Select(name => new Survey(Destination.Reader[name]))])
            ?.Timeline.Name.ToString(),
    };

    public static Replay Restore(SimulatedDestination from, RestoreRequest? request = null, Action<string>? warn = null) =>
        Replay.Run(RestorePlanner.Plan(from.Reader, request ?? new()), SimulatedDestination.Scratch(warn));

    public static UInt128 HashOf(Replay replay)
    {
        using var view = replay.Keyspace.Pin();
        return view.HashOfState();
    }

    public void Run(double seconds) => Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Stops a node as a signal does, starts it with other settings, and waits only until it has a leader.</summary>
    /// <param name="isUpgrade">The node starts without the state of the backup, which 0.3.0 does not save.</param>
    public void Restart(SimulatedNode node, Func<BackupOptions, BackupOptions?> change, bool isUpgrade = false)
    {
        if (node.IsUp)
            node.Backup?.Running?.FinishLog();
        node.Kill();
        if (isUpgrade)
            node.Disk.Mount(Cluster.Scheduler.StartProcess("upgrade")).Delete("backup-state");
        node.Configure(options => options with { Backup = change(options.Backup!) });
        node.Start();
        Assert.True(Cluster.Scheduler.RunUntil(() => node.Loop?.Replica?.Raft.Leader is not null && Cluster.Leader is not null, Long));
    }

    public void MakeLeader(SimulatedNode node)
    {
        while (Cluster.Leader != node)
        {
            Cluster.Leader?.Loop!.Post(() => Cluster.Leader?.Loop!.Replica!.Raft.TransferLeadership(node.Loop!.Replica!.Raft.Id));
            Run(seconds: 2);
        }
    }

    /// <returns>The revision.</returns>
    public long Put(string key, string value, long lease = 0) => Write(new WriteCommand(new PutOperation(Bytes(key), Bytes(value), lease)));

    public long Write(Command command)
    {
        Response? ended = null;
        Leader.Requests.Write(command, null, response => ended = response);
        Cluster.Scheduler.RunUntil(() => ended is not null, Long);
        Assert.True(ended is { IsDone: true }, ended?.Message);
        return ended!.Result!.Revision.Value;
    }

    /// <summary>Writes the key "n" once a second.</summary>
    public void Count(int from, int to)
    {
        for (var number = from; number <= to; number++)
        {
            Put("n", $"{number}");
            Run(seconds: 1);
        }
    }

    /// <summary>The restored value of a key; null if it does not exist.</summary>
    public string? Restored(string key, RestoreRequest? request = null)
    {
        using var replay = Restore(Destination, request);
        return BackupRestore.KeysOf(replay, KeyRange.Single(Bytes(key)), default).Select(found => Encoding.UTF8.GetString(found.Value.Span)).SingleOrDefault();
    }

    public void AssertRestoresAll()
    {
        using var replay = Restore(Destination, Newest);
        Assert.Equal(Hash, HashOf(replay));
    }

    public string Refusal(RestoreRequest? request = null) => Assert.ThrowsAny<BackupException>(() => Restore(Destination, request)).Message;

    public VerificationResult Verify() => Verification.Run(Survey, SimulatedDestination.Scratch(), new Random(1));

    private void RestoreInto(SimulatedNode node)
    {
        var plan = RestorePlanner.Plan(Destination.Reader, Newest);
        using var replay = Replay.Run(plan, SimulatedDestination.Scratch());
        var files = node.Disk.Mount(Cluster.Scheduler.StartProcess("restore"));
        BackupRestore.MakeNode(replay, plan.Timeline.Name, files, new RestoreOptions { Label = node.Label }, Cluster.Scheduler.RandomFor($"restore of {node.Label}"), _ => { });
    }
}
