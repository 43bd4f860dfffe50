using System.Runtime.CompilerServices;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Tests.Cluster;
using Lutra.Node.Watches;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Scheduling;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Watches;

/// <summary>The work and the memory of watches, on a hub that the test steps itself.</summary>
public sealed class WatchLoadTests
{
    private static readonly WatchTuning small = new()
    {
        StepChanges = 4,
        StepBytes = 600,
        RevisionBytesMax = 1000,
        QueueBytesMax = 1000,
        GatherMillis = 0,
    };

    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 1);
    private WatchHub hub;

    public WatchLoadTests() => hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, new IdleScheduler(), watchesMax: 1000, small);

    [Fact]
    public void Watches_that_resume_one_after_another_share_the_scan_and_delay_no_other_watch()
    {
        const int changes = 400;
        Fill("busy", changes);
        Fill("quiet", 50);
        var current = Open(KeyRange.Single(Bytes("new00")), from: 0);
        List<Watcher> resumed = [];
        for (var key = 0; key < 50; key++)
        {
            resumed.Add(Open(KeyRange.Single(Bytes($"quiet{key:D2}")), from: 2));
            hub.Step();
        }

        Fill("new", 1);
        hub.Step();
        Assert.NotNull(current.TryTake());

        Assert.InRange(RunHub(), 1, 2 * changes / small.StepChanges);
        Assert.All(resumed, watcher => Assert.Single(watcher.TryTake()!.Events));
        Assert.Equal(0, hub.Behind);
    }

    [Fact]
    public void Watches_that_resume_slowly_begin_together_and_a_recent_one_does_not_wait_for_them()
    {
        const int watches = 400;
        var pauses = new Pauses();
        var tuning = new WatchTuning { StepChanges = 50 };
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, pauses, watchesMax: 1000, tuning);
        Fill("k", watches);
        var steps = 0;
        List<Watcher> resumed = [];
        for (var key = 0; key < watches; key++)
        {
            resumed.Add(Open(KeyRange.Single(Bytes($"k{key:D2}")), from: 2));
            steps += RunHub();
        }

        var recent = Open(KeyRange.All, from: hub.Revision);
        RunHub();
        Assert.Single(recent.TryTake()!.Events);
        Assert.Single(resumed[0].TryTake()!.Events);
        Assert.Equal(watches - 1, hub.Behind);

        resumed[1].Close();
        pauses.End!();
        Assert.InRange(steps + RunHub(), 1, 2 * watches / tuning.StepChanges);
        Assert.All(resumed[2..], watcher => Assert.Single(watcher.TryTake()!.Events));
        Assert.Equal(0, hub.Behind);
    }

    [Theory]
    [InlineData("oldest first")]
    [InlineData("newest first")]
    [InlineData("shuffled")]
    public void Watches_that_resume_at_revisions_of_their_own_share_a_few_scans(string order)
    {
        const int watches = 400;
        var tuning = new WatchTuning { StepChanges = 50 };
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, new IdleScheduler(), watchesMax: 1000, tuning);
        Fill("k", watches);
        var keys = Enumerable.Range(0, watches).ToArray();
        if (order == "newest first")
            Array.Reverse(keys);
        if (order == "shuffled")
            new Random(Seeded.Seed()).Shuffle(keys);

        // Every other watch begins just after the change of its key.
        var resumed = Array.ConvertAll(keys, key => Open(KeyRange.Single(Bytes($"k{key:D2}")), from: 2 + key + (key % 2)));

        Assert.InRange(RunHub(), 1, 2 * watches / tuning.StepChanges);
        Assert.Equal(keys.Select(key => 1 - (key % 2)), resumed.Select(watcher => watcher.TryTake()?.Events.Length ?? 0));
        Assert.Equal(0, hub.Behind);
    }

    [Fact]
    public void A_watch_reads_a_large_revision_only_from_its_first_match_to_its_last() => Seeded.ForAll(20, random =>
    {
        var names = Enumerable.Range(0, 1000).Select(_ => Bytes($"k{random.Next(1000):D3}")).ToArray();
        var part = new ChangedKeys();
        for (var sub = 0; sub < names.Length; sub++)
            part.Add(names[sub], new ChangePosition(2, (uint)sub));

        var name = names[random.Next(names.Length)];
        foreach (var range in (KeyRange[])[KeyRange.Single(name), KeyRange.Prefix(name.AsMemory(0, 3))])
        {
            var watcher = hub.Open(new WatchOperation(range), default, () => { });
            part.Locate(watcher);
            var first = Array.FindIndex(names, key => range.Contains(key));
            var last = Array.FindLastIndex(names, key => range.Contains(key));
            Assert.Equal((new ChangePosition(2, (uint)first), new ChangePosition(2, (uint)last).Next), watcher.Located);
        }
    });

    [Theory]
    [InlineData(3, 0)]
    [InlineData(8, 2)]
    [InlineData(100, 5)]
    public void After_many_deliveries_the_next_changes_wait_briefly_and_share_a_batch(int watches, int pauseMillis)
    {
        var pauses = new Pauses();
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, pauses, 1000, new() { DeliveriesPerMilli = 4, PauseMillisMax = 5 });
        var watchers = Enumerable.Range(0, watches).Select(_ => Open(KeyRange.All, from: 0)).ToArray();
        RunHub();
        Fill("first", 1);
        RunHub();
        Assert.All(watchers, watcher => Assert.Single(watcher.TryTake()!.Events));
        Assert.Equal(TimeSpan.FromMilliseconds(pauseMillis), pauses.Delay);
        if (pauses.End is not { } end)
            return;

        var dispatched = hub.Revision;
        for (var key = 0; key < 3; key++)
        {
            Fill("next", 1);
            Assert.False(hub.Step());
        }

        Assert.All(watchers, watcher => Assert.Equal((null, dispatched), (watcher.TryTake(), watcher.Progress().Value)));
        pauses.IsReady = false;
        end();
        Assert.True(pauses.IsReady);
        RunHub();
        Assert.All(watchers, watcher => Assert.Equal(3, watcher.TryTake()!.Events.Length));
    }

    [Fact]
    public void The_scan_does_not_pause_while_it_has_a_backlog()
    {
        var pauses = new Pauses();
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, pauses, 1000, new() { DeliveriesPerMilli = 1, StepChanges = 2 });
        var watcher = Open(KeyRange.All, from: 0);
        RunHub();
        Fill("k", 100);
        RunHub();
        Assert.Equal(100, TakeAll(watcher).Sum(batch => batch.Events.Length));
    }

    [Fact]
    public void A_closed_watch_releases_its_reader_before_the_hub_runs()
    {
        var reader = OpenAndClose();
        GC.Collect();
        Assert.False(reader.IsAlive);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference OpenAndClose()
        {
            List<int> call = [];
            hub.Open(new WatchOperation(KeyRange.All), Revision.None, call.Clear).Close();
            return new WeakReference(call);
        }
    }

    [Fact]
    public void A_watch_catches_up_although_older_ones_keep_arriving_and_scans_end_with_their_watches()
    {
        Fill("busy", 400);
        Fill("quiet", 1);
        var near = Open(KeyRange.Prefix(Bytes("quiet")), from: 390);
        List<Watcher> old = [];
        while (near.TryTake() is null)
        {
            Assert.InRange(old.Count, 0, 30);
            old.Add(Open(KeyRange.Single(Bytes("none")), from: 2));
            hub.Step();
        }

        old.ForEach(watcher => watcher.Close());
        Assert.InRange(RunHub(), 0, 4);
    }

    [Fact]
    public void A_connection_with_many_busy_watches_falls_behind_alone_and_misses_nothing()
    {
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, new IdleScheduler(), watchesMax: 1000, new() { StepChanges = 4, StepMatches = 200 });
        var heavy = new Account(long.MaxValue);
        var busy = Enumerable.Range(0, 30).Select(_ => Open(KeyRange.All, from: 0, heavy)).ToArray();
        var light = Open(KeyRange.All, from: 0, new Account(long.MaxValue));
        RunHub();
        Fill("k", 50);

        hub.Step();
        Assert.Equal((hub.Revision, busy.Length), (light.Before, hub.Behind));
        Assert.All(busy, watcher => Assert.InRange(watcher.Before, 2, 20));

        RunHub();
        Assert.Equal(0, hub.Behind);
        Assert.All([light, .. busy], watcher => Assert.Equal(
            Enumerable.Range(2, 50), TakeAll(watcher).SelectMany(batch => batch.Events).Select(change => (int)change.Current.ModRevision.Value)));
    }

    [Fact]
    public void Watches_of_the_same_range_keep_their_own_start_and_filters()
    {
        int[] starts = [4, 2, 3, 3, 5, 7];
        var twins = Array.ConvertAll(starts, from => Open(KeyRange.All, from));
        var filtered = hub.Open(new WatchOperation(KeyRange.All) { NoPuts = true }, default, () => { });
        Assert.Empty(TakeAll(filtered));
        Fill("k", 8);
        Assert.All(twins, (twin, at) => Assert.Equal(
            Enumerable.Range(starts[at], 10 - starts[at]), TakeAll(twin).SelectMany(batch => batch.Events).Select(change => (int)change.Current.ModRevision.Value)));
        Assert.Empty(TakeAll(filtered));
    }

    [Fact]
    public void A_revision_that_matches_too_many_ranges_is_read_by_the_watches_themselves()
    {
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, new IdleScheduler(), watchesMax: 1000, new() { StepMatches = 10 });
        Fill("k", 10);
        var watchers = Enumerable.Range(0, 10).Select(end => Open(new KeyRange(Bytes("k"), Bytes($"l{end}")), from: 0)).ToArray();
        cluster.Nodes[0].Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        Fill("other", 1);
        RunHub();
        Assert.All(watchers, watcher => Assert.Null(watcher.TakeQueued(out _)));
        Assert.All(watchers, watcher => Assert.Equal(10, Assert.Single(TakeAll(watcher)).Events.Length));
    }

    [Fact]
    [Reaches("node: watch shares part")]
    public void Watches_with_the_same_interest_share_the_parts_of_a_large_revision_while_they_are_close()
    {
        hub = new WatchHub(cluster.Nodes[0].Loop!.Replica!.Keyspace, new IdleScheduler(), watchesMax: 1000, small with { RecentPartsBytes = 3 * small.StepBytes });
        Fill("k", 40);
        Watcher OpenPartial(string end, bool previous = false) =>
            hub.Open(new WatchOperation(new KeyRange(Bytes("k"), Bytes(end)), ReturnPrevious: previous) { AllowPartialRevisions = true }, default, () => { });
        var (first, twin, late) = (OpenPartial("l"), OpenPartial("l"), OpenPartial("l"));
        var (withPrevious, narrow) = (OpenPartial("l", previous: true), OpenPartial("k02"));
        Assert.All([first, twin, late, withPrevious, narrow], watcher => Assert.Null(watcher.TryTake()));
        cluster.Nodes[0].Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        Fill("other", 1);
        RunHub();

        List<WatchBatch> parts = [Next(first)];
        Assert.NotNull(Next(withPrevious).Events[0].Previous);
        Assert.Equal(2, Next(narrow).Events.Length);
        Assert.Same(parts[0], Next(twin));
        while (parts[^1].IsPartial)
        {
            parts.Add(Next(first));
            Assert.Same(parts[^1], Next(twin));
        }

        Assert.Equal(40, parts.Sum(part => part.Events.Length));
        var readAgain = TakeAll(late);
        Assert.NotSame(parts[0], readAgain[0]);
        Assert.Equal(40, readAgain.Sum(part => part.Events.Length));
        Assert.All([first, twin, withPrevious, narrow], watcher => TakeAll(watcher));
        Assert.True(hub.RecentParts.IsEmpty);

        static WatchBatch Next(Watcher watcher) => Enumerable.Range(0, 100).Select(_ => watcher.TryTake()).First(batch => batch is not null)!;
    }

    [Fact]
    public void Filtered_watches_read_only_their_kind_of_changes_in_a_large_revision()
    {
        Fill("k", 40);
        var (noDeletes, noPuts) = (OpenFiltered(noPuts: false), OpenFiltered(noPuts: true));
        var deletion = new DeleteOperation(new KeyRange(Bytes("k"), Bytes("k20")));
        cluster.Nodes[0].Requests.Write(new WriteCommand(deletion), null, _ => { });
        Fill("other", 1);
        RunHub();
        Assert.Null(noDeletes.TakeQueued(out var unread));
        Assert.Null(unread);

        Operation[] mixed = [new DeleteOperation(KeyRange.Prefix(Bytes("k"))), new PutOperation(Bytes("j"), Bytes("x"))];
        cluster.Nodes[0].Requests.Write(new WriteCommand(new TransactionOperation([], [.. mixed], [])), null, _ => { });
        Fill("other", 1);
        RunHub();
        Assert.False(Assert.Single(noDeletes.TryTake()!.Events).IsDelete);
        Assert.Equal(40, TakeAll(noPuts).Sum(batch => batch.Events.Length));

        Watcher OpenFiltered(bool noPuts)
        {
            var watch = new WatchOperation(new KeyRange(Bytes("j"), Bytes("l")), NoPuts: noPuts, NoDeletes: !noPuts);
            var watcher = hub.Open(watch, default, () => { });
            Assert.Null(watcher.TryTake());
            return watcher;
        }
    }

    [Fact]
    public void A_shared_batch_is_charged_once_and_to_the_watch_that_stalls()
    {
        var (quickAccount, stalledAccount) = (new Account(long.MaxValue), new Account(long.MaxValue));
        var (quick, stalled) = (Open(KeyRange.All, from: 0, quickAccount), Open(KeyRange.All, from: 0, stalledAccount));
        Fill("k", 1);
        RunHub();
        var charged = quickAccount.Bytes + stalledAccount.Bytes;
        Assert.Single(TakeAll(quick));
        Assert.Equal((0, charged), (quickAccount.Bytes, stalledAccount.Bytes));

        Fill("k", 100);
        Assert.Equal(100, TakeAll(quick).Sum(batch => batch.Events.Length));
        Assert.InRange(stalledAccount.Bytes, small.QueueBytesMax, 4 * small.QueueBytesMax);
        stalled.Close();
        Assert.Equal((0, 0), (quickAccount.Bytes, stalledAccount.Bytes));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 100_000)]
    [InlineData(false, 0)]
    [InlineData(false, 100_000)]
    public void K02_every_event_arrives_with_or_without_memory_and_a_revision_is_split_only_if_allowed(bool allowsPartial, int capacityBytes)
    {
        var account = new Account(capacityBytes);
        var watch = new WatchOperation(new KeyRange(Bytes("k13"), Bytes("k37")), ReturnPrevious: true) { AllowPartialRevisions = allowsPartial };
        var watcher = hub.Open(watch, default, () => { }, account);
        Fill("k", 50);
        cluster.MustPut(cluster.Nodes[0], "k20", Incompressible.Text(2000));
        cluster.Nodes[0].Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        cluster.MustPut(cluster.Nodes[0], "k30", "x");

        var batches = TakeAll(watcher);

        var keys = Enumerable.Range(13, 24).ToArray();
        Assert.Equal(
            [.. keys.Select(key => $"{key + 2} k{key} "), "52 k20 1", .. keys.Select(key => $"53 k{key} {(key == 20 ? 2000 : 1)}"), "54 k30 "],
            batches.SelectMany(batch => batch.Events).Select(
                change => $"{change.Current.ModRevision} {System.Text.Encoding.UTF8.GetString(change.Current.Key.Span)} {change.Previous?.Value.Length}"));
        var parts = batches.FindAll(batch => batch.Events[0].IsDelete);
        Assert.Equal(allowsPartial ? 2 : 24, parts.Max(part => part.Events.Length));
        Assert.Equal([.. Enumerable.Repeat((true, 52L), parts.Count - 1), (false, 53L)], parts.Select(part => (part.IsPartial, part.Revision.Value)));
        Assert.Equal(0, account.Bytes);
    }

    [Fact]
    public void A_compaction_takes_nothing_from_watches_that_only_wait_for_the_node()
    {
        var tables = cluster.Nodes[0].Loop!.Replica!.Tables;
        Fill("k", 40, Incompressible.Text(10_000));
        var quiet = Open(KeyRange.Prefix(Bytes("quiet")), from: 0);
        var all = hub.Open(new WatchOperation(KeyRange.All, ReturnPrevious: true) { AllowPartialRevisions = true }, default, () => { });
        Assert.Empty(TakeAll(all));

        cluster.Nodes[0].Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        Fill("quiet", 2);
        CompactAndMerge();
        Assert.Equal(2, TakeAll(quiet).Sum(batch => batch.Events.Length));
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => Open(KeyRange.All, from: 42)).Error);

        // The scan has passed the deletion, but one watch has yet to read it.
        CompactAndMerge();
        var heldBytes = tables.Sizes.TableBytes;
        Assert.Equal([.. Enumerable.Repeat(10_000, 40), 0, 0], TakeAll(all).SelectMany(batch => batch.Events).Select(change => change.Previous?.Value.Length ?? 0));
        Assert.True(cluster.Scheduler.RunUntil(() => tables.Sizes.TableBytes < heldBytes / 4, Long));
    }

    [Fact]
    public void A_scan_that_loses_its_last_watch_and_its_hold_in_a_step_finishes_the_step()
    {
        Fill("k", 10);
        var watcher = Open(KeyRange.Prefix(Bytes("x")), from: 0, new Account(0));
        RunHub();
        Fill("x", 1);
        cluster.Nodes[0].Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        Fill("y", 1);
        CompactAndMerge();
        Assert.Equal([false, true], TakeAll(watcher).SelectMany(batch => batch.Events).Select(change => change.IsDelete));
    }

    [Fact]
    public void A_watch_whose_reader_is_slow_holds_no_history()
    {
        var slow = Open(KeyRange.All, from: 0);
        Fill("k", 40);
        RunHub();
        CompactAndMerge();
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => TakeAll(slow)).Error);
    }

    private void CompactAndMerge()
    {
        cluster.Nodes[0].Requests.Write(new CompactCommand(new Revision(hub.Revision)), null, _ => { });
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        cluster.Nodes[0].Loop!.Replica!.Tables.RequestFlush();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(20));
    }

    private void Fill(string prefix, int keys, string value = "x")
    {
        for (var key = 0; key < keys; key++)
            cluster.MustPut(cluster.Nodes[0], $"{prefix}{key:D2}", value);
    }

    private Watcher Open(KeyRange range, long from, Account? account = null)
    {
        var watcher = hub.Open(new WatchOperation(range), new Revision(from), () => { }, account);
        Assert.Null(watcher.TryTake());
        return watcher;
    }

    private int RunHub()
    {
        var steps = 0;
        while (hub.Step())
            steps++;
        return steps;
    }

    private List<WatchBatch> TakeAll(Watcher watcher)
    {
        List<WatchBatch> batches = [];
        for (var round = 0; round < 1000; round++)
        {
            hub.Step();
            if (watcher.TryTake() is { } batch)
                batches.Add(batch);
        }

        Assert.Equal(hub.Revision, watcher.Progress().Value);
        return batches;
    }

    /// <summary>The test ends the pauses.</summary>
    private sealed class Pauses : IScheduler
    {
        public bool IsReady { get; set; }

        public TimeSpan Delay { get; private set; }

        public Action? End { get; private set; }

        public void Ready(IStage stage) => IsReady = true;

        public void After(TimeSpan delay, Action action) => (Delay, End) = (delay, action);
    }

    private sealed class Account(long capacityBytes) : IWatchMemory
    {
        public long Bytes { get; private set; }

        public bool TryChargeSpare(long bytes)
        {
            var fits = Bytes + bytes <= capacityBytes;
            Charge(fits ? bytes : 0);
            return fits;
        }

        public void Charge(long bytes) => Bytes += bytes;

        public void Release(long bytes) => Bytes -= bytes;
    }
}
