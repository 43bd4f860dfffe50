using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Lutra.Protocol.Json;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Results;

/// <summary>A result is the same whether it was buffered or, for lack of memory, streamed in chunks.</summary>
public sealed class StreamedResultTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const int Keys = 600;

    [Fact]
    public async Task Every_api_streams_what_it_would_have_buffered()
    {
        var name = await LoadAsync();
        var range = new V3.RangeRequest { Key = EtcdNode.Bytes(name), RangeEnd = EtcdNode.End(name), Limit = Keys - 1 };
        var sorted = new V3.RangeRequest(range) { SortOrder = V3.RangeRequest.Types.SortOrder.Descend };
        var nested = new V3.TxnRequest { Success = { new V3.RequestOp { RequestRange = sorted } } };
        var transaction = new V3.TxnRequest { Success = { new V3.RequestOp { RequestRange = range }, new V3.RequestOp { RequestTxn = nested } } };
        Func<Task<string>>[] reads =
        [
            async () => (await node.RangeAsync(range)).ToString(),
            async () => (await node.Client.CallAsync<V3.TxnResponse>("/etcdserverpb.KV/Txn", transaction)).ToString(),
            () => HttpAsync("POST", "/v3/kv/txn", transaction.ToString()),
            () => HttpAsync("GET", $"/keys?prefix={name}&limit={Keys - 1}"),
            () => HttpAsync("GET", $"/key/{name}007"),
            () => HttpAsync("GET", $"/kv/all?prefix={name}"),
            () => HttpAsync("POST", "/txn", $$$"""{"then":[{"get":{"prefix":"{{{name}}}"}},{"get":{"key":"{{{name}}}007"}}]}"""),
        ];
        var buffered = await Task.WhenAll(reads.Select(read => read()));
        var accounts = node.Served.Node.Clients;
        using (await accounts.Embedded.ReserveResponseAsync(accounts.Responses.CapacityBytes / 2, default))
            Assert.Equal(buffered, await Task.WhenAll(reads.Select(read => read())));

        Assert.Equal(V3.TxnResponse.Parser.ParseJson(buffered[1]), V3.TxnResponse.Parser.ParseJson(buffered[2]));
        var page = JsonSerializer.Deserialize(buffered[3], LutraJson.Lenient.PageReply)!;
        Assert.Equal((Keys - 1, Keys, true, $"{name}598"), (page.Keys.Count, page.Count, page.More, page.Next));
        Assert.Equal(ValueOf(7), Encoding.UTF8.GetString(page.Keys[7].Value.Span));
        Assert.Equal(Keys, JsonElement.Parse(buffered[5]).GetPropertyCount());
        Assert.Equal(Keys, JsonSerializer.Deserialize(buffered[6], LutraJson.Lenient.TransactionReply)!.Results[0].Get!.Keys.Count);
    }

    [Fact]
    public async Task A_transaction_without_writes_does_not_enter_the_log()
    {
        var name = node.Name();
        await node.PutAsync(name, "x");
        var before = await WritesAsync();
        var response = await node.Client.CallAsync<V3.TxnResponse>("/etcdserverpb.KV/Txn", new V3.TxnRequest
        {
            Compare = { new V3.Compare { Key = EtcdNode.Bytes(name), RangeEnd = EtcdNode.End(name), Version = 2 } },
            Failure = { new V3.RequestOp { RequestRange = new() { Key = EtcdNode.Bytes(name) } } },
        });
        Assert.Equal((false, ByteString.CopyFromUtf8("x")), (response.Succeeded, response.Responses[0].ResponseRange.Kvs[0].Value));
        Assert.Equal(before, await WritesAsync());

        async Task<long> WritesAsync() => (await node.Served.Node.ReportAsync(TimeSpan.FromMinutes(1))).Writes.Made;
    }

    [Fact]
    public async Task Long_lists_of_leases_and_of_their_keys_are_streamed()
    {
        var (store, name) = (node.Served.Node, node.Name());
        var leases = (await Task.WhenAll(Enumerable.Range(0, Keys).Select(_ => store.GrantLeaseAsync(3600).AsTask()))).Select(granted => granted.Lease).Order().ToArray();
        var keys = Enumerable.Range(0, Keys).Select(number => $"{name}{number:d500}").ToArray();
        await Task.WhenAll(keys.Select(key => store.PutAsync(new PutOperation(Encoding.UTF8.GetBytes(key), default, leases[0])).AsTask()));
        using var scarce = await store.Clients.Embedded.ReserveResponseAsync(store.Clients.Responses.CapacityBytes / 2, default);

        var attached = await node.Client.CallAsync<V3.LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = leases[0], Keys = true });
        Assert.Equal(keys, attached.Keys.Select(key => key.ToStringUtf8()));
        var overRest = JsonSerializer.Deserialize(await HttpAsync("GET", $"/leases/{leases[0]}?keys=true"), LutraJson.Strict.LeaseReply)!;
        Assert.Equal(keys, overRest.Keys!.Select(key => key.Key));
        Assert.Equal((3600, 3600), (attached.GrantedTTL, overRest.GrantedTtl));
        Assert.Equal(leases, (await node.Client.CallAsync<V3.LeaseLeasesResponse>("/etcdserverpb.Lease/LeaseLeases", new V3.LeaseLeasesRequest())).Leases.Select(lease => lease.ID));
        Assert.Equal(leases, JsonSerializer.Deserialize(await HttpAsync("GET", "/leases"), LutraJson.Strict.LeasesReply)!.Leases);
        Assert.Equal(leases, await store.LeasesAsync());
        Assert.Equal(keys, (await store.LeaseAsync(leases[0], withKeys: true)).Keys.Select(key => Encoding.UTF8.GetString(key.Span)));
        await Task.WhenAll(leases.Select(lease => store.RevokeLeaseAsync(lease).AsTask()));
    }

    private static string ValueOf(int number) => string.Concat(Enumerable.Repeat("ö\"€🦦x", number == 7 ? 30_000 : 50));

    private async Task<string> LoadAsync()
    {
        var name = node.Name();
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(number => node.Served.Node.PutAsync($"{name}{number:d3}", ValueOf(number)).AsTask()));
        return name;
    }

    private async Task<string> HttpAsync(string method, string target, string body = "")
    {
        var response = await RawHttp.SendAsync(node.Served.Server.Address.Port, method, target, "", Encoding.UTF8.GetBytes(body));
        Assert.True(response.Status == 200, response.Text);
        return response.Text;
    }
}
