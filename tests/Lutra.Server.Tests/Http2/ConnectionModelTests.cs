using Google.Protobuf;
using Lutra.Node.Admission;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Transport.Http2;
using static Lutra.Server.Tests.Http2.Frames;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Http2;

/// <summary>Whatever a client does on a connection, the node ends up holding nothing for it, and the connection still works.</summary>
public sealed class ConnectionModelTests : IAsyncLifetime
{
    private const int LargeBytes = 150_000;

    private readonly string directory = Directory.CreateTempSubdirectory("lutra-connection-model-").FullName;
    private LutraNode node = null!;
    private LutraServer server = null!;
    private RawHttp2 connection = null!;
    private ModelClient client = null!;

    public static TheoryData<int> Rounds => [.. Enumerable.Range(1, Tier.Pick(3, full: 200))];

    private ClientAccounts Accounts => node.Clients;

    public async ValueTask InitializeAsync()
    {
        node = await LutraNode.StartAsync(new() { Directory = directory, SegmentSizeBytes = 4 << 20, MemoryLimitBytes = 256 << 20, RequestTimeoutMillis = 120_000 });
        server = await LutraServer.StartAsync(node, new() { Address = "127.0.0.1:0" });
        await node.WaitUntilReadyAsync();
        await node.PutAsync("large", new string('x', LargeBytes));
        connection = await RawHttp2.ConnectAsync($"127.0.0.1:{server.Address.Port}");
        client = new ModelClient(connection);
        await client.ReadAsync();
    }

    public async ValueTask DisposeAsync()
    {
        connection.Dispose();
        await server.DisposeAsync();
        await node.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Rounds))]
    public async Task Random_interleavings_leave_nothing_behind(int round)
    {
        var seed = Seeded.Seed(round);
        var random = new Random(seed);
        List<(ModelClient.Exchange Exchange, string Outcome, int BytesMin)> expected = [OpenAny(random)];
        for (var step = 0; step < 3000; step++)
        {
            var recent = client.Exchanges[^random.Next(1, Math.Min(12, client.Exchanges.Count + 1))];
            switch (random.Next(100))
            {
                case < 10: expected.Add(OpenAny(random)); break;
                case < 65: client.SendData(recent, random.Next(2) == 0 ? random.Next(1, 10) : 16_000, (byte)(random.Next(2) * random.Next(256))); break;
                case < 72: client.Cancel(recent); break;
                case < 75: client.SetInitialWindow(random.Next(2) * random.Next(100_000)); break;
                case < 88: client.Widen(random.Next(2) == 0 ? null : recent, random.Next(1, 40_000)); break;
                case < 96: await client.FlushAsync(); break;
                default: await client.ReadAsync(); break;
            }
        }

        foreach (var (watch, _, _) in expected.Where(one => one.Outcome == "cancelled"))
            client.Cancel(watch);
        await FinishAsync();
        Assert.All(expected.Where(one => one.Exchange.Outcome != "cancelled"), one =>
        {
            Assert.Equal(one.Outcome, one.Exchange.Outcome);
            Assert.InRange(one.Exchange.ReceivedBytes, one.BytesMin, one.BytesMin + 200);
        });
        Assert.Empty((await node.RangeAsync(new RangeOperation(KeyRange.Single("malformed"u8.ToArray())))).KeyValues);
    }

    [Fact]
    public async Task Cancelled_calls_do_not_use_up_the_connections_window()
    {
        for (var sent = 0; sent < 2 * FlowControl.ConnectionWindowBytes; sent += 15_000)
        {
            var put = Put(15_000);
            client.SendData(put);
            client.Cancel(put);
            await client.ReadAsync();
        }

        await FinishAsync();
    }

    [Fact]
    public async Task Interleaved_puts_beyond_every_window_all_succeed()
    {
        for (var count = 0; count < 400; count++)
            Put(count % 2 == 0 ? 16_200 : 30_000);
        await FinishAsync();
        Assert.All(client.Exchanges, put => Assert.Equal("0", put.Outcome));
    }

    [Fact]
    public async Task Unread_responses_wait_for_memory_and_hold_up_no_small_call()
    {
        client.SetInitialWindow(100);
        var read = new V3.TxnRequest { Success = { new V3.RequestOp { RequestRange = new() { Key = EtcdNode.Bytes("large") } } } };
        for (var count = 0; count < 300; count++)
            client.Open(Call("KV/Txn"), Message(read));
        await client.RunUntilAsync(() => Accounts.Responses.Throttled.Value > 200);
        var put = Put(10);
        await client.RunUntilAsync(() => put.Outcome is not null);
        Assert.InRange(Accounts.Responses.UsedBytes, LargeBytes, Accounts.Responses.CapacityBytes);
        await FinishAsync();
        Assert.All(client.Exchanges, call => Assert.Equal("0", call.Outcome));
    }

    [Fact]
    public async Task Open_calls_are_refused_once_their_headers_fill_the_connections_share()
    {
        for (var count = 0; count < 80; count++)
            client.Open([.. Call("KV/Range"), ("x-note", new string('a', 250_000))], [0]);
        await client.ReadAsync();
        Assert.Equal((null, "RefusedStream"), (client.Exchanges[0].Outcome, client.Exchanges[^1].Outcome));
        Assert.InRange(Accounts.Streams.ChargedBytes, 1, Accounts.Streams.CapacityBytes);
        await FinishAsync();
    }

    [Fact]
    public async Task A_stream_that_exceeds_its_window_is_reset_alone()
    {
        var put = Put(1_000_000);
        put.SendCredit += 100_000;

        // The window is not widened while the put waits for memory and there is none to spare.
        Accounts.Embedded.Charge(Accounts.Streams.CapacityBytes / 8 * 7);
        using (await Accounts.Embedded.ReserveRequestAsync(Accounts.Requests.CapacityBytes, default))
            await client.RunUntilAsync(() => put.Outcome is not null);
        Accounts.Embedded.Release(Accounts.Streams.CapacityBytes / 8 * 7);
        Assert.Equal("FlowControlError", put.Outcome);
        await FinishAsync();
    }

    [Fact]
    public async Task Requests_that_wait_for_memory_do_not_block_a_proxy()
    {
        Put(1_000_000);
        client.Open([.. Request("PUT", "/key/k"), ("content-length", "1000000")], new byte[1_000_000]);
        using (await Accounts.Embedded.ReserveRequestAsync(Accounts.Requests.CapacityBytes, default))
            await client.RunUntilAsync(() => client.Exchanges.TrueForAll(request => request.Unsent.IsEmpty));
        await FinishAsync();
        Assert.Equal(("0", "200"), (client.Exchanges[0].Outcome, client.Exchanges[1].Outcome));
    }

    [Fact]
    public async Task A_deletion_whose_body_turns_out_too_short_is_not_executed()
    {
        var deletion = client.Open([.. Request("DELETE", "/key/large"), ("content-length", "5")], [0]);
        await client.ReadAsync();
        await node.PutAsync("later", "");
        await FinishAsync();
        Assert.Equal("ProtocolError", deletion.Outcome);
        Assert.Single((await node.RangeAsync(new RangeOperation(KeyRange.Single("large"u8.ToArray())))).KeyValues);
    }

    [Fact]
    public async Task Streams_beyond_the_announced_limit_are_refused()
    {
        var limit = Server.Hosting.KestrelSetup.LimitsFor(new(), Accounts).StreamsMax;
        for (var count = 0; count <= limit; count++)
            client.Open(Call("KV/Range"), [0]);
        await client.ReadAsync();
        Assert.Equal((null, "RefusedStream"), (client.Exchanges[^2].Outcome, client.Exchanges[^1].Outcome));
        client.Exchanges.ForEach(client.Cancel);
        await FinishAsync();
    }

    [Fact]
    public async Task Waiting_requests_are_refused_when_their_connection_stalls()
    {
        Accounts.Embedded.Charge(Accounts.Streams.CapacityBytes / 8 * 7);
        for (var count = 0; count < 6; count++)
            client.SendData(Put(1_400_000));
        await client.ReadSilentlyUntilAsync(() => client.Exchanges.Exists(put => put.Outcome is not null));
        Accounts.Embedded.Release(Accounts.Streams.CapacityBytes / 8 * 7);
        await FinishAsync();
        Assert.Equal(["0", "8"], client.Exchanges.Select(put => put.Outcome).Distinct().Order());
    }

    [Fact]
    public async Task Watches_leave_streams_for_short_calls()
    {
        for (var count = Server.Hosting.KestrelSetup.LimitsFor(new(), Accounts).StreamsMax; count > 0; count--)
            client.Open(Call("Watch/Watch"), [0]).Unsent = default;
        await client.RunUntilAsync(() => client.Exchanges.Count(watch => watch.Outcome == "8") == ConnectionLimits.ShortCallStreams);
        var put = Put(10);
        await client.RunUntilAsync(() => put.Outcome is not null);
        Assert.Equal("0", put.Outcome);
    }

    private static byte[] Message(IMessage message) => GrpcClient.Frame(message.ToByteArray());

    private ModelClient.Exchange Put(int valueBytes, string key = "k", params (string, string)[] fields) =>
        client.Open([.. Call("KV/Put"), .. fields], Message(new V3.PutRequest { Key = EtcdNode.Bytes(key), Value = ByteString.CopyFrom(new byte[valueBytes]) }));

    private (ModelClient.Exchange, string, int) OpenAny(Random random) => random.Next(20) switch
    {
        < 8 => (Put(random.GetItems([10, 3000, 16_380, 70_000], 1)[0]), "0", 0),
        < 11 => (client.Open(Call("KV/Range"), Message(new V3.RangeRequest { Key = EtcdNode.Bytes("large") })), "0", LargeBytes),
        < 13 => (client.Open(Request("GET", "/key/large"), []), "200", LargeBytes),
        < 16 => (client.Open([.. Request("PUT", "/key/k"), ("content-length", "40000")], new byte[40_000]), "200", 0),
        16 => (client.Open(Request("PUT", "/nowhere"), new byte[40_000]), "404", 100),
        17 => (Put(10, "malformed", random.GetItems([("X-Upper", "1"), ("content-length", "999"), (":path", "/")], 1)), "ProtocolError", 0),
        _ => (client.Open(Call("Watch/Watch"), Message(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("k") } })), "cancelled", 0),
    };

    private async Task FinishAsync()
    {
        client.SetInitialWindow(1 << 20);
        client.Widen(null, 1 << 30);
        await client.RunUntilAsync(() => client.Exchanges.TrueForAll(exchange => exchange.Outcome is not null));
        client.Exchanges.FindAll(exchange => !exchange.Unsent.IsEmpty).ForEach(client.Cancel);
        await client.RunUntilAsync(() => Accounts.All.All(account => account.HeldBytes == 0));
        Assert.InRange(client.SendWindow, FlowControl.ConnectionWindowBytes * 3 / 4, FlowControl.ConnectionWindowBytes);
        var put = Put(100_000);
        await client.RunUntilAsync(() => put.Outcome is not null);
        Assert.Equal("0", put.Outcome);
    }
}
