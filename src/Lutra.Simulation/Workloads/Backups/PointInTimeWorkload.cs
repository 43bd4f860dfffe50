using Lutra.Simulation.Backup;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// All nodes back up continuously to a destination that has outages, fails requests, completes failed uploads later, and suffers the
/// <see cref="BackupFaults"/>. Random points are restored from it and compared with what the cluster had then, and whatever a node calls
/// restorable must be. Once the faults end, the backup must have every write.
/// </summary>
internal sealed class PointInTimeWorkload : Workload
{
    public const string Title = "point-in-time";

    private readonly WorkloadContext context;
    private readonly SimulatedDestination destination;
    private readonly BackupFaults faults;
    private readonly PointInTimeClient client;
    private TimeSpan downUntil;
    private bool isStopped;

    public PointInTimeWorkload(WorkloadContext context)
        : base(Title)
    {
        (this.context, destination) = (context, (SimulatedDestination)context.Cluster.Nodes[0].Options.Backup!.Destination);
        faults = new BackupFaults(context, destination, Violated);
        client = AddClient(new PointInTimeClient(context, destination, faults, Violated));
    }

    /// <summary>Small objects, frequent base copies, and often a retention that expires during the run.</summary>
    public static LutraNodeOptions WithBackup(LutraNodeOptions options, IReadOnlyCollection<string> workloads, Random random) => options with
    {
        Backup = new BackupOptions(new SimulatedDestination())
        {
            KeyFile = random.Next(2) == 0 ? null : "first key",
            VerifyInterval = random.Next(2) == 0 ? null : random.LogUniform(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(20)),
            Retention = random.LogUniform(TimeSpan.FromSeconds(8), TimeSpan.FromMinutes(10)),
        },
        Tuning = options.Tuning with
        {
            BackupObjectBytes = (int)random.LogUniform(4096, 262_144),
            BackupLogCostMin = (long)random.LogUniform(500_000, 5_000_000),
            BackupMergeMillis = 2000,
        },
    };

    public override void Start()
    {
        var (random, scheduler) = (context.Random, context.Scheduler);
        var failureRate = random.Next(2) == 0 ? 0 : random.LogUniform(0.002, 0.1);
        destination.Fails = _ => !isStopped && (scheduler.Now < downUntil || random.Chance(failureRate));
        destination.Delayed = complete =>
        {
            if (random.Next(2) == 0)
                scheduler.After(random.LogUniform(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(3)), complete);
        };
        ScheduleOutage();
        ScheduleCheck();
        faults.Start();
        base.Start();
    }

    public override void Stop()
    {
        isStopped = true;
        faults.Stop();
        base.Stop();
    }

    // These go on after the faults, while the backup recovers.
    private void ScheduleCheck() => context.Scheduler.After(TimeSpan.FromMilliseconds(context.Random.Next(2000)), () =>
    {
        client.CheckClaims();
        ScheduleCheck();
    });

    private void ScheduleOutage() => context.Scheduler.After(context.Random.LogUniform(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(60)), () =>
    {
        downUntil = context.Scheduler.Now + context.Random.LogUniform(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10));
        if (!isStopped)
            ScheduleOutage();
    });
}
