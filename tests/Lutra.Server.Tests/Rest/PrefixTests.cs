using System.Net.ServerSentEvents;
using System.Text.Json;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

/// <summary>A prefix as a whole: as a document, deleted, and as the initial state of a watch.</summary>
public sealed class PrefixTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private readonly string prefix = $"{node.Name()}shop";

    [Fact]
    public async Task A_document_writes_only_what_differs_and_reads_back()
    {
        await node.Node.PutAsync($"{prefix}2/other", "stays");
        var first = await PutAsync("""{"Mail": {"Host": "a", "Port": 25}, /* comment */ "Tags": [1.10], "Old": true}""");
        const string Next = """{"Mail":{"Host":"b","Port":"25"},"Tags":["1.10"]}""";
        Assert.Equal(1, (await PutAsync(Next, "dry_run")).Number("kept"));
        var plan = await PutAsync(Next, "prune&dry_run");
        Assert.Equal(first.Headers["ETag"], plan.Headers["ETag"]);
        Assert.Equal(
            $$"""[{"type":"update","key":"{{prefix}}/Mail/Host","before":"a","after":"b"},"""
            + $$"""{"type":"delete","key":"{{prefix}}/Old","before":"true"}]""",
            plan.Json.GetProperty("changes").GetRawText());

        var second = await PutAsync(Next, "prune", $"If-Match: {plan.Headers["ETag"]}");
        Assert.Equal(first.Number("revision") + 1, second.Number("revision"));
        var read = await GetAsync();
        Assert.Equal((Next, second.Headers["ETag"]), (JsonSerializer.Serialize(read.Json), read.Headers["ETag"]));
        Assert.Equal(second.Number("revision"), (await PutAsync(read.Text, "prune")).Number("revision"));
        Assert.Equal("true", (await GetAsync($"revision={first.Number("revision")}")).Json.GetProperty("Old").GetString());
    }

    [Fact]
    public async Task The_tag_notices_a_deletion_and_ignores_other_prefixes()
    {
        var tag = (await PutAsync("""{"a":1,"b":2}""", header: "If-None-Match: *")).Headers["ETag"];
        Assert.Equal(412, (await PutAsync("""{"a":3}""", header: "If-None-Match: *")).Status);
        await node.Node.PutAsync($"{prefix}2", "other");
        Assert.Equal(304, (await GetAsync(header: $"If-None-Match: W/{tag}")).Status);
        await node.Node.DeleteAsync($"{prefix}/a");
        Assert.Equal(412, (await PutAsync("""{"b":3}""", header: $"If-Match: {tag}")).Status);
        Assert.Equal("""{"b":"2"}""", JsonSerializer.Serialize((await GetAsync(header: $"If-None-Match: {tag}")).Json));
    }

    [Fact]
    public async Task Of_concurrent_writers_one_succeeds_with_a_tag_and_all_without()
    {
        var tag = (await GetAsync()).Headers["ETag"];
        string[] bodies = [.. Enumerable.Range(0, 8).Select(each => $$"""{"k{{each}}":1}""")];
        Assert.Single(await Task.WhenAll(bodies.Select(body => PutAsync(body, header: $"If-Match: {tag}"))), each => each.Status != 412);
        Assert.All(await Task.WhenAll(bodies.Select(body => PutAsync(body, "prune"))), each => Assert.Equal(200, each.Status));
        Assert.Single((await GetAsync()).Json.EnumerateObject());
    }

    [Fact]
    public async Task The_largest_document_is_one_revision_and_waits_for_memory()
    {
        var before = node.Node.Revision.Value;
        Assert.Equal(before + 1, (await PutAsync(Settings(4096))).Number("revision"));
        var pools = node.Node.Clients;
        using var other = pools.Open("other:1");
        Task<Answer> reading;
        using (await other.ReserveRequestAsync(pools.Requests.CapacityBytes / 3, default))
        using (await other.ReserveRequestAsync(pools.Requests.CapacityBytes / 50, default))
        {
            var throttled = pools.Requests.Throttled.Value;
            reading = GetAsync();
            await Poll.UntilAsync(() => pools.Requests.Throttled.Value > throttled || reading.IsCompleted);
            Assert.False(reading.IsCompleted);
        }

        Assert.Equal(4096, (await reading).Json.GetPropertyCount());
        await Poll.UntilAsync(() => pools.Requests.UsedBytes + pools.Responses.UsedBytes + pools.Work.UsedBytes == 0);
    }

    [Fact]
    public async Task A_bad_document_changes_nothing()
    {
        var before = node.Node.Revision;
        Assert.Contains("Line 2", (await PutAsync("{\"a\":1,\n\"b\":}")).Text, StringComparison.Ordinal);
        Assert.Equal(400, (await PutAsync("{}", "prune")).Status);
        Assert.Equal(413, (await PutAsync(Settings(4097))).Status);
        Assert.Equal(413, (await node.Served.SendAsync($"PUT /config/{new string('p', 10_000)}?dry_run", Settings(1000))).Status);
        Assert.Equal(before, node.Node.Revision);
    }

    [Fact]
    public async Task A_deletion_needs_a_prefix_and_stays_within_it()
    {
        await PutAsync(Settings(3));
        await node.Node.PutAsync($"{prefix}2", "stays");
        Assert.Equal(400, (await node.Served.SendAsync("DELETE /keys")).Status);
        Assert.Equal(400, (await node.Served.SendAsync("DELETE /keys?prefix=")).Status);
        Assert.Equal(400, (await node.Served.SendAsync($"DELETE /keys?prefix={prefix}/", header: "If-Match: *")).Status);
        Assert.Equal(3, (await node.Served.SendAsync($"DELETE /keys?prefix={prefix}/")).Number("deleted"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(6)]
    public async Task A_watch_begins_with_the_current_state_and_continues_without_a_gap(int megabytes)
    {
        for (var key = 0; key < megabytes; key++)
            await node.Node.PutAsync($"{prefix}/{key}", new string('v', 1 << 20));
        var now = (await node.Node.PutAsync($"{prefix}2", "other")).Revision;
        await node.Node.CompactAsync(now);
        using var http = new HttpClient { DefaultRequestHeaders = { { "Last-Event-ID", "1" } } };
        await using var stream = await http.GetStreamAsync($"http://{node.Served.Address}/watch?prefix={prefix}/&initial");
        await node.Node.PutAsync($"{prefix}/0", "new");

        var messages = await SseParser.Create(stream).EnumerateAsync().Where(each => each.EventType != "progress").Take(2)
            .Select(each => JsonElement.Parse(each.Data)).ToListAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal([now.Value, now.Value + 1], messages.Select(each => each.GetProperty("revision").GetInt64()));
        Assert.Equal([true, false], messages.Select(each => each.TryGetProperty("initial", out _)));
        Assert.Equal(
            [.. Enumerable.Repeat(1 << 20, megabytes), "new".Length],
            messages.SelectMany(each => each.GetProperty("events").EnumerateArray())
                .Select(each => each.GetProperty("kv").GetProperty("value").GetString()!.Length));
    }

    private static string Settings(int count) =>
        JsonSerializer.Serialize(Enumerable.Range(0, count).ToDictionary(each => $"key{each}", _ => new string('v', 100)));

    private Task<Answer> GetAsync(string query = "", string? header = null) =>
        node.Served.SendAsync($"GET /config/{prefix}?{query}", header: header);

    private Task<Answer> PutAsync(string body, string query = "", string? header = null) =>
        node.Served.SendAsync($"PUT /config/{prefix}?{query}", body, header);
}
