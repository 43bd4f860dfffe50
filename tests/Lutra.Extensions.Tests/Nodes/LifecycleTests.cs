using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class LifecycleTests(RunningStore running)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Calls_before_the_host_runs_wait_for_the_cluster()
    {
        using var replicas = new Replicas(2);
        var node = NodeOf(replicas.Build(0, builder => builder.Configuration["Lutra:RequestTimeout"] = "00:01:00"));
        Task[] calls =
        [
            node.PutAsync("name", "otter").AsTask(), node.GetAsync("name").AsTask(), node.GrantLeaseAsync(60).AsTask(), node.Users.UsersAsync().AsTask(),
            node.RangeAsync(Do.Get("name"), new ReadOptions(Consistency.Local)).AsTask(), node.SnapshotAsync().CountAsync().AsTask(),
            node.PutExpiringAsync(Do.Put("session", "1"), TimeSpan.FromMinutes(1)).AsTask(),
        ];
        Assert.Equal(NodeRole.Waiting, (await node.StatusAsync()).Role);
        Assert.DoesNotContain(calls, call => call.IsCompleted);

        var other = NodeOf(replicas.Build(1));
        await Task.WhenAll(calls);
        Assert.Equal("otter", (await other.GetAsync("name"))!.Text());
    }

    [Fact]
    public async Task A_call_times_out_naming_the_missing_replica_but_a_watch_keeps_waiting()
    {
        using var replicas = new Replicas(2);
        var node = NodeOf(replicas.Build(0, builder => builder.Configuration["Lutra:RequestTimeout"] = "00:00:00.5"));
        await node.StartAsync(CancellationToken.None);
        var watching = node.WatchAsync("doors/").FirstAsync().AsTask();
        var failure = await Assert.ThrowsAsync<LutraException>(() => node.PutAsync("name", "otter").AsTask());
        Assert.Equal(LutraError.Unavailable, failure.Error);
        Assert.Contains(replicas.Addresses[1], failure.Message, StringComparison.Ordinal);

        await replicas.Build(1).StartAsync();
        await watching.WaitAsync(Patience);
        await node.WaitUntilReadyAsync();
        Assert.Equal(0, (await node.RangeAsync(Do.Get("name"), new ReadOptions(Consistency.Local))).Count);
    }

    [Fact]
    public async Task Waiting_calls_fail_with_the_reason_why_the_node_cannot_start()
    {
        using var replicas = new Replicas(1);
        var host = replicas.Build(0, builder => builder.Configuration["Lutra:ClientAddress"] = running.Address);
        var node = NodeOf(host);
        foreach (var call in new[] { node.PutAsync("name", "otter").AsTask(), node.WaitUntilReadyAsync(), node.WatchAsync("doors/").FirstAsync().AsTask(), host.StartAsync() })
            Assert.Contains("another address with ClientAddress", (await Assert.ThrowsAnyAsync<Exception>(() => call.WaitAsync(Patience))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_provider_without_a_host_runs_and_disposes_nodes_and_clients()
    {
        var provider = new ServiceCollection().AddLutraNode(settings => settings.InMemory = true)
            .AddKeyedLutraClient("remote", settings => settings.Endpoints = [running.Address]).BuildServiceProvider();
        ILutraClient[] stores = [provider.GetRequiredService<ILutraClient>(), provider.GetRequiredKeyedService<ILutraClient>("remote")];
        foreach (var store in stores)
            await store.GetAsync("name");
        provider.Dispose();
        foreach (var store in stores)
            Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(() => store.GetAsync("name").AsTask())).Error);
    }

    [Fact]
    public Task Blocking_under_a_synchronization_context_does_not_deadlock() => Task.Factory.StartNew(
        () =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            using var replicas = new Replicas(1);
            var host = replicas.Build(0, builder => builder.Configuration["Lutra:ClientAddress"] = $"localhost:{LoopbackPorts.Next()}");
            using var grpc = running.Connect();
            using var rest = running.Connect(LutraTransport.Rest);
            foreach (var store in new ILutraClient[] { NodeOf(host), grpc, rest })
                UseBlocking(store);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(Patience);

    [Fact]
    public async Task A_caller_that_blocks_when_it_resumes_does_not_hold_up_other_calls()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        for (var round = 0; round < 50; round++)
        {
            var puts = Enumerable.Range(0, 8).Select(_ => node.PutAsync("name", "otter").AsTask()).ToArray();
            Assert.True(await puts[0].ContinueWith(_ => Task.WaitAll(puts, Patience), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default));
        }
    }

    private static LutraNode NodeOf(IHost host) => host.Services.GetRequiredService<LutraNode>();

    private static void UseBlocking(ILutraClient store)
    {
        store.PutAsync("blocking/name", "otter").AsTask().Wait();
        Assert.Equal("otter", store.GetAsync("blocking/name").AsTask().Result!.Text());
        store.Locks.AcquireAsync("blocking/lock").AsTask().Result.DisposeAsync().AsTask().Wait();
        store.StatusAsync().AsTask().Wait();
        var watch = store.WatchAsync("blocking/").GetAsyncEnumerator();
        Assert.True(watch.MoveNextAsync().AsTask().Result);
        watch.DisposeAsync().AsTask().Wait();
    }

    /// <summary>The context of a UI thread that is blocked: nothing that is posted to it runs.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
