using Google.Protobuf;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>What the remaining one of two members does.</summary>
public sealed class LostMajorityTests : IAsyncLifetime
{
    private const string Txn = "/etcdserverpb.KV/Txn";

    private static readonly ByteString Key = EtcdNode.Bytes("key");

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-majority-tests-").FullName;
    private ServedNode remaining = null!;
    private ServedNode lost = null!;

    public async ValueTask InitializeAsync()
    {
        (remaining, lost) = (new ServedNode(), new ServedNode());
        string[] peers = [$"1={remaining.Address}", $"2={lost.Address}"];
        await remaining.StartAsync(folder, "1", peers);
        await lost.StartAsync(folder, "2", peers);
        await remaining.Node.WaitUntilReadyAsync();
        await remaining.Node.CatchUpAsync(showsData: true);
    }

    public async ValueTask DisposeAsync()
    {
        await lost.DisposeAsync();
        await remaining.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [CheckTier]
    public async Task Streams_that_require_a_leader_end_also_while_a_renewal_waits()
    {
        using var client = new GrpcClient(remaining.Address);
        using var renewals = await client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive", ("hasleader", "true"));
        using var watches = await client.OpenAsync("/etcdserverpb.Watch/Watch", ("hasleader", "true"));
        var observed = client.TryAsync("/v3electionpb.Election/Observe", new V3.LeaderRequest { Name = Key }, ("hasleader", "true"));
        await lost.Node.StopAsync();
        await Record.ExceptionAsync(() => renewals.SendAsync(new V3.LeaseKeepAliveRequest { ID = 1 }));

        Assert.Null(await renewals.ReadAsync<V3.LeaseKeepAliveResponse>());
        Assert.Null(await watches.ReadAsync<V3.WatchResponse>());
        GrpcEnd[] ends = [renewals.End, watches.End, await observed];
        Assert.All(ends, end => Assert.Equal((14, "etcdserver: no leader"), (end.Status, end.Message)));
    }

    [Fact]
    [CheckTier]
    public async Task Only_REST_requests_that_require_a_leader_end()
    {
        const string Header = "Lutra-Require-Leader: true";
        using var http = new HttpClient { BaseAddress = new Uri($"http://{remaining.Address}") };
        using var patient = new StreamReader(await http.GetStreamAsync("/watch?key=a&require_leader=false"));
        using var requiring = new StreamReader(await http.GetStreamAsync("/watch?key=a"));
        await using var transport = new Lutra.Client.Rest.RestTransport();
        var watching = transport.Open(http.BaseAddress).WatchAsync(new WatchOperation(KeyRange.All)).CountAsync().AsTask();
        var holder = (await remaining.SendAsync("POST /locks/job?ttl=600")).Number("lease");
        var waiting = remaining.SendAsync("POST /locks/job?ttl=600&require_leader", header: "Idempotency-Key: a");
        await Poll.UntilAsync(async () => await remaining.Node.ListAsync("job/").CountAsync() == 2);
        var place = remaining.Node.Revision.Value;
        await lost.Node.StopAsync();

        Assert.Matches("\n\nevent: error\ndata: .*\"unavailable\".*\n\n$", await requiring.ReadToEndAsync());
        Assert.Contains("no leader", (await Assert.ThrowsAsync<LutraException>(() => watching)).Message, StringComparison.Ordinal);
        Assert.Equal(503, (await waiting).Status);
        Assert.Equal(503, (await remaining.SendAsync("GET /watch")).Status);
        Assert.Equal(503, (await remaining.SendAsync("GET /keys?consistency=local", header: Header)).Status);
        Assert.Equal(200, (await remaining.SendAsync("GET /status", header: Header)).Status);

        await lost.StartAsync(folder, "2", [$"1={remaining.Address}", $"2={lost.Address}"]);
        await lost.Node.RevokeLeaseAsync(holder);
        Assert.Equal(place, (await lost.SendAsync("POST /locks/job?wait=0", header: "Idempotency-Key: a")).Number("fencing_token"));
        await lost.Node.PutAsync("a", "rejoined");
        await Poll.UntilAsync(async () => (await patient.ReadLineAsync())!.Contains("rejoined", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restarted_node_refuses_a_watch_with_an_error_that_the_Go_client_retries()
    {
        await lost.Node.StopAsync();
        await remaining.Node.StopAsync();
        await remaining.StartAsync(folder, "1", [$"1={remaining.Address}", $"2={lost.Address}"]);
        await Poll.UntilAsync(() => remaining.Node.Standing is not null);

        using var client = new GrpcClient(remaining.Address);
        var end = await client.TryAsync("/etcdserverpb.Watch/Watch", new V3.WatchRequest(), ("hasleader", "true"));
        Assert.Equal((14, "This node has had no leader since it started."), (end.Status, end.Message));
    }

    [Fact]
    public async Task Only_a_transaction_of_serializable_reads_is_answered()
    {
        using var client = new GrpcClient(remaining.Address);
        await lost.Node.StopAsync();
        var local = new V3.RequestOp { RequestRange = new() { Key = Key, Serializable = true } };
        var compare = new V3.Compare { Key = Key, Version = 0 };
        var answer = await client.CallAsync<V3.TxnResponse>(
            Txn, new V3.TxnRequest { Compare = { compare }, Success = { local }, Failure = { local } });
        Assert.True(answer.Succeeded);
        Assert.NotNull(Assert.Single(answer.Responses).ResponseRange);

        V3.TxnRequest[] linearizable =
        [
            new() { Compare = { compare } },
            new() { Success = { local }, Failure = { new V3.RequestOp { RequestRange = new() { Key = Key } } } },
            new() { Success = { new V3.RequestOp { RequestTxn = new() { Success = { local } } } } },
        ];
        var ends = await Task.WhenAll(linearizable.Select(request => client.TryAsync(Txn, request, ("grpc-timeout", "500m"))));
        Assert.All(ends, end => Assert.NotEqual(0, end.Status));
    }
}
