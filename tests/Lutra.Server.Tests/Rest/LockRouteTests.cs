using System.Text.Json;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Rest;

public sealed class LockRouteTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private readonly string name = $"{node.Name()}job";

    [Fact]
    public async Task Rest_dotnet_and_etcd_callers_get_one_lock_in_order()
    {
        var first = await SendAsync("POST", "ttl=600&value=web-1");
        var second = node.Node.Locks.AcquireAsync(name).AsTask();
        await WaitersAsync(1);
        var third = node.Client.CallAsync<V3.LockResponse>("/v3lockpb.Lock/Lock", new V3.LockRequest { Name = EtcdNode.Bytes(name) });
        await WaitersAsync(2);
        var fourth = SendAsync("POST");
        await WaitersAsync(3);
        var queue = (await SendAsync("GET")).Json;
        Assert.Equal("web-1", queue.GetProperty("holder").GetProperty("value").GetString());
        Assert.Equal("127.0.0.1", queue.GetProperty("waiters")[2].GetProperty("value").GetString());
        Assert.Equal(404, (await SendAsync("PUT", $"lease={queue.GetProperty("waiters")[0].GetProperty("lease")}")).Status);
        Assert.False(second.IsCompleted);

        await ReleaseAsync(first);
        await (await second).DisposeAsync();
        var key = (await third).Key;
        Assert.False(fourth.IsCompleted);
        await node.Node.DeleteAsync(key.ToStringUtf8());
        Assert.True((await fourth).Number("fencing_token") > first.Number("fencing_token"));
        await ReleaseAsync(await fourth);
        Assert.Equal(JsonValueKind.Null, (await SendAsync("GET")).Json.GetProperty("holder").ValueKind);
    }

    [Theory]
    [InlineData("", 200)]
    [InlineData("""{"ttl":5}""", 400)]
    public async Task A_chunked_body_is_refused_unless_it_is_empty(string body, int status)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { TransferEncodingChunked = true } };
        using var content = new StringContent(body);
        using var response = await http.PostAsync($"http://{node.Served.Address}/locks/{name}?ttl=600", content);
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_refusal_names_the_holder_and_leaves_nothing(int wait)
    {
        await SendAsync("POST", "ttl=600&value=web-1");
        var leases = await node.Node.LeasesAsync();
        var busy = await SendAsync("POST", $"wait={wait}");
        Assert.Equal((409, "lock_busy"), (busy.Status, busy.Json.GetProperty("code").GetString()));
        Assert.Contains("'web-1'", busy.Text, StringComparison.Ordinal);
        Assert.Empty((await node.Node.LeasesAsync()).Except(leases));
    }

    [Fact]
    public async Task Of_concurrent_tries_exactly_one_gets_a_free_lock_despite_other_keys_below_its_name()
    {
        await node.Node.PutAsync($"{name}/abc", "data");
        await using var nested = await node.Node.Locks.AcquireAsync($"{name}/eu");
        for (var round = 0; round < 5; round++)
        {
            var tries = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => SendAsync("POST", "wait=0&ttl=600")));
            var held = Assert.Single(tries, each => each.Status != 409);
            Assert.Equal(held.Number("lease"), (await SendAsync("GET")).Json.GetProperty("holder").GetProperty("lease").GetInt64());
            await ReleaseAsync(held);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_waiter_that_disconnects_leaves_the_queue(bool hasKey)
    {
        await SendAsync("POST", "ttl=600");
        using var http = hasKey ? ClientWithKey() : new HttpClient();
        var waiting = http.PostAsync($"http://{node.Served.Address}/locks/{name}?ttl=600", null);
        await WaitersAsync(1);
        http.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await WaitersAsync(0);
    }

    [Fact]
    [CheckTier]
    public async Task The_node_renews_the_lease_of_a_waiter_but_not_of_a_holder()
    {
        var first = await SendAsync("POST", "ttl=6");
        Assert.Equal(5, (await SendAsync("POST", "ttl=5")).Number("ttl"));
        Assert.Equal(404, (await SendAsync("DELETE", $"lease={first.Number("lease")}")).Status);
    }

    [Fact]
    public async Task A_renewal_fails_once_the_key_is_deleted()
    {
        var held = await SendAsync("POST", "ttl=600");
        Assert.Equal(held.Text, (await SendAsync("PUT", $"lease={held.Number("lease")}")).Text);
        await node.Node.DeleteAsync(held.Json.GetProperty("key").GetString()!);
        Assert.Equal(404, (await SendAsync("PUT", $"lease={held.Number("lease")}")).Status);
    }

    [Theory]
    [InlineData("""{"wait":0}""", null, 400)]
    [InlineData("", "Origin: http://elsewhere.example", 403)]
    public async Task A_body_and_another_origin_are_refused(string body, string? header, int status) =>
        Assert.Equal(status, (await node.Served.SendAsync($"POST /locks/{name}", body, header)).Status);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_abandoned_attempt_leaves_its_place_to_the_other(int abandoned)
    {
        var holder = await SendAsync("POST", "ttl=600");
        using var http = ClientWithKey();
        using var abandon = new CancellationTokenSource();
        var attempts = new List<Task<HttpResponseMessage>>();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var url = $"http://{node.Served.Address}/locks/{name}?ttl=600&value=attempt-{attempt}";
            attempts.Add(http.PostAsync(url, null, attempt == abandoned ? abandon.Token : default));
            await Poll.UntilAsync(async () => (await SendAsync("GET")).Text.Contains($"attempt-{attempt}", StringComparison.Ordinal));
        }

        var entry = Assert.Single((await SendAsync("GET")).Json.GetProperty("waiters").EnumerateArray());
        await abandon.CancelAsync();

        // The abandoned attempt is given many chances to remove the entry.
        for (var writes = 0; writes < 20; writes++)
            await node.Node.PutAsync(node.Name(), "");
        await ReleaseAsync(holder);
        (await attempts[1 - abandoned]).EnsureSuccessStatusCode();
        Assert.Equal(entry.GetRawText(), (await SendAsync("GET")).Json.GetProperty("holder").GetRawText());
    }

    [Fact]
    public async Task A_refusal_is_not_remembered_and_does_not_fail_an_attempt_that_still_waits()
    {
        var holder = await SendAsync("POST", "ttl=600");
        var leases = await node.Node.LeasesAsync();
        var patient = AttemptAsync("ttl=600");
        await WaitersAsync(1);
        Assert.Equal(409, (await AttemptAsync("wait=0")).Status);
        await ReleaseAsync(holder);
        Assert.Equal((await patient).Number("fencing_token"), (await AttemptAsync("wait=0")).Number("fencing_token"));
        await ReleaseAsync(await patient);

        holder = await SendAsync("POST", "ttl=600");
        Assert.Equal(409, (await AttemptAsync("wait=1")).Status);
        Assert.Equal([holder.Number("lease")], (await node.Node.LeasesAsync()).Except(leases));
    }

    private HttpClient ClientWithKey() => new() { DefaultRequestHeaders = { { "Idempotency-Key", name } } };

    private Task<Answer> AttemptAsync(string query) => node.Served.SendAsync($"POST /locks/{name}?{query}", "", $"Idempotency-Key: {name}");

    private Task<Answer> SendAsync(string method, string query = "") => node.Served.SendAsync($"{method} /locks/{name}?{query}");

    private async Task ReleaseAsync(Answer held) => Assert.Equal(200, (await SendAsync("DELETE", $"lease={held.Number("lease")}")).Status);

    private Task WaitersAsync(int count) =>
        Poll.UntilAsync(async () => (await SendAsync("GET")).Json.GetProperty("waiters").GetArrayLength() == count);
}
