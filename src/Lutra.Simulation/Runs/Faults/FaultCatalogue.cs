namespace Lutra.Simulation.Runs.Faults;

/// <summary>The list of all faults. A new one needs a class and a line here.</summary>
internal static class FaultCatalogue
{
    private static readonly (string Name, Func<FaultContext, Fault> Create)[] all =
    [
        (KillFault.Title, context => new KillFault(context)),
        (PowerCutFault.Title, context => new PowerCutFault(context)),
        (CrashPointFault.Title, context => new CrashPointFault(context)),
        (PauseFault.Title, context => new PauseFault(context)),
        (WipeFault.Title, context => new WipeFault(context)),
        (RoughNetworkFault.Title, context => new RoughNetworkFault(context)),
        (LostMessagesFault.Title, context => new LostMessagesFault(context)),
        (PartitionFault.Title, context => new PartitionFault(context)),
        (ClogFault.Title, context => new ClogFault(context)),
        (SwizzleFault.Title, context => new SwizzleFault(context)),
        (SlowLinkFault.Title, context => new SlowLinkFault(context)),
        (SlowNodeFault.Title, context => new SlowNodeFault(context)),
        (SlowStageFault.ApplierTitle, context => new SlowStageFault(context, SlowStageFault.ApplierTitle, SlowStageFault.IsApplier)),
        (SlowStageFault.PoolTitle, context => new SlowStageFault(context, SlowStageFault.PoolTitle, SlowStageFault.IsOnPool)),
        (BrokenConnectionsFault.Title, context => new BrokenConnectionsFault(context)),
        (SlowDiskFault.Title, context => new SlowDiskFault(context)),
        (StuckDiskFault.Title, context => new StuckDiskFault(context)),
        (SharedPauseFault.Title, context => new SharedPauseFault(context)),
        (DiskErrorFault.Title, context => new DiskErrorFault(context)),
        (FullDiskFault.Title, context => new FullDiskFault(context)),
        (ReadErrorFault.Title, context => new ReadErrorFault(context)),
        (ReadOnlyDiskFault.Title, context => new ReadOnlyDiskFault(context)),
        (LostWriteFault.Title, context => new LostWriteFault(context)),
        (BitRotFault.Title, context => new BitRotFault(context)),
        (TableDamageFault.Title, context => new TableDamageFault(context)),
        (WrongValueFault.Title, context => new WrongValueFault(context)),
        (LostSectorFault.Title, context => new LostSectorFault(context)),
        (ClockFault.Title, context => new ClockFault(context)),
        (HandOverFault.Title, context => new HandOverFault(context)),
        (MembersFault.Title, context => new MembersFault(context)),
        (SplitChangeFault.Title, context => new SplitChangeFault(context)),
        (MoveFault.Title, context => new MoveFault(context)),
        (CompactionFault.Title, context => new CompactionFault(context)),
    ];

    public static IReadOnlyList<string> Names { get; } = [.. all.Select(each => each.Name)];

    public static Fault Create(string name, FaultContext context) => all.Single(each => each.Name == name).Create(context);
}
