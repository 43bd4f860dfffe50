using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class RangeStreamTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Path = "/etcdserverpb.KV/RangeStream";

    [Theory]
    [InlineData(0)]
    [InlineData(2500)]
    [InlineData(1000)]
    [InlineData(1)]
    public async Task A_large_range_is_streamed_at_one_revision(int limit)
    {
        var name = node.Name();
        for (var batch = 0; batch < 24; batch++)
        {
            var puts = new V3.TxnRequest();
            puts.Success.AddRange(Enumerable.Range(0, 125).Select(number => new V3.RequestOp { RequestPut = new() { Key = EtcdNode.Bytes($"{name}{(batch * 125) + number:d5}") } }));
            await node.Client.CallAsync<V3.TxnResponse>("/etcdserverpb.KV/Txn", puts);
        }

        var request = new V3.RangeRequest { Key = EtcdNode.Bytes(name), RangeEnd = EtcdNode.End(name), Limit = limit };
        var end = await node.Client.TryAsync(Path, request);
        var pieces = end.Replies.Select(bytes => V3.RangeStreamResponse.Parser.ParseFrom(bytes).RangeResponse).ToArray();
        var whole = await node.RangeAsync(request);
        Assert.Equal(whole.Kvs, pieces.SelectMany(piece => piece.Kvs));
        Assert.Equal((whole.Count, whole.More, whole.Header), (pieces[^1].Count, pieces[^1].More, pieces[^1].Header));
        Assert.All(pieces[..^1], piece => Assert.True(piece is { Header: null, Count: 0, More: false } && piece.Kvs.Count > 0));
        Assert.Equal(limit is 0 or 2500, pieces.Length > 1);
    }

    /// <summary>
    /// etcd's clients list thousands of objects in one response, which may be larger than what a node holds in memory for a read.
    /// </summary>
    [Fact]
    [CheckTier]
    public async Task A_range_beyond_the_memory_of_a_read_is_one_reply()
    {
        var name = node.Name();
        var value = new byte[1024 * 1024];
        for (var number = 0; number < 66; number++)
            await node.Client.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes($"{name}{number:d3}"), Value = Google.Protobuf.ByteString.CopyFrom(value) });
        var whole = await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(name), RangeEnd = EtcdNode.End(name), Limit = 65 });
        Assert.Equal((65, 66, true), (whole.Kvs.Count, whole.Count, whole.More));
        Assert.All(whole.Kvs, found => Assert.Equal(value.Length, found.Value.Length));
    }

    /// <summary>The node measures such a reply without decompressing its values, and then reads them again.</summary>
    [Fact]
    public async Task A_large_reply_has_the_values_that_were_stored_compressed()
    {
        var name = node.Name();
        string[] values = [.. Enumerable.Range(0, 100).Select(number => new string((char)('a' + (number % 26)), 60_000 + number))];
        foreach (var (number, value) in values.Index())
            await node.PutAsync($"{name}{number:d3}", value);
        var whole = await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(name), RangeEnd = EtcdNode.End(name) });
        Assert.Equal(values, whole.Kvs.Select(found => found.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task Only_key_order_is_streamed()
    {
        var name = node.Name();
        await node.PutAsync(name, "x");
        var descending = new V3.RangeRequest { Key = EtcdNode.Bytes(name), SortOrder = V3.RangeRequest.Types.SortOrder.Descend };
        Assert.Equal(12, (await node.Client.TryAsync(Path, descending)).Status);
        var counted = await node.Client.CallAsync<V3.RangeStreamResponse>(Path, new V3.RangeRequest { Key = EtcdNode.Bytes(name), CountOnly = true });
        Assert.Equal((1, 0), (counted.RangeResponse.Count, counted.RangeResponse.Kvs.Count));
    }

    [Fact]
    public async Task Invalid_ranges_are_refused()
    {
        var name = node.Name();
        await node.PutAsync(name, "x");
        await node.RefusedAsync(Path, new V3.RangeRequest { Key = EtcdNode.Bytes(name), Revision = 1_000_000 }, 11, "etcdserver: mvcc: required revision is a future revision");
        await node.RefusedAsync(Path, new V3.RangeRequest(), 3, "etcdserver: key is not provided");
    }
}
