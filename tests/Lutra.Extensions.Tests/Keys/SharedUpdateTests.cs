using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Keys;

public sealed class SharedUpdateTests(RunningStore store)
{
    private readonly string folder = $"shared/{Guid.NewGuid():N}/";

    private string Hot => folder + "hot";

    [Fact]
    public async Task Transfers_of_several_processes_are_atomic_and_each_applied_once()
    {
        await using ILutraClient node = StoreKinds.Open(store, "node"), grpc = store.Connect(), rest = StoreKinds.Open(store, "rest");
        ILutraClient[] clients = [node, grpc, rest];
        var numbers = await Task.WhenAll(Enumerable.Range(0, 600).Select(at => PayAsync(clients[at % 3], $"{folder}{at % 200}")));
        Assert.Equal(Enumerable.Range(1, 600), numbers.Order());
        Assert.Equal(0, await node.ListAsync(folder).Select(account => account.Json<int>()).SumAsync());
    }

    [Fact]
    public async Task Callers_that_wait_for_a_key_share_one_commit()
    {
        var (client, release) = await BusyClientAsync();
        var waiting = Enumerable.Range(0, 50).Select(at => PayAsync(client, $"{folder}{at}")).ToArray();
        release();
        Assert.Equal(Enumerable.Range(2, 50), await Task.WhenAll(waiting));
        Assert.Equal(2, (await store.Node.GetAsync(Hot))!.Version);
    }

    [Fact]
    public async Task An_exception_a_cancellation_a_denied_key_and_a_large_value_each_fail_only_their_caller()
    {
        var (client, release) = await BusyClientAsync();
        client.Write = (write, send) => ScriptedClient.Puts(write, "denied") ? throw ScriptedClient.Failure(LutraError.Denied) : send();
        using var stop = new CancellationTokenSource();
        var before = PayAsync(client, folder + "ann");
        var throwing = client.UpdateAsync([Hot], keys => { keys.Delete(Hot); throw new FormatException(); }).AsTask();
        var cancelled = client.UpdateAsync([Hot], keys => keys.Delete(Hot), stop.Token).AsTask();
        var denied = PayAsync(client, folder + "denied");
        var large = client.UpdateAsync([Hot], keys => keys.Put(Hot, new byte[2 * LutraLimits.RequestSizeBytesMax])).AsTask();
        var after = PayAsync(client, folder + "bob");
        var seenBytes = 0;
        var reader = client.UpdateAsync([Hot], keys => seenBytes = Math.Max(seenBytes, keys.GetBytes(Hot)!.Length)).AsTask();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        release();

        Assert.Equal((2, 3, 1), (await before, await after, await reader));
        await Assert.ThrowsAsync<FormatException>(() => throwing);
        Assert.Equal(LutraError.Denied, (await Assert.ThrowsAsync<LutraException>(() => denied)).Error);
        Assert.Equal(LutraError.TooLarge, (await Assert.ThrowsAsync<LutraException>(() => large)).Error);
        Assert.Equal("3", (await store.Node.GetAsync(Hot))!.Text());
    }

    [Fact]
    public async Task An_unknown_outcome_reaches_every_caller_of_the_commit()
    {
        var (client, release) = await BusyClientAsync();
        client.Write = async (_, send) =>
        {
            await send();
            throw ScriptedClient.Failure(LutraError.OutcomeUnknown);
        };
        Task[] calls = [PayAsync(client, folder + "ann"), client.UpdateAsync([Hot], keys => keys.Get(Hot)).AsTask()];
        release();
        foreach (var call in calls)
            Assert.Equal(LutraError.OutcomeUnknown, (await Assert.ThrowsAsync<LutraException>(() => call)).Error);
        Assert.Equal("2", (await store.Node.GetAsync(Hot))!.Text());
    }

    [Fact]
    public async Task A_key_that_was_only_read_is_compared_too()
    {
        var client = new ScriptedClient(store.Node);
        client.Write = async (_, send) =>
        {
            await store.Node.TryAddAsync(folder + "closed", "yes");
            return await send();
        };
        await client.UpdateAsync([Hot, folder + "closed"], keys => keys.Put(Hot, keys.Get(folder + "closed") ?? "no"));
        Assert.Equal(("yes", 2), ((await store.Node.GetAsync(Hot))!.Text(), client.Writes));
    }

    [Fact]
    public async Task A_key_keeps_its_lease_unless_it_was_deleted_and_an_unchanged_one_is_not_written()
    {
        var written = await store.Node.PutAsync(Hot, "a", TimeSpan.FromHours(1));
        await store.Node.UpdateAsync([Hot], keys => keys.Put(Hot, "b"));
        await store.Node.UpdateAsync([Hot], keys => keys.Put(Hot, "b"));
        Assert.Equal((2, written.Lease), await VersionAndLeaseAsync());
        await store.Node.UpdateAsync([Hot], keys => keys.Put(Hot, keys.Delete(Hot) ? "b" : "was missing"));
        Assert.Equal((3, 0), await VersionAndLeaseAsync());
        Assert.True(await store.Node.UpdateAsync([Hot], keys => keys.Delete(Hot)));
        Assert.Null(await store.Node.GetAsync(Hot));

        async Task<(long, long)> VersionAndLeaseAsync() => await store.Node.GetAsync(Hot) is { } key ? (key.Version, key.Lease) : default;
    }

    [Fact]
    public async Task A_function_runs_in_the_context_of_its_caller()
    {
        var (client, release) = await BusyClientAsync();
        var tenant = new AsyncLocal<string> { Value = "ann" };
        var call = client.UpdateAsync([Hot], _ => tenant.Value).AsTask();
        release();
        Assert.Equal("ann", await call);
    }

    [Fact]
    public async Task Mistakes_are_refused()
    {
        var node = store.Node;
        await Assert.ThrowsAsync<ArgumentException>(async () => await node.UpdateAsync([Hot], keys => keys.Get("other")));
        await Assert.ThrowsAsync<ArgumentException>(async () => await node.UpdateAsync([], _ => 1));
        await Assert.ThrowsAsync<ArgumentException>(async () => await await node.UpdateAsync([Hot], async _ => await Task.Yield()));
        var escaped = await node.UpdateAsync([Hot], keys => keys);
        Assert.Throws<InvalidOperationException>(() => escaped.Put(Hot, "late"));
        var nested = await node.UpdateAsync([Hot], _ => new { Call = node.UpdateAsync([Hot], _ => 1).AsTask() });
        await Assert.ThrowsAsync<InvalidOperationException>(() => nested.Call);
    }

    private Task<int> PayAsync(ILutraClient client, string from) => client.UpdateAsync([from, Hot], keys =>
    {
        keys.PutJson(from, keys.GetJson<int>(from) - 1);
        keys.PutJson(Hot, keys.GetJson<int>(Hot) + 1);
        return keys.GetJson<int>(Hot);
    }).AsTask();

    /// <summary>A client whose first payment is being committed, so that further calls wait for the next round.</summary>
    private async Task<(ScriptedClient Client, Action Release)> BusyClientAsync()
    {
        TaskCompletionSource sending = new(), released = new();
        var client = new ScriptedClient(store.Node)
        {
            Write = async (_, send) =>
            {
                sending.TrySetResult();
                await released.Task;
                return await send();
            },
        };
        _ = PayAsync(client, folder + "first");
        await sending.Task;
        return (client, released.SetResult);
    }
}
