using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Platform;
using Lutra.Node.Tests.Embedding;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;
using static Lutra.Node.Tests.ColdData.ColdStore;

namespace Lutra.Node.Tests.ColdData;

public sealed class ColdRequestTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Requests_wait_for_the_disk_together_while_cached_keys_are_served(bool writes, bool withPrevious)
    {
        using ManualResetEventSlim writing = new(true), reading = new(true);
        var waiting = 0;
        var files = new StallingFiles(new MemoryDirectory(), writing)
        {
            Opening = file => new ObservedFile(file) { Reading = WaitIfReadAhead },
        };
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            InMemory = true,
            RequestTimeoutMillis = 120_000,
            Tuning = new() { Files = files, Tables = new() { SlowRead = TimeSpan.Zero } },
        });
        await node.WaitUntilReadyAsync();
        using var account = node.Clients.Open("127.0.0.1:1");
        var client = node.As(Caller.Inside).On(account);
        var puts = Enumerable.Range(0, 10).Select(key => new PutOperation(Key(key), Incompressible.Bytes(9000)));
        await client.TransactAsync(new TransactionOperation([], [.. puts], []));

        // A single member checks the keys of writes once its log has lost the first segment. These entries change nothing.
        var filler = new TransactionOperation([], [], [new PutOperation(Key(99), Incompressible.Bytes(1_000_000))]);
        for (var entry = 0; entry < 14; entry++)
            await client.TransactAsync(filler);
        var tables = node.Host.Keyspace.Tables;
        var applied = tables.Applied.Index;
        tables.RequestFlush();
        await Poll.UntilAsync(() => tables.Durable.Index >= applied && node.Host.Writes.ChecksKeys);

        // Caches the blocks that several keys share, and one value.
        for (var key = 0; key < 10; key++)
            await client.RangeAsync(new RangeOperation(KeyRange.Single(Key(key))) { KeysOnly = true });
        await GetAsync(0);

        reading.Reset();
        Task[] cold;
        try
        {
            // Pairs of requests need the same value. Each value has a block of its own, which no background work caches.
            cold = [.. Enumerable.Range(2, 16).Select(at => writes ? RewriteAsync(at / 2) : GetAsync(at / 2))];
            await Poll.UntilAsync(() => Volatile.Read(ref waiting) >= 8 || cold.Any(request => request.IsCompleted));
            await GetAsync(0);
            Assert.DoesNotContain(cold, request => request.IsCompleted);
            Assert.Equal(8, waiting);
        }
        finally
        {
            reading.Set();
        }

        await Task.WhenAll(cold);

        async Task GetAsync(int key) => Assert.Single((await client.RangeAsync(new RangeOperation(KeyRange.Single(Key(key))))).KeyValues);

        async Task RewriteAsync(int key) =>
            await client.PutAsync(new PutOperation(Key(key), default) { IgnoreValue = !withPrevious, ReturnPrevious = withPrevious });

        void WaitIfReadAhead()
        {
            if (reading.IsSet || Thread.CurrentThread.Name != "lutra read-ahead")
                return;
            Interlocked.Increment(ref waiting);
            reading.Wait();
        }
    }

    [Fact]
    public void No_request_keeps_waiting_when_the_node_stops()
    {
        var store = new ColdStore();
        var ahead = new ReadAhead(store.Keyspace.Tables, store.Ready);
        CacheProbe[] probes = [CacheProbes.OfKey(Key(700), long.MaxValue, ValuePart.All)];
        var waiting = ahead.LoadAsync(probes);
        Assert.False(waiting.IsCompleted);

        ahead.Stop();
        Assert.True(waiting.IsCompletedSuccessfully);
        Assert.True(ahead.LoadAsync(probes).IsCompletedSuccessfully);
        store.Keyspace.Dispose();
        Assert.True(ahead.LoadAsync(probes).IsCompletedSuccessfully);
    }
}
