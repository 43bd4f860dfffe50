using System.Runtime.CompilerServices;
using Lutra.Extensions.Tests.Support;
using Lutra.Server;

namespace Lutra.Extensions.Tests.Caching;

public sealed class LayeredCacheTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_computation_sees_earlier_invalidations_in_caches_and_views_whose_watches_lag(bool isPage)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var client = new LaggingClient(node);
        await using CacheReplica lagging = new(client), other = new(node);
        await node.PutAsync("prices/otter", "old");
        await using var view = await client.ViewAsync("prices/");
        await lagging.Pages.GetAsync("page", default);
        await lagging.GetAsync("inner", "old");

        client.Lag();
        await node.PutAsync("prices/otter", "new");
        await other.Values.RemoveAsync("inner");
        if (isPage)
            Assert.Null(await lagging.Pages.GetAsync("page", default));
        Assert.Equal("new new", await (isPage ? ComputeAsync(default) : lagging.Values.GetOrCreateAsync("outer", ComputeAsync)));

        async ValueTask<string> ComputeAsync(CancellationToken _) => $"{view["otter"]} {await lagging.GetAsync("inner", "new")}";
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_miss_after_an_invalidation_does_not_scan_the_views(bool isRemote)
    {
        var address = $"localhost:{LoopbackPorts.Next()}";
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });
        await using var remote = PatientClient.Connect(address);
        var client = new LaggingClient(isRemote ? remote : node);
        await using var replica = new CacheReplica(client);
        await using var view = await client.ViewAsync("prices/");
        for (var round = 0; round < 40; round++)
        {
            await replica.Values.RemoveAsync("key");
            Assert.Equal(round, await replica.GetAsync("key", round));
        }

        // On a busy machine, some progress comes too late.
        Assert.InRange(client.Scans, 0, 20);
    }

    /// <summary>Holds its watches back until somebody asks whether they have missed a change.</summary>
    private sealed class LaggingClient(ILutraClient store) : OlderClient(store)
    {
        private volatile TaskCompletionSource? asked;

        public int Scans { get; private set; }

        public void Lag() => asked = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ValueTask<RangeResult> RangeAsync(
            RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default)
        {
            if (range.MinModRevision != default)
            {
                Scans++;
                asked?.TrySetResult();
            }

            return base.RangeAsync(range, options, cancellationToken);
        }

        public override async IAsyncEnumerable<WatchBatch> WatchAsync(
            WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            await foreach (var batch in base.WatchAsync(watch, cancellationToken))
            {
                await (asked?.Task ?? Task.CompletedTask).WaitAsync(cancellationToken);
                yield return batch;
            }
        }
    }
}
