using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Store;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

/// <summary>A keyspace on a simulated disk with its log, so that it can restart and replay the rest.</summary>
internal sealed class KeyspaceFixture : IDisposable
{
    /// <summary>A few commands fill a memtable, a few tables are merged.</summary>
    public static readonly TableOptions Small = new(MemtableBytes: 2_000, BlockBytes: 200, TablesMax: 2, BlockCacheBytes: 4_000);

    /// <summary>An entry that changes two keys takes several slices, and one that changes three is spilled.</summary>
    public static readonly TableOptions Spilling = Small with { SpillBytes = 100 };

    /// <summary>Any two tables are merged.</summary>
    public static readonly TableOptions MergesAlways = Small with { TablesMax = 1 };

    /// <summary>Buckets of one key, so that every test uses the counts.</summary>
    private const int CountBucketKeys = 1;

    // Fewer than tests have keys, so that some are evicted.
    private const int RecentKeys = 4;

    private readonly TableOptions options;
    private SimulatedProcess process;

    public KeyspaceFixture(TableOptions? options = null, ulong seed = 1)
    {
        this.options = options ?? new TableOptions();
        Scheduler = new SimulatedScheduler(seed);
        Disk = new SimulatedDisk(Scheduler, "disk");
        process = StartProcess();
        (Tables, Store) = Open();
    }

    public SimulatedScheduler Scheduler { get; }

    public SimulatedDisk Disk { get; }

    public TableStore Tables { get; private set; }

    public KeyspaceStore Store { get; private set; }

    public List<Entry> Log { get; } = [];

    /// <summary>The failure of the process; null while it runs.</summary>
    public Exception? Crash { get; private set; }

    /// <summary>Called whenever an entry needs another step.</summary>
    public Action? BetweenSlices { get; set; }

    /// <summary>The timestamp of the next commands.</summary>
    public long TimeMillis { get; set; } = 1_000_000;

    /// <summary>Whether the values of the next commands are compressed.</summary>
    public bool Compresses { get; set; }

    public AppliedEntry Do(Command command, string? key = null) =>
        Append(Encode(command, key));

    /// <summary>The same, for a user.</summary>
    public AppliedEntry DoAs(Caller caller, Command command, string? key = null) => Append(CommandCodec.Encode(
        new CommandEnvelope(new ProposalId(7, (ulong)Log.Count), TimeMillis, IdempotencyKey: key, Caller: caller), command));

    public byte[] Encode(Command command, string? key = null) => CommandCodec.Encode(
        new CommandEnvelope(new ProposalId(7, (ulong)Log.Count), TimeMillis, key), command, Compresses ? KeyspaceLimits.FeatureLevel : 0, out _);

    /// <summary>Appends, applies and publishes the next entry.</summary>
    public AppliedEntry Append(ReadOnlyMemory<byte> payload, EntryKind kind = EntryKind.Command, bool wantResult = true, bool publish = true)
    {
        var entry = new Entry(new LogIndex((ulong)Log.Count + 1), new Term(1), kind, payload);
        Log.Add(entry);
        return Apply(entry, wantResult, publish);
    }

    public PutResult Put(string key, string value = "", long lease = 0) => Result<PutResult>(Text.Put(key, value, lease));

    public DeleteResult Delete(string key) => Result<DeleteResult>(Text.Delete(key));

    public TResult Result<TResult>(Operation operation)
        where TResult : OperationResult
    {
        var applied = Do(new WriteCommand(operation));
        Assert.Null(applied.Refusal);
        return Assert.IsType<TResult>(applied.Result);
    }

    public Refusal Refused(Operation operation) => Refused(Do(new WriteCommand(operation)));

    public static Refusal Refused(AppliedEntry applied)
    {
        Assert.Null(applied.Result);
        return Assert.IsType<Refusal>(applied.Refusal);
    }

    public AppliedEntry Compact(long revision) => Do(new CompactCommand(new Revision(revision)));

    public RangeResult Range(RangeOperation range)
    {
        using var view = Store.Pin();
        return view.Range(range);
    }

    public string Get(string key, long revision = 0) => Text.Of(Range(Text.Get(key, revision)).KeyValues.SingleOrDefault());

    /// <summary>Every key at a revision.</summary>
    public string All(long revision = 0) => Text.Of(Range(new RangeOperation(KeyRange.All, Revision: new Revision(revision))).KeyValues);

    public UInt128 Hash()
    {
        using var view = Store.Pin();
        return view.HashOfState();
    }

    /// <summary>Every entry in the tables, including those that a merge would drop.</summary>
    public IReadOnlyList<(byte[] Key, ulong Version)> TableEntries()
    {
        List<(byte[] Key, ulong Version)> entries = [];
        using var view = Tables.Pin();
        using var cursor = view.OpenCursor();
        for (var found = cursor.Seek([], ulong.MaxValue); found; found = cursor.Next())
            entries.Add((cursor.Key.ToArray(), cursor.Version));
        return entries;
    }

    /// <summary>Applies the entries that only another fixture's log has, in batches of various sizes.</summary>
    public void Follow(KeyspaceFixture other, Func<bool> publishes)
    {
        Log.AddRange(other.Log.Skip(Log.Count));
        ApplyRest(publishes);
    }

    /// <summary>Flushes the memory to tables, and merges them if there are many.</summary>
    public void Flush()
    {
        Tables.RequestFlush();
        Scheduler.RunUntilIdle();
        Assert.True(Crash is not null || Tables.Durable == Store.Applied);
    }

    /// <summary>Flushes with <see cref="MergesAlways"/>, so that everything is in one table.</summary>
    public void Merge()
    {
        Assert.Equal(1, options.TablesMax);
        for (var i = 0; i < 2; i++)
        {
            TimeMillis++;
            Do(new SetFeatureLevelCommand(1));
            Flush();
        }

        using var set = Tables.PinTables();
        Assert.Single(set.Files);
    }

    /// <summary>
    /// Kills the process, or cuts the power with <paramref name="powerCut"/>. A new process opens the flushed data and replays the rest of
    /// the log.
    /// </summary>
    public void Restart(Random? powerCut = null)
    {
        ReopenTables(powerCut);
        ApplyRest(() => true);
    }

    /// <summary>The same, with only the tables.</summary>
    public void ReopenTables(Random? powerCut = null)
    {
        process.Kill();
        Store.Dispose();
        if (powerCut is null)
            Disk.Kill();
        else
            Disk.PowerCut(powerCut);
        Crash = null;
        process = StartProcess();
        (Tables, Store) = Open();
    }

    /// <summary>Installs another fixture's tables as a transfer does, with its log up to their position.</summary>
    /// <param name="beforeReload">Runs when the tables are replaced, and the keyspace does not know it yet.</param>
    public void Install(KeyspaceFixture other, Action? beforeReload = null)
    {
        using var set = other.Tables.PinTables();
        List<string> paths = [];
        foreach (var file in set.Files)
        {
            var bytes = new byte[file.LengthBytes];
            Assert.Equal(bytes.Length, set.Read(file, bytes, 0));
            paths.Add($"incoming/{file.Number}.table");
            Disk.Plant(paths[^1], bytes);
        }

        var isInstalled = false;
        Tables.Install(paths, set.Applied, () => isInstalled = true);
        Scheduler.RunUntilIdle();
        Assert.True(isInstalled);
        beforeReload?.Invoke();
        Store.Reload();
        Log.Clear();
        Log.AddRange(other.Log.Take((int)set.Applied.Index.Value));
    }

    public void Dispose() => Store.Dispose();

    private void ApplyRest(Func<bool> publishes)
    {
        foreach (var entry in Log.Skip((int)Store.Applied.Index.Value).ToArray())
            Apply(entry, wantResult: false, publishes());
        Store.Publish();
    }

    private AppliedEntry Apply(in Entry entry, bool wantResult, bool publish)
    {
        AppliedEntry? applied;
        while ((applied = Store.TryApply(entry, wantResult)) is null)
        {
            if (!Pause())
                return default;
        }

        if (applied.Value.Result is { } result)
        {
            using var view = Tables.PinUnpublished();
            applied = applied.Value with { Result = DeferredKeys.Resolve(result, view) };
        }

        while ((publish || Tables.IsBatchFull) && !Store.TryPublish())
        {
            if (!Pause())
                return default;
        }

        if (!Tables.HasRoom)
            Scheduler.RunUntilIdle();
        return applied.Value;
    }

    /// <summary>False if the process crashed.</summary>
    private bool Pause()
    {
        if (!Tables.HasRoom)
            Scheduler.RunUntil(() => Tables.HasRoom || Crash is not null, TimeSpan.FromMinutes(1));
        if (Crash is not null)
            return false;
        Assert.True(Tables.HasRoom);
        BetweenSlices?.Invoke();
        return true;
    }

    private SimulatedProcess StartProcess() => Scheduler.StartProcess("node", crash => Crash = crash);

    private (TableStore Tables, KeyspaceStore Store) Open()
    {
        var rule = new KeyspaceMergeRule();
        var events = new TableEvents(_ => { }, () => { }, failure => throw failure, _ => { });
        var tables = TableStore.Open(Disk.Mount(process), process, options, rule, events);
        return (tables, KeyspaceStore.Open(tables, rule, CountBucketKeys, RecentKeys));
    }
}
