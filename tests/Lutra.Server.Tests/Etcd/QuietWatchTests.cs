using Lutra.Client;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Watches;
using Lutra.Protocol.Http;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>A watch whose key has not changed since before the last compaction can resume.</summary>
public sealed class QuietWatchTests : IAsyncLifetime
{
    private const string Watch = "/etcdserverpb.Watch/Watch";

    private static readonly WatchOperation Quiet = new(KeyRange.Single("quiet"u8.ToArray()));
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private LutraNode node = null!;

    public async ValueTask InitializeAsync()
    {
        node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, RequestTimeoutMillis = 120_000 });
        await node.WaitUntilReadyAsync();
    }

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stopping_server_notifies_only_the_quiet_watch_and_only_in_a_compacted_store(bool compacts)
    {
        await using var server = await ServeAsync();
        using var client = new GrpcClient(UrlOf(server).Authority);
        using var stream = await client.OpenAsync(Watch);
        await CreateAsync(stream, new() { Key = EtcdNode.Bytes("busy"), WatchId = 1 });
        await CreateAsync(stream, new() { Key = EtcdNode.Bytes("quiet"), WatchId = 2 });
        var revision = (await node.PutAsync("busy", "")).Revision;
        Assert.Single((await stream.ReadAsync<V3.WatchResponse>())!.Events);
        if (compacts)
            await node.CompactAsync(revision);

        // The response shows that the write has been dispatched to both watches.
        await Poll.UntilAsync(async () => (await node.ReportAsync(Timeout)).State!.WatchesBehind == 0);
        await stream.SendAsync(new V3.WatchRequest { ProgressRequest = new() });
        stream.CloseSending();
        await stream.ReadAsync<V3.WatchResponse>();

        await server.StopAsync();
        if (compacts)
        {
            var last = (await stream.ReadAsync<V3.WatchResponse>())!;
            Assert.Equal((2, revision.Value, 0), (last.WatchId, last.Header.Revision, last.Events.Count));
        }

        Assert.Null(await stream.ReadAsync<V3.WatchResponse>());
        Assert.Equal("etcdserver: server stopped", stream.End.Message);
    }

    [Fact]
    public async Task Progress_overtakes_neither_a_queued_event_nor_a_dropped_one()
    {
        var hub = new WatchHub(node.Host.Keyspace, new IdleScheduler(), watchesMax: 1, new WatchTuning());
        var watcher = hub.Open(Quiet, Revision.None, static () => { });
        Assert.Null(watcher.TryTake());
        hub.Step();
        var before = (await node.PutAsync("other", "")).Revision;
        await node.PutAsync("quiet", "");
        await WriteAndCompactAsync();
        hub.Step();

        Assert.Equal((before, Revision.None), (watcher.FinalProgress(), watcher.TakeProgressAfterCompaction()));
        hub.End();
        Assert.Equal(Revision.None, watcher.FinalProgress());
    }

    [Fact]
    public async Task Each_compaction_is_followed_by_progress()
    {
        await using var server = await ServeAsync();
        using var client = new GrpcClient(UrlOf(server).Authority);
        using var stream = await client.OpenAsync(Watch, (LutraHeaders.GrpcClient, "1"));
        await CreateAsync(stream, new() { Key = EtcdNode.Bytes("quiet"), ProgressNotify = true });
        using var timeout = new CancellationTokenSource(Timeout);
        await using var embedded = node.WatchAsync(Quiet with { ProgressEvery = TimeSpan.FromDays(1) }).GetAsyncEnumerator(timeout.Token);
        await embedded.MoveNextAsync();

        // Periodic notifications alone would take longer than the timeout.
        for (var round = 0; round < 10; round++)
        {
            var compacted = await WriteAndCompactAsync();
            await embedded.MoveNextAsync();
            Assert.Equal(new WatchBatch(compacted, []), embedded.Current);
            await Poll.UntilAsync(async () => (await stream.ReadAsync<V3.WatchResponse>())!.Header.Revision == compacted.Value);
        }
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    [InlineData(null)]
    public async Task A_caller_gets_no_progress_unless_it_asks(LutraTransport? transport)
    {
        await using var server = await ServeAsync();
        await using var remote = new LutraClient(
            new LutraClientOptions { Endpoints = [UrlOf(server)], Transport = transport ?? default, Timeout = Timeout });
        ILutraClient client = transport is null ? node : remote;
        await using var watch = client.WatchAsync(Quiet).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        var next = watch.MoveNextAsync().AsTask();
        for (var round = 0; round < 10; round++)
            await WriteAndCompactAsync();
        await node.PutAsync("quiet", "");
        await next.WaitAsync(Timeout);
        Assert.Single(watch.Current.Events);
    }

    private static async Task CreateAsync(GrpcStream stream, V3.WatchCreateRequest request)
    {
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = request });
        Assert.True((await stream.ReadAsync<V3.WatchResponse>())!.Created);
    }

    private static Uri UrlOf(LutraServer server) => new($"http://127.0.0.1:{server.Address.Port}");

    private Task<LutraServer> ServeAsync() => LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0" });

    private async Task<Revision> WriteAndCompactAsync()
    {
        var revision = (await node.PutAsync("other", "")).Revision;
        await node.CompactAsync(revision);
        return revision;
    }
}
