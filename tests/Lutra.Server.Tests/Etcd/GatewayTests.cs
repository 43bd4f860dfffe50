using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>The JSON gateway as curl and Patroni use it.</summary>
public sealed class GatewayTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task The_gateway_encodes_bytes_as_base64_and_64_bit_numbers_as_strings()
    {
        var name = node.Name();
        var put = await PostAsync("/v3/kv/put", $$"""{"key":"{{Base64(name)}}","value":"{{Base64("otter")}}","unknown":{"a":1} }""");
        var revision = put.GetProperty("header").GetProperty("revision").GetString();
        Assert.NotEmpty(put.GetProperty("header").GetProperty("raft_term").GetString()!);
        foreach (var path in (string[])["/v3/kv/range", "/v3beta/kv/range", "/v3alpha/kv/range"])
        {
            var read = await PostAsync(path, $$"""{"key":"{{Base64(name)}}"}""");
            Assert.Equal("1", read.GetProperty("count").GetString());
            var found = read.GetProperty("kvs")[0];
            Assert.Equal("otter", Encoding.UTF8.GetString(found.GetProperty("value").GetBytesFromBase64()));
            Assert.Equal(revision, found.GetProperty("mod_revision").GetString());
            Assert.False(found.TryGetProperty("lease", out _));
            Assert.False(read.TryGetProperty("more", out _));
        }
    }

    [Fact]
    public async Task The_gateway_accepts_both_field_spellings_and_numbers_as_strings()
    {
        var name = node.Name();
        foreach (var key in (string[])["a", "b", "c"])
            await PostAsync("/v3/kv/put", $$"""{"key":"{{Base64(name + key)}}"}""");
        foreach (var body in (string[])["\"range_end\":\"{0}\",\"limit\":\"2\"", "\"rangeEnd\":\"{0}\",\"limit\":2", "\"range_end\":\"{0}\",\"limit\":2,\"sort_order\":\"ASCEND\"", "\"range_end\":\"{0}\",\"limit\":2,\"sort_order\":1"])
        {
            var end = Convert.ToBase64String(EtcdNode.End(name).Span);
            var read = await PostAsync("/v3/kv/range", $$"""{"key":"{{Base64(name)}}",{{body.Replace("{0}", end, StringComparison.Ordinal)}}}""");
            Assert.Equal(2, read.GetProperty("kvs").GetArrayLength());
            Assert.True(read.GetProperty("more").GetBoolean());
        }
    }

    [Fact]
    public async Task The_gateway_does_not_round_large_numbers()
    {
        const string Lease = "6959764900130601827";
        Assert.Equal(Lease, (await PostAsync("/v3/lease/grant", $$"""{"TTL":30,"ID":{{Lease}}}""")).GetProperty("ID").GetString());
        Assert.Equal(Lease, (await PostAsync("/v3/lease/timetolive", $$"""{"ID": {{Lease}}, "keys":true}""")).GetProperty("ID").GetString());
    }

    // The gateway always has the whole request before the call begins. Over gRPC, that depends on when its frames arrive.
    [Fact]
    public async Task A_call_whose_deadline_has_already_expired_is_not_executed()
    {
        var key = Base64(node.Name());
        var (put, read) = ($$"""{"key":"{{key}}","prev_kv":true}""", $$"""{"key":"{{key}}","serializable":true}""");

        HttpStatusCode[] statuses = [await PostExpiredAsync("/v3/kv/put", put), await PostExpiredAsync("/v3/kv/range", read)];

        Assert.False((await PostAsync("/v3/kv/put", put)).TryGetProperty("prev_kv", out _), "The expired call has written the key.");
        Assert.All(statuses, status => Assert.Equal(HttpStatusCode.GatewayTimeout, status));

        async Task<HttpStatusCode> PostExpiredAsync(string path, string body)
        {
            using var content = new StringContent(body) { Headers = { { "Grpc-Timeout", "1n" } } };
            using var response = await node.Client.Http.PostAsync(path, content);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task The_gateway_writes_compact_json()
    {
        const string User = "a \\ \"b\" : {c, d}";
        await PostAsync("/v3/auth/user/add", JsonSerializer.Serialize(new { name = User, options = new { no_password = true } }));
        using var content = new StringContent("{}");
        using var answer = await node.Client.Http.PostAsync("/v3/auth/user/list", content);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.StartsWith("{\"header\":{\"cluster_id\":\"", text, StringComparison.Ordinal);
        Assert.Contains("""
            "users":["a \\ \"b\" : {c, d}"
            """, text, StringComparison.Ordinal);
        Assert.Equal(User, JsonElement.Parse(text).GetProperty("users")[0].GetString());
        await PostAsync("/v3/auth/user/delete", JsonSerializer.Serialize(new { name = User }));
    }

    [Fact]
    public async Task The_gateway_accepts_unpadded_and_url_safe_base64()
    {
        // The value is "++//vw==" in base64.
        var key = Base64(node.Name() + "?").TrimEnd('=');
        await PostAsync("/v3/kv/put", $$"""{"key":"{{key}}","value":"--__vw"}""");
        var read = await PostAsync("/v3/kv/txn", $$"""{"compare":[{"key":"{{key}}","target":"VALUE","value":"--__vw"}],"success":[{"requestRange":{"key":"{{key}}"} }]}""");
        Assert.True(read.GetProperty("succeeded").GetBoolean());
        Assert.Equal("++//vw==", read.GetProperty("responses")[0].GetProperty("response_range").GetProperty("kvs")[0].GetProperty("value").GetString());
        foreach (var bad in (string[])["!", "a", "a===", "a b="])
        {
            using var content = new StringContent($$"""{"key":"{{bad}}"}""");
            using var refused = await node.Client.Http.PostAsync("/v3/kv/range", content);
            Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        }
    }

    [Theory]
    [InlineData("/v2/keys/a?recursive=false")]
    [InlineData("/v2/members")]
    public async Task The_v2_api_is_refused_in_its_own_format(string path)
    {
        using var answer = await node.Client.Http.GetAsync(path);
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        var told = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal(404, told.GetProperty("errorCode").GetInt32());
        Assert.Contains("use v3", told.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Patronis_transactions_work()
    {
        var name = Base64(node.Name());
        var lease = (await PostAsync("/v3/lease/grant", """{"TTL":30}""")).GetProperty("ID").GetString();
        var create = $$"""
            {"compare":[{"target":"CREATE","create_revision":"0","key":"{{name}}"}],"success":[{"request_put":{"key":"{{name}}","value":"YQ==","lease":"{{lease}}"} }],
             "failure":[{"request_txn":{"compare":[{"target":"VALUE","value":"YQ==","key":"{{name}}"}],"success":[{"requestPut":{"key":"{{name}}","value":"Yg=="} }]} }]}
            """;
        var first = await PostAsync("/v3/kv/txn", create);
        Assert.True(first.GetProperty("succeeded").GetBoolean());
        var second = await PostAsync("/v3/kv/txn", create);
        Assert.False(second.TryGetProperty("succeeded", out _));
        var nested = second.GetProperty("responses")[0].GetProperty("response_txn");
        Assert.True(nested.GetProperty("succeeded").GetBoolean());
        Assert.Empty(nested.GetProperty("header").EnumerateObject());
    }

    [Fact]
    public async Task A_message_split_into_many_pieces_is_read()
    {
        var body = Encoding.UTF8.GetBytes("""  {"ID":"5","more":[{"a":"}"},[1,2],"\"{"]} {"ID":"6"} {"ID":7}""");
        var requests = new Server.Etcd.Gateway.GatewayMessageReader(
            new(System.IO.Pipelines.PipeReader.Create(new MemoryStream(body), new System.IO.Pipelines.StreamPipeReaderOptions(bufferSize: 1, minimumReadSize: 1))),
            V3.LeaseKeepAliveRequest.Descriptor, sizeBytesMax: 1000);
        foreach (var lease in (long[])[5, 6, 7])
        {
            Assert.True(await requests.ReadAsync(default));
            Assert.Equal(lease, V3.LeaseKeepAliveRequest.Parser.ParseFrom(requests.Message.Span).ID);
        }

        Assert.False(await requests.ReadAsync(default));
    }

    [Fact]
    public async Task A_keepalive_returns_the_remaining_ttl_and_none_for_an_expired_lease()
    {
        var lease = (await PostAsync("/v3/lease/grant", """{"TTL":"30"}""")).GetProperty("ID").GetString();
        var alive = (await PostAsync("/v3/lease/keepalive", $$"""{"ID":"{{lease}}"}""")).GetProperty("result");
        Assert.Equal("30", alive.GetProperty("TTL").GetString());
        var dead = (await PostAsync("/v3/lease/keepalive", """{"ID":"5"}""")).GetProperty("result");
        Assert.Equal("5", dead.GetProperty("ID").GetString());
        Assert.False(dead.TryGetProperty("TTL", out _));
        using var many = await node.Client.Http.PostAsync("/v3/lease/keepalive", new StringContent($$"""{"ID":"{{lease}}"} {"ID":{{lease}}}""" + "\n\n{\"ID\":7}"));
        Assert.Equal(3, (await many.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public async Task A_gateway_watch_streams_one_line_per_response()
    {
        var name = node.Name();
        var first = (await node.PutAsync(name, "one")).Header.Revision;
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch")
        {
            Content = new StringContent($$"""{"create_request":{"key":"{{Base64(name)}}","start_revision":"{{first}}","filters":[]} }"""),
        };
        using var response = await node.Client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        var created = await LineAsync(lines);
        Assert.True(created.GetProperty("created").GetBoolean());
        Assert.False(created.TryGetProperty("watch_id", out _));
        var put = (await LineAsync(lines)).GetProperty("events")[0];
        Assert.False(put.TryGetProperty("type", out _));
        await node.DeleteAsync(name);
        Assert.Equal("DELETE", (await LineAsync(lines)).GetProperty("events")[0].GetProperty("type").GetString());
    }

    [Fact]
    public async Task A_gateway_snapshot_streams_a_file_for_etcds_tools()
    {
        var name = node.Name();
        for (var key = 0; key < 50; key++)
            await node.PutAsync($"{name}{key}", new string('x', 1000));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/maintenance/snapshot") { Content = new StringContent("{}") };
        using var response = await node.Client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        var (file, left, pieces) = (new List<byte>(), new List<long>(), 0);
        while (await lines.ReadLineAsync() is { } line)
        {
            var piece = JsonElement.Parse(line).GetProperty("result");
            file.AddRange(piece.GetProperty("blob").GetBytesFromBase64());

            // Zero values are omitted.
            left.Add(piece.TryGetProperty("remaining_bytes", out var bytes) ? long.Parse(bytes.GetString()!, CultureInfo.InvariantCulture) : 0);
            Assert.Equal("3.6.0", piece.GetProperty("version").GetString());
            pieces++;
        }

        // The image and its hash. Each piece says how much of the image remains.
        Assert.True(pieces > 2, $"{pieces} pieces");
        var image = file.Take(file.Count - 32).ToArray();
        Assert.Equal(0, image.Length % 512);
        Assert.Equal(SHA256.HashData(image), file.Skip(image.Length));
        Assert.Equal(left.OrderDescending(), left);
        Assert.Equal([0L, 0L], left.TakeLast(2));
        Assert.Contains("xxxx", Encoding.Latin1.GetString(image), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v3/kv/put", """{"key":""}""", 400, 3, "etcdserver: key is not provided")]
    [InlineData("/v3/kv/put", "", 400, 3, "etcdserver: key is not provided")]
    [InlineData("/v3/lease/revoke", """{"ID":"5"}""", 404, 5, "etcdserver: requested lease not found")]
    [InlineData("/v3/kv/range", """{"key":"YQ==","revision":"1000000"}""", 400, 11, "etcdserver: mvcc: required revision is a future revision")]
    [InlineData("/v3/auth/authenticate", "{}", 400, 9, "etcdserver: authentication is not enabled")]
    [InlineData("/v3/auth/user/add", "{}", 400, 3, "etcdserver: user name is empty")]
    [InlineData("/v3/nothing", "{}", 404, 5, "Not Found")]
    public async Task A_gateway_refusal_has_etcds_code_text_and_status(string path, string body, int status, int code, string message)
    {
        using var response = await node.Client.Http.PostAsync(path, new StringContent(body));
        Assert.Equal(status, (int)response.StatusCode);
        var refusal = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal((code, message, message), (refusal.GetProperty("code").GetInt32(), refusal.GetProperty("message").GetString(), refusal.GetProperty("error").GetString()));
    }

    [Fact]
    public async Task A_gateway_refusal_is_written_as_etcd_writes_it()
    {
        using var response = await node.Client.Http.PostAsync("/v3/election/resign", new StringContent("{}"));
        Assert.Equal("""{"error":"\"leader\" field must be provided","code":2,"message":"\"leader\" field must be provided"}""", await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""{"key":5}""")]
    [InlineData("""{"key":"!"}""")]
    [InlineData("""{"key":"YQ==","limit":"x"}""")]
    [InlineData("[]")]
    [InlineData("{}{}")]
    public async Task A_body_that_makes_no_sense_is_refused(string body)
    {
        using var response = await node.Client.Http.PostAsync("/v3/kv/range", new StringContent(body));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal(3, JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("code").GetInt32());
    }

    [Fact]
    public async Task Other_http_methods_and_origins_are_refused()
    {
        using var got = await node.Client.Http.GetAsync("/v3/kv/range");
        Assert.Equal(HttpStatusCode.NotImplemented, got.StatusCode);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/kv/put") { Content = new StringContent("{}"), Headers = { { "Origin", "http://evil.example" } } };
        using var refused = await node.Client.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
    }

    [Fact]
    public void Every_gateway_route_leads_to_a_served_method() =>
        Assert.All(Server.Etcd.Gateway.GatewayRoute.All, route => Assert.NotNull(route.Method));

    private static async Task<JsonElement> LineAsync(StreamReader lines) =>
        JsonElement.Parse((await lines.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(120)))!).GetProperty("result");

    private async Task<JsonElement> PostAsync(string path, string body)
    {
        using var response = await node.Client.Http.PostAsync(path, new StringContent(body));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonElement.Parse(text);
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
