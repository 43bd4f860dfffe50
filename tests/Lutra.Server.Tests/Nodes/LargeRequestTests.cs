using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Nodes;

public sealed class LargeRequestTests : IDisposable
{
    private const int Large = 1024 * 1024;
    private const string Raw = "Content-Type: application/octet-stream\r\n";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-large-requests-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Large_requests_beyond_the_nodes_memory_are_refused_before_they_are_read()
    {
        await using var served = new ServedNode();
        await served.StartAsync(folder, requestTimeoutMillis: 3000, requestBytesMax: 5 * Large);
        await served.Node.WaitUntilReadyAsync();
        var port = served.Server.Address.Port;

        using var other = await served.Node.Clients.Embedded.ReserveRequestAsync(Large, CancellationToken.None);
        using var etcd = new GrpcClient(served.Address);
        var put = new V3.PutRequest { Key = ByteString.CopyFromUtf8("refused"), Value = ByteString.CopyFrom(new byte[Large]) };
        var overGrpc = etcd.TryAsync("/etcdserverpb.KV/Put", put);
        var refused = await RawHttp.SendAsync(port, "PUT", "/key/refused", Raw, new byte[Large]);
        Assert.Equal((503, "overloaded"), (refused.Status, refused.Json.GetProperty("code").GetString()));
        Assert.Equal("etcdserver: too many requests", (await overGrpc).Message);
        Assert.Equal(200, (await RawHttp.SendAsync(port, "PUT", "/key/small", Raw, new byte[100])).Status);

        other.Dispose();
        Assert.Equal(200, (await RawHttp.SendAsync(port, "PUT", "/key/refused", Raw, new byte[Large])).Status);
    }

    [Theory]
    [CheckTier]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stalled_upload_is_refused_only_if_another_needs_its_memory(bool anotherWaits)
    {
        await using var served = new ServedNode();
        await served.StartAsync(folder, requestBytesMax: 5 * Large);
        await served.Node.WaitUntilReadyAsync();
        var port = served.Server.Address.Port;

        // The node asks for the body once it has reserved memory for it.
        using var socket = await RawHttp.DialAsync(port);
        await using var slow = new NetworkStream(socket);
        await slow.WriteAsync(Encoding.ASCII.GetBytes($"PUT /key/slow HTTP/1.1\r\nHost: a\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: {Large}\r\n{Raw}\r\n"));
        using var lines = new StreamReader(slow, leaveOpen: true);
        Assert.Equal("HTTP/1.1 100 Continue", await lines.ReadLineAsync());

        // Kestrel hangs up on clients that send next to nothing.
        await slow.WriteAsync(new byte[Large / 2]);
        Assert.Equal(200, (await RawHttp.SendAsync(port, "PUT", "/key/other", Raw, new byte[anotherWaits ? Large : 100])).Status);
        Assert.Equal(anotherWaits ? 1 : 0, served.Node.Clients.Dropped.Value);
        if (!anotherWaits)
            await slow.WriteAsync(new byte[Large / 2]);
        Assert.Equal("", await lines.ReadLineAsync());
        Assert.Equal(anotherWaits ? "HTTP/1.1 503 Service Unavailable" : "HTTP/1.1 200 OK", await lines.ReadLineAsync());
    }

    [Fact]
    public async Task Large_requests_and_answers_of_one_connection_take_turns()
    {
        await using var served = new ServedNode();
        await served.StartAsync(folder, requestTimeoutMillis: 60_000, requestBytesMax: 5 * Large);
        await served.Node.WaitUntilReadyAsync();
        using var etcd = new GrpcClient(served.Address);
        var puts = Enumerable.Range(0, 10).Select(number => etcd.TryAsync(
            "/etcdserverpb.KV/Put", new V3.PutRequest { Key = ByteString.CopyFromUtf8($"{number}"), Value = ByteString.CopyFrom(new byte[Large]) }));
        Assert.All(await Task.WhenAll(puts), put => Assert.Equal((0, ""), (put.Status, put.Message)));

        var reads = Enumerable.Range(0, 10).Select(number => etcd.CallAsync<V3.RangeResponse>(
            "/etcdserverpb.KV/Range", new V3.RangeRequest { Key = ByteString.CopyFromUtf8($"{number}") }));
        Assert.All(await Task.WhenAll(reads), read => Assert.Equal(Large, Assert.Single(read.Kvs).Value.Length));

        // Ranges of smaller values are encoded while they are read.
        for (var number = 0; number < 16; number++)
            await etcd.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = ByteString.CopyFromUtf8($"part {number}"), Value = ByteString.CopyFrom(new byte[Large / 16]) });
        var ranges = Enumerable.Range(0, 10).Select(_ => etcd.CallAsync<V3.RangeResponse>(
            "/etcdserverpb.KV/Range", new V3.RangeRequest { Key = ByteString.CopyFromUtf8("part "), RangeEnd = ByteString.CopyFromUtf8("part!") }));
        Assert.All(await Task.WhenAll(ranges), range => Assert.Equal(Large, range.Kvs.Sum(found => found.Value.Length)));
    }
}
