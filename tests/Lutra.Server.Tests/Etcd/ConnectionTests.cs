using Lutra.Server.Tests.Http2;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>How an HTTP/2 connection is kept alive and closed.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ConnectionTests : IAsyncLifetime
{
    private const string Watch = "/etcdserverpb.Watch/Watch";
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-connections-").FullName;
    private ServedNode? served;

    private ServedNode Served => served!;

    public async ValueTask InitializeAsync()
    {
        served = new ServedNode();
        await served.StartAsync(folder);
        await served.Node.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await served!.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Every_ping_is_answered()
    {
        using var connection = await RawHttp2.ConnectAsync(Served.Address);
        for (byte number = 0; number < 100; number++)
            await connection.SendAsync(RawHttp2.Ping, 0, 0, [number, 2, 3, 4, 5, 6, 7, 8]);
        for (byte number = 0; number < 100; number++)
        {
            var pong = (await connection.NextAsync(RawHttp2.Ping))!.Value;
            Assert.Equal((1, number), (pong.Flags, pong.Payload[0]));
        }
    }

    [Fact]
    public async Task A_stopping_server_sends_goaway_in_two_steps_and_closes_the_connection()
    {
        using var connection = await RawHttp2.ConnectAsync(Served.Address);
        Assert.NotNull(await connection.NextAsync(RawHttp2.Settings));
        var stopping = Served.Server.StopAsync();
        var first = (await connection.NextAsync(RawHttp2.GoAway))!.Value.Payload;
        Assert.Equal((int.MaxValue, 0), (Frames.NumberAt(first), Frames.NumberAt(first, 4)));
        await connection.SendAsync(RawHttp2.Ping, 1, 0, (await connection.NextAsync(RawHttp2.Ping))!.Value.Payload);
        var last = (await connection.NextAsync(RawHttp2.GoAway))!.Value.Payload;
        Assert.Equal(new byte[8], last);
        Assert.Null(await connection.NextAsync(RawHttp2.GoAway));
        await stopping;
    }

    [Fact]
    public async Task Streams_end_as_unavailable_when_the_server_stops()
    {
        using var client = new GrpcClient(Served.Address);
        using var watch = await client.OpenAsync(Watch);
        await watch.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("a") } });
        Assert.True((await watch.ReadAsync<V3.WatchResponse>())!.Created);
        using var keeping = await client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive");
        await keeping.SendAsync(new V3.LeaseKeepAliveRequest { ID = 5 });
        Assert.NotNull(await keeping.ReadAsync<V3.LeaseKeepAliveResponse>());
        var stopping = Served.Server.StopAsync();
        await EndsAsync(watch);
        await EndsAsync(keeping);
        await stopping;

        static async Task EndsAsync(GrpcStream stream)
        {
            Assert.Null(await stream.ReadAsync<V3.WatchResponse>());
            Assert.Equal((14, "etcdserver: server stopped"), (stream.End.Status, stream.End.Message));
        }
    }

    [Fact]
    [CheckTier]
    public async Task A_connection_carries_two_thousand_calls_and_cancelled_calls_free_their_stream()
    {
        const int Streams = 2000, OpenedAtOnce = 100;
        using var client = new GrpcClient(Served.Address);
        for (var round = 0; round < 2; round++)
        {
            // In groups, so that none waits until all others are open.
            var opened = new List<GrpcStream>();
            while (opened.Count < Streams)
                opened.AddRange(await Task.WhenAll(Enumerable.Range(0, OpenedAtOnce).Select(_ => WatchAsync(client))));
            var put = await client.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes("all of them") });
            foreach (var stream in opened)
                Assert.Equal(put.Header.Revision, (await stream.ReadAsync<V3.WatchResponse>())!.Events.Single().Kv.ModRevision);
            foreach (var stream in opened)
                stream.Dispose();
            await Poll.UntilAsync(async () => (await Served.Node.ReportAsync(TimeSpan.FromMinutes(2))).State!.Watches == 0);
        }

        static async Task<GrpcStream> WatchAsync(GrpcClient client)
        {
            var stream = await client.OpenAsync(Watch);
            await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("all of them") } });
            Assert.True((await stream.ReadAsync<V3.WatchResponse>())!.Created);
            return stream;
        }
    }

    [Fact]
    [CheckTier]
    public async Task K02_a_slow_reader_delays_nobody_and_misses_nothing()
    {
        const int Changes = 200, Watches = 20;
        var value = Google.Protobuf.ByteString.CopyFrom(new byte[64 * 1024]);
        using var client = new GrpcClient(Served.Address);
        using var slow = await client.OpenAsync(Watch);
        using var quick = await client.OpenAsync(Watch);
        foreach (var stream in new[] { slow, quick })
        {
            for (var number = 0; number < (stream == slow ? Watches : 1); number++)
            {
                await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("large") } });
                Assert.True((await stream.ReadAsync<V3.WatchResponse>())!.Created);
            }
        }

        var before = Environment.WorkingSet;
        for (var number = 0; number < Changes; number++)
            await client.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes("large"), Value = value });
        await HearAsync(quick, 1, Changes);

        // Twenty watches of twelve megabytes each that nobody reads. The queued data are bounded.
        Assert.True(Environment.WorkingSet - before < 200L * 1024 * 1024, $"{(Environment.WorkingSet - before) / 1024 / 1024} MiB more");
        await HearAsync(slow, Watches, Changes);
    }

    private static async Task HearAsync(GrpcStream stream, int watches, int changes)
    {
        var heard = new long[watches];
        var last = new long[watches];
        for (var left = watches * changes; left > 0;)
        {
            var response = (await stream.ReadAsync<V3.WatchResponse>())!;
            foreach (var change in response.Events)
            {
                Assert.True(change.Kv.ModRevision == last[response.WatchId] + 1 || last[response.WatchId] == 0);
                last[response.WatchId] = change.Kv.ModRevision;
                heard[response.WatchId]++;
                left--;
            }
        }

        Assert.All(heard, count => Assert.Equal(changes, count));
    }
}
