using Lutra.Keyspace.Commands;
using Lutra.Node.Model.Options;
using Lutra.Node.Watches;
using static Lutra.Node.Tests.Cluster.Requests;
using static Lutra.Node.Tests.ColdData.ColdStore;

namespace Lutra.Node.Tests.ColdData;

public sealed class ColdWatchTests
{
    private static readonly WatchTuning tuning = new() { QueueBytesMax = 64 << 20 };
    private static readonly WatchOperation withPrevious = new(KeyRange.All) { ReturnPrevious = true };

    [Theory]
    [InlineData(300)]
    [InlineData(3000)]
    [InlineData(9000)]
    public void Other_watches_stay_current_while_previous_values_wait_for_the_disk(int valueBytes)
    {
        var store = new ColdStore(valueBytes: valueBytes);
        var hub = new WatchHub(store.Keyspace, store, watchesMax: 10, tuning);
        Watcher[] cold = [Open(hub, withPrevious), Open(hub, withPrevious)];
        var plain = Open(hub, new WatchOperation(KeyRange.All));
        store.Run();
        store.Apply(Scattered(600).Select(key => new WriteCommand(Put(key))));
        store.ResetCounts();

        Publish(store, hub, holdsReaders: true);
        Assert.Equal((600, hub.Revision), (TakeAll(plain).Count, plain.Progress().Value));
        Assert.InRange(cold.Max(watcher => watcher.Progress().Value), 0, hub.Revision - 600);

        // The waiting watches hold their history.
        store.Apply([new CompactCommand(store.Keyspace.Revision)]);
        Publish(store, hub, holdsReaders: false);
        Array.ForEach(cold, watcher => Assert.Equal(
            Scattered(600).Select(key => (key + 2L, valueBytes)),
            TakeAll(watcher).Select(change => (change.Previous!.ModRevision.Value, change.Previous.Value.Length))));
        Assert.Equal(0, hub.Behind);
        Assert.InRange(store.SerialReads, 0, store.ReadsAhead / 8);
    }

    [Theory]
    [InlineData(false, 32 << 20)]
    [InlineData(true, 256 << 10)]
    public void The_hub_does_not_read_the_cold_values_of_a_range_deletion(bool isKnownToBeSlow, int cacheBytes)
    {
        var store = new ColdStore(isKnownToBeSlow, valueBytes: 3000, cacheBytes);
        var hub = new WatchHub(store.Keyspace, store, watchesMax: 10, tuning);
        var (cold, plain) = (Open(hub, withPrevious), Open(hub, new WatchOperation(KeyRange.All)));
        store.Run();
        store.Apply([new WriteCommand(new DeleteOperation(new KeyRange(Key(0), Key(500))))]);
        store.ResetCounts();

        store.ReadTime = TimeSpan.FromMilliseconds(10);
        Publish(store, hub, holdsReaders: false);
        Assert.InRange(store.SerialReads, 0, 20);
        Assert.Equal(500, TakeAll(plain).Count);
        Assert.Equal(Enumerable.Range(2, 500), TakeAll(cold).Select(change => (int)change.Previous!.ModRevision.Value));
    }

    [Fact]
    public void A_watch_with_a_few_cold_values_is_not_left_behind()
    {
        var store = new ColdStore(valueBytes: 3000);
        var hub = new WatchHub(store.Keyspace, store, watchesMax: 10, tuning);
        var watcher = Open(hub, withPrevious);
        store.Run();
        var before = hub.Revision;
        store.Apply(Scattered(5).Select(key => new WriteCommand(Put(key))));

        Publish(store, hub, holdsReaders: true);
        Assert.Equal((0, before), (hub.Behind, watcher.Progress().Value));
        Publish(store, hub, holdsReaders: false);
        Assert.Equal((5, before + 5), (TakeAll(watcher).Count, watcher.Progress().Value));
    }

    [Fact]
    public void The_live_scan_waits_for_the_last_window_of_a_watch_that_resumes()
    {
        var store = new ColdStore { HoldsReaders = true };
        var hub = new WatchHub(store.Keyspace, store, watchesMax: 10, tuning);
        var (live, resumed) = (Open(hub, withPrevious), Open(hub, withPrevious, from: hub.Revision - 9));
        store.Run();
        store.Apply([new WriteCommand(new PutOperation(Bytes("new"), Bytes("x")))]);

        Publish(store, hub, holdsReaders: true);
        Assert.Empty(TakeAll(live));
        Publish(store, hub, holdsReaders: false);
        Assert.Equal((1, 11, 0), (TakeAll(live).Count, TakeAll(resumed).Count, hub.Behind));
    }

    private static void Publish(ColdStore store, WatchHub hub, bool holdsReaders)
    {
        store.HoldsReaders = holdsReaders;
        hub.Published();
        store.Run();
    }

    private static Watcher Open(WatchHub hub, WatchOperation watch, long from = 0)
    {
        var watcher = hub.Open(watch, new Revision(from), () => { });
        Assert.Null(watcher.TryTake());
        return watcher;
    }

    private static List<WatchEvent> TakeAll(Watcher watcher)
    {
        List<WatchEvent> events = [];
        while (watcher.TryTake() is { } batch)
            events.AddRange(batch.Events);
        return events;
    }
}
