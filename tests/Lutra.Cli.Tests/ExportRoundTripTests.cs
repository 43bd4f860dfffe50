using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>An export has every key of its revision except locks, and an import stores them.</summary>
public sealed class ExportRoundTripTests : IAsyncLifetime
{
    // Names and values that resemble those of locks, records and other formats.
    private static readonly string[] Names =
    [
        "3f4e8a1c9b2d", "694d77aa9e38260f", "sms.cooldown", "a.schedule", "log/head", "log/tail", "hybrid-cache/changed", "cache/x/a",
        "enums", "size", "a.json", "a.yaml", "0", "1", "Ab3", "aB3", "log-level", "log_level", "keys", "", "\n", "🦦",
    ];

    private static readonly string[] Values =
    [
        "", "10.0.0.7:8080", "web1", "\0\0\0\0\0\0\0\u0001", "lutra:jwe:cut", "{broken", "[", "MQ==", "\"\\\r\n\u2028", "\ufeff",
        """{"schedule":"@daily"}""", """<key id="1" version="1">""",
    ];

    private readonly string file = Path.GetTempFileName();
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromMinutes(5) };
    private ServedNode source = null!;
    private ServedNode target = null!;

    public async ValueTask InitializeAsync() => (source, target) = (await ServedNode.StartAsync(), await ServedNode.StartAsync());

    public async ValueTask DisposeAsync()
    {
        File.Delete(file);
        http.Dispose();
        await source.DisposeAsync();
        await target.DisposeAsync();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Any_names_and_values_come_back_with_their_expiries(bool exportsInConsole, bool importsInConsole)
    {
        var random = new Random(Seeded.Seed((exportsInConsole ? 2 : 0) + (importsInConsole ? 1 : 0)));
        long[] leases = [0, 0, (await source.Node.GrantLeaseAsync(3600)).Lease, (await source.Node.GrantLeaseAsync(7200)).Lease];
        var puts = Enumerable.Range(0, Tier.Pick(150, 1000, 10_000)).Select(_ => new PutOperation(
            (byte[])[.. Any(Names), (byte)'/', .. Any(Names)], Any(Values), leases[random.Next(leases.Length)])).ToList();
        puts.Add(new PutOperation("zeros"u8.ToArray(), new byte[600_000]));
        puts.Add(new PutOperation("otters"u8.ToArray(), Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("a🦦", 12_000)))));
        await Task.WhenAll(puts.Select(put => source.Node.PutAsync(put).AsTask()));
        var expected = await ContentAsync(source.Node);
        await using var held = await source.Node.Locks.AcquireAsync("deploy");

        await (exportsInConsole ? ExportInConsoleAsync() : RunAsync(0, source, "export", file));
        await (importsInConsole ? ImportInConsoleAsync() : RunAsync(0, target, "import", file));

        Assert.Equal(expected, await ContentAsync(target.Node));

        byte[] Any(string[] texts)
        {
            var bytes = new byte[random.Next(20)];
            random.NextBytes(bytes);
            return random.Next(3) == 0 ? bytes : Encoding.UTF8.GetBytes(texts[random.Next(texts.Length)]);
        }
    }

    [Fact]
    public async Task A_key_whose_lease_has_ended_since_the_revision_is_exported()
    {
        await source.Node.PutAsync("renewed", "old", TimeSpan.FromHours(1));
        var last = await source.Node.PutAsync("ended", "old", TimeSpan.FromHours(1));
        await source.Node.PutAsync("renewed", "new", TimeSpan.FromHours(2));
        await source.Node.RevokeLeaseAsync(last.Lease);

        Assert.Contains("has ended since: 'ended'", await RunAsync(0, source, "export", file, "--at", $"{last.Revision}"));
        Assert.Equal(2, (await File.ReadAllLinesAsync(file)).Length);
        Assert.Contains("'ended'", await RunAsync(4, target, "import", file), StringComparison.Ordinal);
        Assert.Equal([$"{Convert.ToHexString("renewed"u8)}={Convert.ToHexString("old"u8)} 7200"], await ContentAsync(target.Node));
    }

    private static async Task<List<string>> ContentAsync(LutraNode node)
    {
        List<string> content = [];
        await foreach (var key in node.ListAsync(""))
        {
            var seconds = key.Lease == 0 ? 0 : (await node.LeaseAsync(key.Lease)).GrantedTtlSeconds;
            content.Add($"{Convert.ToHexString(key.Key.Span)}={Convert.ToHexString(key.Value.Span)} {seconds}");
        }

        return content;
    }

    private static async Task<string> RunAsync(int exit, ServedNode node, params string[] line)
    {
        var run = await CommandRun.OfAsync([.. line, "-s", node.Address, "--timeout", "60"]);
        Assert.True(exit == run.Exit, run.ToString());
        return run.Errors;
    }

    private async Task ExportInConsoleAsync()
    {
        var (lines, after) = (new StringBuilder(), "");
        do
        {
            var query = $"revision={source.Node.Revision}&after_base64={Base64Url.EncodeToString(Convert.FromBase64String(after))}";
            var piece = JsonNode.Parse(await http.GetStringAsync(new Uri($"http://{source.Address}/console/export?{query}")))!;
            lines.Append((string?)piece["lines"]);
            after = (string?)piece["last"];
        }
        while (after is not null);
        await File.WriteAllTextAsync(file, lines.ToString());
    }

    private async Task ImportInConsoleAsync()
    {
        using var body = new ByteArrayContent(await File.ReadAllBytesAsync(file));
        var keys = (await PostAsync("read", body))["keys"]!.AsArray();
        foreach (var batch in keys.Chunk(500))
        {
            using var json = JsonContent.Create(batch);
            Assert.Empty((await PostAsync("review", json))["mistakes"]!.AsArray());
            await PostAsync("import", json);
        }

        async Task<JsonNode> PostAsync(string route, HttpContent content)
        {
            using var response = await http.PostAsync(new Uri($"http://{target.Address}/console/{route}"), content);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            return JsonNode.Parse(text)!;
        }
    }
}
