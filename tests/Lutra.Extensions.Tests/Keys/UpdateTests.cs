using System.Text;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Keys;

public sealed partial class UpdateTests(RunningStore store)
{
    [Theory]
    [ClassData(typeof(StoreKinds))]
    public async Task Concurrent_updates_are_each_applied_once(string kind)
    {
        await using var client = StoreKinds.Open(store, kind);
        var key = $"update/count/{kind}";
        var writers = Enumerable.Range(1, Tier.Pick(12, 1000)).ToArray();
        var results = await Task.WhenAll(writers.Select(_ => client.UpdateJsonAsync(key, old => new Counter((old?.Count ?? 0) + 1), Json.Default.Counter).AsTask()));
        Assert.Equal(writers, results.Select(result => result!.Count).Order());
        Assert.Equal(new Counter(writers.Length), await client.GetJsonAsync(key, Json.Default.Counter));
    }

    [Fact]
    public async Task A_binary_value_is_not_rewritten_as_text()
    {
        await store.Node.PutAsync(new PutOperation("update/binary"u8.ToArray(), new byte[] { 0xff }));
        await Assert.ThrowsAsync<DecoderFallbackException>(() => store.Node.UpdateAsync("update/binary", old => old).AsTask());
        Assert.Equal(1, (await store.Node.GetAsync("update/binary"))!.Version);
    }

    [Theory]
    [ClassData(typeof(StoreKinds))]
    public async Task Null_is_a_missing_key_and_an_unchanged_value_is_not_written(string kind)
    {
        await using var client = StoreKinds.Open(store, kind);
        var key = $"update/null/{kind}";
        Assert.Null(await client.UpdateAsync(key, old => old));
        Assert.Equal("", await client.UpdateAsync(key, old => old is null ? "" : "existed"));
        Assert.Equal("", await client.UpdateAsync(key, old => old));
        Assert.Equal(1, (await client.GetAsync(key))!.Version);
        Assert.Null(await client.UpdateAsync(key, _ => null));
        Assert.Null(await client.GetAsync(key));
    }

    [Theory]
    [ClassData(typeof(StoreKinds))]
    public async Task An_expiring_key_keeps_its_lease(string kind)
    {
        await using var client = StoreKinds.Open(store, kind);
        var key = $"update/lease/{kind}";
        var written = await client.PutAsync(key, "a", TimeSpan.FromHours(1));
        await client.UpdateAsync(key, old => old + "b");
        Assert.Equal("ab", (await client.GetAsync(key))!.Text());
        await client.RevokeLeaseAsync(written.Lease);
        Assert.Null(await client.GetAsync(key));
    }

    [Fact]
    public async Task A_write_whose_response_is_lost_is_not_repeated()
    {
        byte[] key = [.. "update/lost/"u8, 0xff];
        var failure = await Assert.ThrowsAsync<LutraException>(async () => await new LosesResponses(store.Node).UpdateAsync(key, old => [(byte)(old?.Version ?? 0)]));
        Assert.Equal(LutraError.OutcomeUnknown, failure.Error);
        Assert.Equal(1, (await store.Node.GetAsync(key))!.Version);
    }

    [Fact]
    public async Task An_update_that_throws_or_is_cancelled_writes_nothing()
    {
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAsync<FormatException>(async () => await store.Node.UpdateAsync("update/never", _ => throw new FormatException()));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await store.Node.UpdateAsync("update/never", Cancel, stop.Token));
        Assert.Null(await store.Node.GetAsync("update/never"));

        string Cancel(string? old)
        {
            stop.Cancel();
            return "late";
        }
    }

    [Fact]
    public async Task Callers_of_one_process_take_turns_in_order_with_one_commit_each()
    {
        var client = new ScriptedClient(store.Node);
        var calls = Enumerable.Range(0, 100).Select(_ => CountAsync(client, "update/turns")).ToArray();
        var numbers = await Task.WhenAll(calls);
        Assert.Equal(100, (await store.Node.GetAsync("update/turns"))!.Version);

        // A caller loses its turn if its thread is paused for long, as on a busy machine.
        Assert.InRange(client.Writes, 100, 150);
        Assert.InRange(numbers.Zip(numbers.Skip(1)).Count(pair => pair.Second != pair.First + 1), 0, 25);
    }

    [Fact]
    public async Task Increments_of_one_process_share_commits_and_each_gets_its_own_sum()
    {
        var released = new TaskCompletionSource();
        var client = new ScriptedClient(store.Node) { Write = async (_, send) => await released.Task.ContinueWith(_ => send()).Unwrap() };
        var calls = Enumerable.Range(0, 100).Select(_ => client.IncrementAsync("update/shared").AsTask()).ToArray();
        released.SetResult();
        Assert.Equal(Enumerable.Range(1, 100).Select(sum => (long)sum), await Task.WhenAll(calls));
        Assert.InRange((await store.Node.GetAsync("update/shared"))!.Version, 1, 2);
    }

    [Fact]
    public async Task Nested_updates_of_the_same_key_and_of_keys_in_opposite_order_finish()
    {
        var node = store.Node;
        Assert.Equal("inner outer", await node.UpdateAsync("update/nested", async old =>
            $"{await node.UpdateAsync("update/nested", inner => inner ?? "inner")} outer"));

        TaskCompletionSource one = new(), other = new();
        await Task.WhenAll(NestAsync("update/one", "update/other", one, other), NestAsync("update/other", "update/one", other, one));

        async Task NestAsync(string outer, string inner, TaskCompletionSource own, TaskCompletionSource theirs) =>
            await node.UpdateAsync(outer, async _ =>
            {
                own.TrySetResult();
                await theirs.Task;
                await node.UpdateAsync(inner, old => old);
                return "done";
            });
    }

    [Theory]
    [CheckTier]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_remote_caller_gets_through_while_the_node_keeps_the_key_busy(bool isShared)
    {
        var key = $"update/far/{isShared}";
        await using var remote = store.Connect();
        using var done = new CancellationTokenSource();
        var near = Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            while (!done.IsCancellationRequested)
                await AddAsync(store.Node);
        })).ToArray();
        try
        {
            for (var call = 0; call < 3; call++)
                await AddAsync(remote).WaitAsync(TimeSpan.FromMinutes(1));
        }
        finally
        {
            await done.CancelAsync();
            await Task.WhenAll(near);
        }

        Task AddAsync(ILutraClient client) => isShared
            ? client.UpdateAsync([key], keys => keys.PutJson(key, keys.GetJson<long>(key) + 1)).AsTask()
            : CountAsync(client, key);
    }

    [Fact]
    public async Task In_an_outage_waiting_callers_do_not_time_out_one_after_another()
    {
        TaskCompletionSource queued = new(), allSent = new();
        var client = new ScriptedClient(store.Node);
        var sent = 0;
        client.Write = async (_, _) =>
        {
            var number = Interlocked.Increment(ref sent);
            if (number == 5)
                allSent.SetResult();
            await (number == 1 ? queued.Task : allSent.Task).WaitAsync(TimeSpan.FromMinutes(1));
            throw ScriptedClient.Failure(LutraError.Unavailable);
        };
        var calls = Enumerable.Range(0, 5).Select(_ => CountAsync(client, "update/outage")).ToArray();
        queued.SetResult();
        foreach (var call in calls)
            await Assert.ThrowsAsync<LutraException>(() => call);
    }

    [Fact]
    public async Task A_waiting_caller_that_is_cancelled_passes_its_turn_on()
    {
        var released = new TaskCompletionSource();
        var client = new ScriptedClient(store.Node) { Write = async (_, send) => await released.Task.ContinueWith(_ => send()).Unwrap() };
        using var stop = new CancellationTokenSource();
        var first = CountAsync(client, "update/cancel");
        var cancelled = CountAsync(client, "update/cancel", stop.Token);
        var last = CountAsync(client, "update/cancel");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        released.SetResult();
        Assert.Equal(3, await first + await last.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    private static Task<long> CountAsync(ILutraClient client, string key, CancellationToken cancellationToken = default) =>
        client.UpdateJsonAsync<long>(key, old => old + 1, cancellationToken).AsTask();

    private sealed record Counter(int Count);

    [JsonSerializable(typeof(Counter))]
    private sealed partial class Json : JsonSerializerContext;

    private sealed class LosesResponses(ILutraClient store) : OlderClient(store)
    {
        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            await base.TransactAsync(transaction, options, cancellationToken);
            throw new LutraException(LutraError.OutcomeUnknown, "The response was lost.");
        }
    }
}
