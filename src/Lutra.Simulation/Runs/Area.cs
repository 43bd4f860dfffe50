using System.Collections.Immutable;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Mistakes;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Scenarios aimed at one part of the product: most of the faults that stress it, few others, and options that make it work hard. The area
/// "all" aims at nothing: the seed alone decides.
/// </summary>
internal sealed class Area
{
    private const double FocusedFaultOff = 0.2;
    private const double OtherOff = 0.85;
    private const double OtherOffIfLean = 0.96;

    // Of the seeds that are not lean, the share that writes enough for long logs and many merges.
    private const double LongRuns = 0.05;

    // They are cheap, and notice a lost, repeated or stale operation.
    private static readonly ImmutableArray<string> leanWorkloads =
        [RegisterWorkload.Title, ListWorkload.Title, CountingClient.Title, OnceClient.Title, IdempotencyClient.Title, LockWorkload.Title];

    private static readonly Area[] all =
    [
        new("all", [], options => options),
        new(
            "elections",
            [
                PartitionFault.Title, KillFault.Title, PowerCutFault.Title, HandOverFault.Title, LostMessagesFault.Title,
                RoughNetworkFault.Title, BrokenConnectionsFault.Title,
            ],
            OneEntryAtATime) { IsLean = true },
        new("leaders", [PartitionFault.Title, PauseFault.Title, HandOverFault.Title], Impatient) { IsLean = true, IsolatesLeaders = true },
        new(
            "replication",
            [
                PartitionFault.Title, LostMessagesFault.Title, BrokenConnectionsFault.Title, ClogFault.Title, KillFault.Title,
                SlowDiskFault.Title, HandOverFault.Title,
            ],
            Impatient) { IsLean = true },
        new("reads", [PauseFault.Title, PartitionFault.Title, ClogFault.Title, HandOverFault.Title, LostMessagesFault.Title], Impatient)
        {
            IsLean = true,
        },
        new("disk", [PowerCutFault.Title, CrashPointFault.Title, SlowDiskFault.Title, DiskErrorFault.Title, StuckDiskFault.Title, FullDiskFault.Title, KillFault.Title], Small),
        new("corruption", [BitRotFault.Title, TableDamageFault.Title, WrongValueFault.Title, LostSectorFault.Title, PowerCutFault.Title, KillFault.Title, WipeFault.Title], Small),
        new("transfers", [KillFault.Title, PowerCutFault.Title, PartitionFault.Title, SlowDiskFault.Title, BrokenConnectionsFault.Title, CompactionFault.Title], Tiny),
        new("members", [MembersFault.Title, SplitChangeFault.Title, MoveFault.Title, HandOverFault.Title, KillFault.Title, PartitionFault.Title, PowerCutFault.Title, PauseFault.Title, WipeFault.Title], Impatient),
        new("operator", [.. MistakeCatalogue.Names], options => options),
        new("healing", [TableDamageFault.Title, WrongValueFault.Title, KillFault.Title, PowerCutFault.Title, BrokenConnectionsFault.Title, CompactionFault.Title, HandOverFault.Title], Tiny),
        new("tables", [CompactionFault.Title, KillFault.Title, PowerCutFault.Title, CrashPointFault.Title, SlowDiskFault.Title, DiskErrorFault.Title, FullDiskFault.Title], Tiny),
    ];

    private readonly ImmutableArray<string> wanted;
    private readonly Func<LutraNodeOptions, LutraNodeOptions> tune;

    private Area(string name, ImmutableArray<string> wanted, Func<LutraNodeOptions, LutraNodeOptions> tune) => (Name, this.wanted, this.tune) = (name, wanted, tune);

    public static IReadOnlyList<string> Names { get; } = [.. all.Select(area => area.Name)];

    public string Name { get; }

    public static Area Of(string name) => all.Single(area => area.Name == name);

    /// <summary>The probability that a kind of fault is off; null: the default.</summary>
    public double? OffProbability(string fault)
    {
        if (wanted.IsEmpty)
            return null;
        if (wanted.Contains(fault))
            return FocusedFaultOff;

        // A script runs on a cluster of its own, so it adds nothing to the faults of another area.
        if (MistakeCatalogue.Names.Contains(fault))
            return 1;
        return IsLean ? OtherOffIfLean : OtherOff;
    }

    /// <summary>The workloads from which a scenario draws its own.</summary>
    public IReadOnlyList<string> Workloads => IsLean ? leanWorkloads : WorkloadCatalogue.Names;

    /// <summary>How many requests all clients together may make in a second while faults occur.</summary>
    public double DrawRequestsPerSecond(Random random) =>
        IsLean ? random.LogUniform(15, 60) : random.Chance(LongRuns) ? 1000 : random.LogUniform(60, 400);

    /// <summary>The mean time between two strikes of a fault, which names the bounds that suit the area "all".</summary>
    public TimeSpan DrawInterval(TimeSpan oftenest, TimeSpan seldomest, Random random)
    {
        if (IsLean)
            return random.LogUniform(oftenest, 2 * oftenest);
        var middle = TimeSpan.FromMilliseconds(Math.Sqrt(oftenest.TotalMilliseconds * seldomest.TotalMilliseconds));
        return random.LogUniform(oftenest, HasFrequentFaults ? middle : seldomest);
    }

    /// <summary>An aimed scenario has enough nodes and clients for something to go wrong.</summary>
    public (int Voters, int Clients) Size(int voters, int clients, Random random) =>
        wanted.IsEmpty ? (voters, clients) : (random.Next(3) == 0 ? 5 : 3, (int)Math.Round(random.LogUniform(IsolatesLeaders ? 8 : 3, 16)));

    /// <summary>In an aimed scenario faults are frequent and nodes restart soon.</summary>
    public bool HasFrequentFaults => !wanted.IsEmpty;

    /// <summary>How long a partition or pause lasts at most. In an area of consensus, that is a few election timeouts.</summary>
    public TimeSpan LongestOutage(TimeSpan usual) => IsLean ? TimeSpan.FromSeconds(1.5) : usual;

    /// <summary>The longest time for which a node may stay down.</summary>
    public TimeSpan RestartsWithin => TimeSpan.FromSeconds(IsLean ? 0.5 : HasFrequentFaults ? 3 : 30);

    /// <summary>Most partitions isolate the leader, which then returns with entries that nobody else has.</summary>
    public bool IsolatesLeaders { get; private init; }

    /// <summary>The area is one of consensus, whose bugs need many elections and few requests.</summary>
    private bool IsLean { get; init; }

    public LutraNodeOptions Tune(LutraNodeOptions options) => tune(IsLean ? WithLittleStorage(options) : options);

    // A start prepares whole segments, and small memtables are flushed and merged all the time.
    private static LutraNodeOptions WithLittleStorage(LutraNodeOptions options) =>
        options with { SegmentSizeBytes = Math.Min(options.SegmentSizeBytes, 32 * 1024), MemtableBytes = 4 * options.MemtableBytes };

    // Logs differ by single entries, and leaders die between two of them (pitfall L01).
    private static LutraNodeOptions OneEntryAtATime(LutraNodeOptions options) => options with
    {
        HeartbeatIntervalMillis = 50,
        ElectionTimeoutMillis = 400,
        Tuning = options.Tuning with { Raft = options.Tuning.Raft with { AppendBytesMax = 1, InflightAppendsMax = 1 } },
    };

    // Leaders change all the time, while clients of an old leader still wait.
    private static LutraNodeOptions Impatient(LutraNodeOptions options) =>
        options with { HeartbeatIntervalMillis = 50, ElectionTimeoutMillis = 400, RequestTimeoutMillis = 10_000 };

    private static LutraNodeOptions Small(LutraNodeOptions options) =>
        options with { SegmentSizeBytes = Math.Min(options.SegmentSizeBytes, 64 * 1024), MemtableBytes = Math.Min(options.MemtableBytes, 32 * 1024) };

    // The log is cut after every few writes.
    private static LutraNodeOptions Tiny(LutraNodeOptions options) =>
        options with { SegmentSizeBytes = Math.Min(options.SegmentSizeBytes, 16 * 1024), MemtableBytes = Math.Min(options.MemtableBytes, 4 * 1024) };
}
