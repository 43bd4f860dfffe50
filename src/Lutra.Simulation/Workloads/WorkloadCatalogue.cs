using System.Collections.Immutable;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads.Backups;
using Lutra.Simulation.Workloads.Kubernetes;
using Lutra.Simulation.Workloads.Permissions;
using Lutra.Simulation.Workloads.Quota;
using Lutra.Simulation.Workloads.Ranges;
using Lutra.Simulation.Workloads.Watches;

namespace Lutra.Simulation.Workloads;

/// <summary>The list of all workloads. A new one needs a class and a line here.</summary>
internal static class WorkloadCatalogue
{
    // Workloads that imitate a whole application. As frequent as the others, they would make a seed take a third longer.
    private const double LargeOn = 0.15;

    private static readonly WorkloadKind[] All =
    [
        Independent(CountingClient.Title, (context, number, violated) => new CountingClient(context, number, violated)),
        Independent(OnceClient.Title, (context, number, violated) => new OnceClient(context, number, violated)),
        Independent(IdempotencyClient.Title, (context, number, violated) => new IdempotencyClient(context, number, violated)),
        Independent(RangeClient.Title, (context, number, violated) => new RangeClient(context, number, violated)),
        new(WatchWorkload.Title, context => new WatchWorkload(context)),
        new(RegisterWorkload.Title, context => new RegisterWorkload(context)),
        new(ListWorkload.Title, context => new ListWorkload(context)),
        new(BankWorkload.Title, context => new BankWorkload(context)),
        new(LockWorkload.Title, context => new LockWorkload(context)) { Tune = SessionClient.WithCheckpoints },
        new(ControllerWorkload.Title, context => new ControllerWorkload(context)) { On = LargeOn },
        new(BackupWorkload.Title, context => new BackupWorkload(context)) { On = LargeOn },
        new(PointInTimeWorkload.Title, context => new PointInTimeWorkload(context)) { On = LargeOn, Tune = PointInTimeWorkload.WithBackup },
        new(PermissionWorkload.Title, context => new PermissionWorkload(context)) { On = LargeOn },
        new(OverloadWorkload.Title, context => new OverloadWorkload(context)),
        new(QuotaWorkload.Title, context => new QuotaWorkload(context)) { On = LargeOn, Tune = QuotaWorkload.Limit },
    ];

    public static IReadOnlyList<string> Names { get; } = [.. All.Select(each => each.Name)];

    public static Workload Create(string name, WorkloadContext context) => Of(name).Create(context);

    /// <summary>The probability that a scenario has it.</summary>
    public static double On(string name) => Of(name).On;

    /// <summary>The options of the nodes in a scenario with these workloads.</summary>
    public static LutraNodeOptions Tune(LutraNodeOptions options, ImmutableArray<string> names, ulong seed) =>
        names.Aggregate(options, (tuned, name) => Of(name).Tune(tuned, names, new Random(StreamSeed.For(seed, $"options: {name}"))));

    private static WorkloadKind Of(string name) => All.Single(each => each.Name == name);

    private static WorkloadKind Independent(string name, Func<WorkloadContext, int, Action<string>, WorkloadClient> client) =>
        new(name, context => new IndependentClients(name, context, (number, violated) => client(context, number, violated)));
}
