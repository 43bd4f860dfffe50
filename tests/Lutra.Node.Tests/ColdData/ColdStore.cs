using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Apply;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.ColdData;

/// <summary>A store that is much larger than its block cache, with a scheduler that counts which stage reads the disk.</summary>
internal sealed class ColdStore : IScheduler
{
    public const int Keys = 2000;

    private readonly SimulatedScheduler background = new(1);
    private readonly List<IStage> ready = [];
    private readonly Applier applier;
    private ulong lastIndex;

    /// <param name="withLeases">Key n is attached to the bound lease n + 1.</param>
    public ColdStore(bool isSlow = true, int valueBytes = 300, int cacheBytes = 256 * 1024, bool withLeases = false)
    {
        var (process, rule) = (background.StartProcess("node"), new KeyspaceMergeRule());
        Disk = new SimulatedDisk(background, "node");
        var options = new TableOptions(MemtableBytes: 64 << 20, BlockBytes: 256, BlockCacheBytes: cacheBytes)
        {
            Time = new ReadClock(this),
            SlowRead = isSlow ? TimeSpan.Zero : TimeSpan.FromMilliseconds(1),
        };
        var tableEvents = new TableEvents(_ => { }, () => { }, failure => throw failure, _ => { });
        Keyspace = KeyspaceStore.Open(TableStore.Open(Disk.Mount(process), process, options, rule, tableEvents), rule, recentKeys: 4);
        Keyspace.Begin(new([new Member(new MemberId(1), new NodeId(1), "1", "n1:1", "n1:1", MemberRole.Voter)], []));
        var events = new ApplierEvents(Ready, _ => { }, () => { }, _ => { }, _ => { }, (_, _) => { }, _ => { });
        applier = new Applier(Keyspace, Keyspace.Tables, new PendingWrites(), origin: 7, new NodeMetrics(process.Time), events);
        var keys = Enumerable.Range(0, Keys);
        Apply([new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel)]);
        Apply(keys.Where(_ => withLeases).Select(key => new GrantLeaseCommand(key + 1, 60) { IsBound = true }));
        Apply(keys.Select(key => new WriteCommand(new PutOperation(Key(key), new byte[valueBytes]) { Lease = withLeases ? key + 1 : 0 })));
        Flush();
    }

    public SimulatedDisk Disk { get; }

    public KeyspaceStore Keyspace { get; }

    /// <summary>How long each read seems to take to the tables.</summary>
    public TimeSpan ReadTime { get; set; }

    /// <summary>Readers do not step, as if the disk hung.</summary>
    public bool HoldsReaders { get; set; }

    /// <summary>Reads of the applier, the hub and the like.</summary>
    public long SerialReads { get; private set; }

    public long ReadsAhead { get; private set; }

    /// <summary>The most readers that had work at once.</summary>
    public int ReadersPeak { get; private set; }

    public static byte[] Key(int number) => Bytes($"k{number:D5}");

    public static PutOperation Put(int key) => new(Key(key), Bytes("new"));

    /// <summary>Distinct keys that lie far apart.</summary>
    public static IEnumerable<int> Scattered(int count) => Enumerable.Range(0, count).Select(at => at * 733 % Keys);

    public void Ready(IStage stage)
    {
        if (!ready.Contains(stage))
            ready.Add(stage);
        ReadersPeak = Math.Max(ReadersPeak, ready.Count(IsReader));
    }

    public void Apply(IEnumerable<Command> commands)
    {
        foreach (var some in commands.Chunk(7))
            applier.Submit(Array.ConvertAll(some, ToEntry));
        Run();
        Assert.Equal(lastIndex, Keyspace.Applied.Index.Value);
    }

    public void Flush()
    {
        Keyspace.Tables.RequestFlush();
        background.RunUntilIdle();
        ResetCounts();
    }

    public void ResetCounts() => (SerialReads, ReadsAhead, ReadersPeak) = (0, 0, 0);

    public void Run()
    {
        for (var steps = 0; ready.Find(stage => !HoldsReaders || !IsReader(stage)) is { } next; steps++)
        {
            Assert.True(steps < 1_000_000, $"The {next.Name} spins.");
            ready.Remove(next);
            var before = Disk.Reads;
            if (next.Step())
                Ready(next);
            if (IsReader(next))
                ReadsAhead += Disk.Reads - before;
            else
                SerialReads += Disk.Reads - before;
        }
    }

    public string Contents()
    {
        using var view = Keyspace.Pin();
        var keys = view.Range(new RangeOperation(KeyRange.All)).KeyValues;
        return $"{Keyspace.Counts} {string.Join(' ', keys.Select(key => (key.ModRevision, key.Version, key.Lease, key.Value.Length)))}";
    }

    private static bool IsReader(IStage stage) => stage.Name == "read-ahead";

    private Entry ToEntry(Command command)
    {
        var payload = CommandCodec.Encode(new CommandEnvelope(new ProposalId(1, ++lastIndex), 1000), command);
        return new Entry(new LogIndex(lastIndex), new Term(1), EntryKind.Command, payload);
    }

    private sealed class ReadClock(ColdStore store) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => store.Disk.Reads * store.ReadTime.Ticks;
    }
}
