using System.Text;
using System.Text.Json;
using Lutra.Client;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>A deletion of more keys than a watch holds in memory, through every API.</summary>
public sealed class LargeRevisionTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const int Keys = 5000;

    private readonly string prefix = node.Name();

    private IEnumerable<string> Names => Enumerable.Range(0, Keys).Select(key => $"{prefix}{key:D4}");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Over_grpc_it_is_one_response_unless_fragments_are_allowed(bool allowsFragments)
    {
        var watch = await DeleteAsync();
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await stream.SendAsync(RequestFor(watch, allowsFragments));
        Assert.True((await stream.ReadAsync<V3.WatchResponse>())!.Created);

        List<V3.WatchResponse> responses = [];
        while (responses is [] or [.., { Fragment: true }])
            responses.Add((await stream.ReadAsync<V3.WatchResponse>())!);

        Assert.Equal(allowsFragments, responses.Count > 1);
        Assert.All(responses, response => Assert.Equal(watch.From.Value, response.Header.Revision));
        Assert.Equal(Names, responses.SelectMany(response => response.Events).Select(change => change.PrevKv.Key.ToStringUtf8()));
        Assert.Equal("after", (await stream.ReadAsync<V3.WatchResponse>())!.Events.Single().Kv.Value.ToStringUtf8());
    }

    [Fact]
    public async Task Over_the_gateway_it_is_one_line()
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{node.Served.Address}/v3/watch");
        request.Content = new StringContent(RequestFor(await DeleteAsync(), allowsFragments: false).ToString());
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Contains("created", await lines.ReadLineAsync(), StringComparison.Ordinal);

        using var line = JsonDocument.Parse((await lines.ReadLineAsync())!);

        var events = line.RootElement.GetProperty("result").GetProperty("events").EnumerateArray();
        Assert.Equal(Names, events.Select(change => Encoding.UTF8.GetString(change.GetProperty("prev_kv").GetProperty("key").GetBytesFromBase64())));
    }

    [Theory]
    [InlineData(LutraTransport.Grpc, false)]
    [InlineData(LutraTransport.Rest, false)]
    [InlineData(null, false)]
    [InlineData(null, true)]
    public async Task In_a_program_it_is_one_batch_unless_parts_are_allowed(LutraTransport? transport, bool allowsPartial)
    {
        var watch = await DeleteAsync() with { AllowPartialRevisions = allowsPartial };
        await using var remote = PatientClient.Connect(node.Served.Address, transport ?? default);
        ILutraClient store = transport is null ? node.Node : remote;

        var batches = await store.WatchAsync(watch).Where(batch => !batch.Events.IsEmpty).TakeWhile(batch => batch.Events[0].IsDelete).ToListAsync();

        Assert.Equal(allowsPartial, batches.Count > 1);
        Assert.Equal(Names, batches.SelectMany(batch => batch.Events).Select(change => Encoding.UTF8.GetString(change.Previous!.Key.Span)));
    }

    private V3.WatchRequest RequestFor(WatchOperation watch, bool allowsFragments) => new()
    {
        CreateRequest = new() { Key = EtcdNode.Bytes(prefix), RangeEnd = EtcdNode.End(prefix), StartRevision = watch.From.Value, PrevKv = true, Fragment = allowsFragments },
    };

    private async Task<WatchOperation> DeleteAsync()
    {
        var puts = Names.Select(name => new PutOperation(Encoding.UTF8.GetBytes(name), "value"u8.ToArray()));
        await Task.WhenAll(puts.Chunk(125).Select(some => node.Node.TransactAsync(new TransactionOperation([], [.. some], [])).AsTask()));
        var range = KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));
        var deleted = await node.Node.DeleteAsync(new DeleteOperation(range));
        await node.PutAsync(prefix, "after");
        return new WatchOperation(range, deleted.Revision, ReturnPrevious: true);
    }
}
