using System.Text;
using Google.Protobuf;
using Lutra.Client;
using Lutra.Node.Backup.Tools;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Nodes;

/// <summary>A member with raised limits of requests, beside one with the defaults and the least memory.</summary>
[CheckTier]
public sealed class RaisedLimitTests : IAsyncDisposable
{
    private const int SizeBytes = 15 * 1024 * 1024;
    private const int Operations = 32_768;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-raised-limits-").FullName;
    private readonly Stack<IAsyncDisposable> started = [];
    private readonly byte[] value = new byte[SizeBytes];

    public RaisedLimitTests() => new Random(1).NextBytes(value);

    public async ValueTask DisposeAsync()
    {
        foreach (var each in started)
            await each.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_member_with_the_defaults_stores_serves_and_saves_what_another_accepts()
    {
        string[] peers = [$"localhost:{LoopbackPorts.Next()}", $"localhost:{LoopbackPorts.Next()}"];
        var member = Options() with { Peers = peers, ListenForPeers = true, ElectionTimeoutMillis = 3000 };
        var raised = await StartAsync(Raised(member) with { Label = "1", Address = peers[0] });
        var lower = await StartAsync(member with { Label = "2", Address = peers[1] });
        await Task.WhenAll(raised.WaitUntilReadyAsync(), lower.WaitUntilReadyAsync());
        await raised.Host.Writes.WaitForFeatureLevelAsync(5, default);
        var put = new PutOperation("large"u8.ToArray(), value);
        var revision = (await raised.PutAsync(put)).Revision;
        await raised.TransactAsync(Puts(Operations));
        await AssertTooLargeAsync(() => lower.PutAsync(put).AsTask());
        await AssertTooLargeAsync(() => lower.TransactAsync(Puts(129)).AsTask());

        using var etcd = new GrpcClient(await ServeAsync(lower));
        using var watch = await etcd.OpenAsync("/etcdserverpb.Watch/Watch");
        var all = ByteString.CopyFrom(0);
        await watch.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = all, RangeEnd = all, StartRevision = revision.Value } });
        List<V3.Event> events = [];
        while (events.Count < 1 + Operations)
            events.AddRange((await watch.ReadAsync<V3.WatchResponse>())!.Events);
        Assert.True(events[0].Kv.Value.Span.SequenceEqual(value));

        var path = Path.Combine(folder, "snapshot");
        await using (var file = File.Create(path))
        {
            await foreach (var piece in lower.SnapshotAsync())
                await file.WriteAsync(piece);
        }

        var directory = Path.Combine(folder, "restored");
        Assert.Equal(1 + Operations, FolderTools.Restore(path, new() { Directory = directory }, _ => { }).Keys);
        var restored = await StartAsync(Options() with { Directory = directory });
        await restored.WaitUntilReadyAsync();
        var page = await restored.RangeAsync(new RangeOperation(KeyRange.Prefix("l"u8.ToArray()), Limit: 1));
        Assert.True(Assert.Single(page.KeyValues).Value.Span.SequenceEqual(value));
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task The_server_of_a_node_has_its_limits_from_the_first_request_on(LutraTransport transport)
    {
        var node = await StartAsync(Raised(Options()) with { TransactionOperationsMax = 10_000 });
        await using var client = new LutraClient(new LutraClientOptions
        {
            Endpoints = [Endpoints.Parse(await ServeAsync(node))],
            Transport = transport,
            Timeout = Timeout,
            AttemptTimeout = Timeout,
        });
        await client.TransactAsync(Puts(10_000));
        await client.PutAsync(new PutOperation("large"u8.ToArray(), value));
        Assert.True((await client.GetAsync("large"))!.Value.Span.SequenceEqual(value));
        await AssertTooLargeAsync(() => client.TransactAsync(Puts(10_001)).AsTask());
        await AssertTooLargeAsync(() => client.PutAsync(new PutOperation("large"u8.ToArray(), new byte[SizeBytes + 1])).AsTask());
    }

    private static TransactionOperation Puts(int count) =>
        new([], [.. Enumerable.Range(0, count).Select(key => new PutOperation(Encoding.UTF8.GetBytes($"k{key}"), "v"u8.ToArray()))], []);

    private static async Task AssertTooLargeAsync(Func<Task> request) =>
        Assert.Equal(LutraError.TooLarge, (await Assert.ThrowsAsync<LutraException>(request)).Error);

    private static LutraNodeOptions Raised(LutraNodeOptions options) =>
        options with { RequestSizeBytesMax = SizeBytes, TransactionOperationsMax = Operations, MemoryLimitBytes = 696 << 20 };

    private LutraNodeOptions Options() =>
        new() { Directory = folder, MemoryLimitBytes = 256 << 20, RequestTimeoutMillis = (int)Timeout.TotalMilliseconds };

    private async Task<LutraNode> StartAsync(LutraNodeOptions options)
    {
        var node = await LutraNode.StartAsync(options);
        started.Push(node);
        return node;
    }

    private async Task<string> ServeAsync(LutraNode node)
    {
        var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0", ClassifyTimeout = Timeout });
        started.Push(server);
        return $"127.0.0.1:{server.Address.Port}";
    }
}
