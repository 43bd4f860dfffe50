using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Caching;

public sealed class PutBatchTests(RunningStore store)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Concurrent_sets_share_transactions_and_go_alone_if_those_are_refused(bool refuses)
    {
        var client = new ObservedClient(store.Node, refuses);
        var cache = CacheOf(client, TimeProvider.System);

        // Which sets meet depends on the scheduler. Each key is set twice at once.
        var round = 0;
        await Poll.UntilAsync(async () =>
        {
            string[] keys = [.. Enumerable.Range(0, 200).Select(at => $"{round}/{at % 10}/{at / 20}")];
            round++;
            await Task.WhenAll(keys.Select(key => cache.SetStringAsync(key, key)));
            Assert.Equal(keys, await Task.WhenAll(keys.Select(key => cache.GetStringAsync(key))));
            return client.HasSeenTransaction;
        });
    }

    [Fact]
    public async Task Sets_gather_behind_two_stalled_writes_and_those_not_cancelled_go_together_after_a_moment()
    {
        var (client, time) = (new StallingClient(store.Node), new FakeTimeProvider());
        var cache = CacheOf(client, time);
        _ = cache.SetStringAsync("first", "1");
        await Poll.UntilAsync(() => client.Puts == 1);
        _ = cache.SetStringAsync("second", "2");
        await Poll.UntilAsync(() => client.Puts == 2);

        var third = cache.SetStringAsync("third", "3");
        await store.Node.PutAsync($"{Guid.NewGuid()}", "meanwhile");
        var fourth = cache.SetStringAsync("fourth", "4");
        using var cancellation = new CancellationTokenSource();
        var cancelled = cache.SetStringAsync("cancelled", "5", cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        time.Advance(TimeSpan.FromMilliseconds(5));

        await Poll.UntilAsync(() => client.Puts > 2 || (third.IsCompleted && fourth.IsCompleted));
        Assert.Equal((2, "3", "4"), (client.Puts, await cache.GetStringAsync("third"), await cache.GetStringAsync("fourth")));
        Assert.Null(await cache.GetStringAsync("cancelled"));
    }

    private static IDistributedCache CacheOf(ILutraClient client, TimeProvider time) => new ServiceCollection()
        .AddSingleton(client).AddSingleton(time).AddLutraCache(options => options.Prefix = $"{Guid.NewGuid()}/")
        .BuildServiceProvider().GetRequiredService<IDistributedCache>();

    /// <summary>Single puts never end; transactions do.</summary>
    private sealed class StallingClient(ILutraClient store) : OlderClient(store)
    {
        private int puts;

        public int Puts => Volatile.Read(ref puts);

        public override ValueTask<PutResult> PutAsync(
            PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref puts);
            return new(new TaskCompletionSource<PutResult>().Task);
        }
    }

    private sealed class ObservedClient(ILutraClient store, bool refuses) : OlderClient(store)
    {
        public bool HasSeenTransaction { get; private set; }

        public override ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            HasSeenTransaction = true;
            Assert.Distinct(transaction.Then);
            return refuses
                ? throw new LutraException(LutraError.TooLarge, "This store takes no transactions.")
                : base.TransactAsync(transaction, options, cancellationToken);
        }
    }
}
