using System.Text.Json;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Auth;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

public sealed class RetryTests(EtcdNode node, AuthNode secured) : IClassFixture<EtcdNode>, IClassFixture<AuthNode>
{
    private readonly string name = node.Name();

    private string Key => $"{name}a";

    private string Once => $"Idempotency-Key: {name}";

    public static TheoryData<string> ConditionalRoutes() =>
        new(RestRoutes.All.Where(route => route.Honors.HasFlag(RouteHeaders.Preconditions)).Select(route => route.Name));

    public static TheoryData<string> RepeatableRoutes() =>
        new(RestRoutes.All.Where(route => route.Honors.HasFlag(RouteHeaders.IdempotencyKey)).Select(route => route.Name));

    [Theory]
    [MemberData(nameof(ConditionalRoutes))]
    public async Task A_route_that_declares_preconditions_checks_them(string route)
    {
        var (line, body) = await RequestAsync(route);
        Assert.Equal(412, (await node.Served.SendAsync(line, body, "If-Match: \"1\"")).Status);
        Assert.Equal(line[0] == 'G' ? 304 : 412, (await node.Served.SendAsync(line, body, "If-None-Match: *")).Status);
        Assert.Equal("old", await ValueAsync());
        Assert.Equal(200, (await node.Served.SendAsync(line, body, "If-Match: *")).Status);
    }

    [Theory]
    [MemberData(nameof(RepeatableRoutes))]
    public async Task A_repeat_gets_the_first_response_and_keeps_a_later_write(string route)
    {
        var (line, body) = await RequestAsync(route);
        var first = await node.Served.SendAsync(line, body, Once);
        var second = await node.Served.SendAsync(line, body, Once);
        Assert.Equal((200, first.Text), (second.Status, second.Text));

        await node.Node.PutAsync(Key, "later");
        Assert.Equal(200, (await node.Served.SendAsync(line, body, Once)).Status);
        Assert.Equal("later", await ValueAsync());
    }

    [Theory]
    [InlineData("DELETE /leases/{lease}")]
    [InlineData("DELETE /locks/{name}")]
    public async Task A_key_does_not_hide_that_a_lease_had_ended_before(string route)
    {
        var (line, _) = await RequestAsync(route);
        await node.Served.SendAsync(line);
        Assert.Equal(404, (await node.Served.SendAsync(line, header: Once)).Status);
        Assert.Equal(404, (await node.Served.SendAsync(line, header: Once)).Status);
    }

    [Fact]
    public async Task A_lease_is_revoked_with_a_key_although_the_store_is_full()
    {
        var (line, _) = await RequestAsync("DELETE /leases/{lease}");
        var full = new Alarm(Member: 1, Kind: AlarmKind.NoSpace);
        await node.Node.ChangeAlarmAsync(full, raises: true);
        var revoked = await node.Served.SendAsync(line, header: Once);
        await node.Node.ChangeAlarmAsync(full, raises: false);
        Assert.Equal(200, revoked.Status);
    }

    [Theory]
    [InlineData("PUT /key/{key}")]
    [InlineData("PUT /config/{prefix}")]
    public async Task A_conditional_write_with_a_weakened_tag_among_several_can_be_repeated(string route)
    {
        var (line, body) = await RequestAsync(route);
        var headers = $"{Once}\r\nIf-Match: \"1\", W/{(await node.Served.SendAsync($"GET{line[3..]}")).Headers["ETag"]}";
        var first = await node.Served.SendAsync(line, body, headers);
        Assert.Equal(first.Number("revision"), (await node.Served.SendAsync(line, body, headers)).Number("revision"));
    }

    [Fact]
    public async Task A_document_that_changed_nothing_keeps_a_later_write_also_after_a_compaction()
    {
        await node.Node.PutAsync(Key, "old");
        var first = await PutDocumentAsync("old", Once);
        var later = await node.Node.PutAsync(Key, "later");
        Assert.Equal(first.Text, (await PutDocumentAsync("old", Once)).Text);
        Assert.Equal(422, (await PutDocumentAsync("other", Once)).Status);
        await node.Node.CompactAsync(later.Revision);
        Assert.Equal(504, (await PutDocumentAsync("old", Once)).Status);
        Assert.Equal("later", await ValueAsync());
    }

    [Fact]
    public async Task Concurrent_attempts_of_competing_documents_write_each_once()
    {
        var answers = await Task.WhenAll(
            Enumerable.Range(0, 24).Select(attempt => PutDocumentAsync($"{attempt % 8}", $"{Once}{attempt % 8}")));
        Assert.All(answers, (answer, attempt) => Assert.Equal((200, answers[attempt % 8].Text), (answer.Status, answer.Text)));
        Assert.Equal(8, (await node.Node.GetAsync(Key))!.Version);
    }

    [Fact]
    [CheckTier]
    public async Task A_large_document_can_be_repeated_and_its_dry_run_does_not_use_up_the_key()
    {
        var body = JsonSerializer.Serialize(Enumerable.Range(0, 4000).ToDictionary(number => $"k{number}"));
        var before = (await node.Served.SendAsync($"PUT /config/{name}?dry_run", body, Once)).Number("revision");
        Assert.Equal(before + 1, (await node.Served.SendAsync($"PUT /config/{name}", body, Once)).Number("revision"));
        Assert.Equal(before + 1, (await node.Served.SendAsync($"PUT /config/{name}", body, Once)).Number("revision"));
    }

    [Fact]
    public async Task Users_with_the_same_key_share_nothing_and_need_no_further_permissions()
    {
        var first = $"{Once}\r\nAuthorization: Bearer {await secured.LoginAsync("both")}";
        var second = $"{Once}\r\nAuthorization: Bearer {await secured.LoginAsync("root")}";
        var lease = (await secured.Served.SendAsync("POST /locks/m/job?ttl=600", header: first)).Number("lease");
        Assert.Equal(409, (await secured.Served.SendAsync("POST /locks/m/job?wait=0", header: second)).Status);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal(200, (await secured.Served.SendAsync($"DELETE /locks/m/job?lease={lease}", header: first)).Status);
            Assert.Equal(200, (await secured.Served.SendAsync("PUT /config/m", """{"a":1}""", first)).Status);
        }
    }

    [Theory]
    [InlineData(0, "second")]
    [InlineData(1, "first")]
    public async Task Only_the_ids_0_and_0_mean_none(int request, string expected)
    {
        foreach (var value in (string[])["first", "second"])
            await node.Served.SendAsync($"PUT /key/{Key}", $$"""{"value":"{{value}}","client_id":0,"request_id":{{request}}}""");
        Assert.Equal(expected, await ValueAsync());
    }

    [Theory]
    [InlineData("/keys?keys_only=True&count_only=0", 200)]
    [InlineData("/key/missing", 404)]
    [InlineData("/leases/1?keys=1", 404)]
    public async Task No_cache_may_answer_by_itself(string target, int status)
    {
        var answer = await node.Served.SendAsync($"GET {target}");
        Assert.Equal((status, "no-cache"), (answer.Status, answer.Headers["Cache-Control"]));
    }

    private async Task<string?> ValueAsync() => (await node.Node.GetAsync(Key))?.Text();

    private Task<Answer> PutDocumentAsync(string value, string header) =>
        node.Served.SendAsync($"PUT /config/{name}", $$"""{"a":"{{value}}"}""", header);

    /// <summary>Writes the key and takes a lock, and returns a valid request of the route.</summary>
    private async Task<(string Line, string Body)> RequestAsync(string route)
    {
        await node.Node.PutAsync(Key, "old");
        var lease = (await node.Served.SendAsync($"POST /locks/held/{Key}?ttl=600")).Number("lease");
        var start = route.Split('{')[0];
        var put = $$"""{"key":"{{Key}}","value":"new"}""";
        var (end, body) = route.Split(' ') switch
        {
            [_, "/kv/put"] => ("", put),
            [_, "/txn"] => ("", $$"""{"then":[{"put":{{put}}}]}"""),
            [_, "/keys"] => ($"?prefix={name}", ""),
            [_, "/config/{prefix}"] => (name, """{"a":"new"}"""),
            [_, "/leases"] => ("", """{"ttl":600}"""),
            [_, "/leases/{lease}"] => ($"{lease}", ""),
            ["POST", "/locks/{name}"] => ($"free/{Key}?ttl=600&wait=0", ""),
            ["DELETE", "/locks/{name}"] => ($"held/{Key}?lease={lease}", ""),
            _ when start != route => (Key, """{"value":"new"}"""),
            _ => ($"?key_base64={System.Buffers.Text.Base64Url.EncodeToString(EtcdNode.Bytes(Key).Span)}", """{"value":"new"}"""),
        };
        return (start + end, route[0] == 'P' ? body : "");
    }
}
