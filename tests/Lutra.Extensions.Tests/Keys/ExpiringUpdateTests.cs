using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>Counters and updates that create their keys with a time to live.</summary>
public sealed class ExpiringUpdateTests : IAsyncLifetime
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider time = new();
    private LutraNode node = null!;

    public async ValueTask InitializeAsync() => node = await LutraNode.StartInMemoryAsync(time);

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData("increment")]
    [InlineData("update")]
    [InlineData("update of keys")]
    public async Task A_counter_expires_a_fixed_time_after_its_creation_in_every_period(string form)
    {
        for (var period = 0; period < 3; period++)
        {
            Assert.Equal(1, await CountAsync(node, form, Minute));
            time.Advance(Minute * 0.9);
            Assert.Equal(2, await CountAsync(node, form, Minute));
            time.Advance(Minute * 0.1);
            Assert.Null(await node.GetAsync("count"));
        }
    }

    [Theory]
    [InlineData("increment")]
    [InlineData("update of keys")]
    public async Task Competing_callers_leave_one_lease_and_lose_no_count(string form)
    {
        ILutraClient[] processes = [node, new OlderClient(node), new OlderClient(node)];
        var counts = await Task.WhenAll(Enumerable.Range(0, 30).Select(call => CountAsync(processes[call % 3], form, Minute)));

        Assert.Equal(Enumerable.Range(1, 30), counts.Order().Select(count => (int)count));
        Assert.Equal((await node.GetAsync("count"))!.Lease, Assert.Single(await node.LeasesAsync()));
    }

    [Fact]
    public async Task In_a_shared_commit_the_caller_that_creates_the_key_decides_its_expiry()
    {
        var reading = new TaskCompletionSource();
        var client = new InterruptedClient(node, transaction: 1, () => reading.Task);
        var blocker = client.UpdateAsync(["count"], keys => keys.Exists("count"));
        Task[] sharing = [CountAsync(client, "update of keys", Minute), CountAsync(client, "update of keys", 60 * Minute)];
        reading.SetResult();
        await blocker;
        await Task.WhenAll(sharing);

        Assert.Equal(("2", 1), ((await node.GetAsync("count"))!.Text(), (await node.GetAsync("count"))!.Version));
        time.Advance(Minute);
        Assert.Null(await node.GetAsync("count"));
    }

    [Fact]
    public async Task A_lease_that_expires_before_the_commit_is_replaced()
    {
        var client = new InterruptedClient(node, transaction: 1, () => Task.Run(() => time.Advance(Minute)));
        Assert.Equal(1, await client.IncrementAsync("count", Minute));
        Assert.Equal((await node.GetAsync("count"))!.Lease, Assert.Single(await node.LeasesAsync()));
    }

    [Theory]
    [InlineData("increment")]
    [InlineData("update of keys")]
    public async Task An_existing_key_stays_without_an_expiry_but_the_time_must_still_be_valid(string form)
    {
        await node.IncrementAsync("count", 5, default);
        Assert.Equal(6, await CountAsync(node, form, Minute));
        Assert.Equal(0, (await node.GetAsync("count"))!.Lease);
        var refused = await Assert.ThrowsAsync<LutraException>(() => CountAsync(node, form, TimeSpan.Zero));
        Assert.Equal(LutraError.InvalidArgument, refused.Error);
    }

    private static async Task<long> CountAsync(ILutraClient client, string form, TimeSpan timeToLive) => form switch
    {
        "increment" => await client.IncrementAsync("count", timeToLive),
        "update" => (await client.UpdateAsync("count", old => $"{old}x", timeToLive))!.Length,
        _ => await client.UpdateAsync(["count"], Add, timeToLive),
    };

    private static long Add(KeyUpdate keys)
    {
        keys.PutJson("count", keys.GetJson<long>("count") + 1);
        return keys.GetJson<long>("count");
    }

    /// <summary>Runs something just before its nth transaction.</summary>
    private sealed class InterruptedClient(ILutraClient store, int transaction, Func<Task> interrupt) : OlderClient(store)
    {
        private int transactions;

        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation operation, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            if (Interlocked.Increment(ref transactions) == transaction)
                await interrupt();
            return await base.TransactAsync(operation, options, cancellationToken);
        }
    }
}
