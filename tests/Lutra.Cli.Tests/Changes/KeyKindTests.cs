using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Cli.Tests.BadInput;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Tests.Changes;

/// <summary>Runs every tool against the manual's table of the kinds of keys.</summary>
public sealed class KeyKindTests : IAsyncLifetime
{
    private const long Lease = 0xabc;

    private static readonly Dictionary<string, (string Name, string Value, long Lease)> Samples = new()
    {
        ["lock"] = ("job/abc", "web1:7", Lease),
        ["state machine"] = ($"seats/log/batches/0000000001/{Guid.Empty:N}-1", "{}", 0),
        ["record"] = ("data-protection/key-1", """<key id="1" version="1"><descriptor /></key>""", 0),
        ["binary data"] = ("logo", "\u0001\u0002", 0),
        ["text with a lease"] = ("web1", "up", Lease),
        ["text"] = ("upstreams/3f4e8a1c9b2d", "10.0.0.7:8080", 0),
    };

    private readonly string file = Path.GetTempFileName();
    private ServedNode served = null!;

    public static TheoryData<string> ToolNames => [.. Table().Skip(2).Select(row => row[0])];

    private LutraNode Node => served.Node;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        await Node.GrantLeaseAsync(3600, Lease);
    }

    public ValueTask DisposeAsync()
    {
        File.Delete(file);
        return served.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(ToolNames))]
    public async Task Each_tool_treats_each_kind_as_the_manual_says(string tool)
    {
        var table = Table();
        List<string> done = [tool];
        foreach (var (index, kind) in table[0].Skip(1).Index())
            done.Add(await ObserveAsync(tool, $"from{index}/", $"to{index}/", Samples[kind]));
        Assert.Equal(table.Single(row => row[0] == tool), done);
    }

    [Theory]
    [InlineData("a/abc", "", 0, "Text")]
    [InlineData("a/abd", "web1:7", Lease, "Text")]
    [InlineData("abc", "web1:7", Lease, "Text")]
    [InlineData("sms.cooldown", "30s", Lease, "Text")]
    [InlineData("job.cooldown", "web1:7 abc", 0, "Text")]
    [InlineData("job.cooldown", "web1:7 abc", Lease, "Lock")]
    [InlineData("report.schedule", """{"schedule":"0 3 * * *"}""", 0, "Text")]
    [InlineData("report.schedule", """{"schedule":"0 3 * * *","next":"soon"}""", 0, "Text")]
    [InlineData("report.schedule", """{"schedule":"0 3 * * * UTC","next":"2026-03-14T03:00:00+00:00"}""", 0, "Record")]
    [InlineData("a/layout", """<key id="esc">Escape</key>""", 0, "Text")]
    [InlineData("a/r", "<?xml version=\"1.0\"?>\n<revocation version=\"1\"></revocation>", 0, "Record")]
    [InlineData("a/enums", """{"enums":["a"]}""", 0, "Text")]
    [InlineData("a/enums", """{"enums":{"state.Status.Paid":"1"}}""", 0, "Record")]
    [InlineData("a/build-cache/changed", "true", 0, "Text")]
    [InlineData("a/hybrid-cache/changed", "*", 0, "Record")]
    [InlineData("a/log/tail", "", 0, "Text")]
    [InlineData("a/counter", "\0\0\0\0\0\0\0\u0001", Lease, "Binary")]
    public void A_resemblance_proves_nothing(string name, string value, long lease, string kind) =>
        Assert.Equal(kind, $"{KeyKinds.Of(KeyOf(name, value, lease))}");

    [Fact]
    public async Task An_undo_does_not_make_a_released_lock_permanent()
    {
        await Node.PutAsync(Do.Put("job/abc", "me", Lease));
        await Node.RevokeLeaseAsync(Lease);
        Assert.Equal(4, (await RunAsync($"undo {Node.Revision} --drop-ended-leases --yes")).Exit);
        Assert.False(await Node.ExistsAsync("job/abc"));
    }

    [Fact]
    public async Task A_document_shows_the_binary_value_that_it_replaces()
    {
        await Node.PutAsync("shop/logo", "\0");
        await Node.PutAsync("shop/name", "a");
        Assert.Contains("left out: 'shop/logo'", (await RunAsync("get --prefix shop/ --format json")).Errors, StringComparison.Ordinal);
        Assert.NotNull(Assert.Single((await Node.PreviewSettingsAsync("shop/", """{"logo": "none"}""")).Changes).Before);
        await Assert.ThrowsAsync<LutraException>(async () => await Node.ApplySettingsAsync("shop/", """{"a": "\u0001"}"""));
    }

    [Theory]
    [InlineData("""{"a.schedule": "{\"schedule\": \"daily\", \"next\": \"2027-02-01\"}"}""")]
    [InlineData("""{"a": "<revocation version=\"1\"></revocation>"}""")]
    [InlineData("""{"a": {"log": {"head": "00000000000000000000000000000000-1"}}}""")]
    public async Task A_document_writes_nothing_that_its_readers_would_skip(string document)
    {
        var refusal = await Assert.ThrowsAsync<LutraException>(async () => await Node.ApplySettingsAsync("shop/", document));
        Assert.Contains("readers would skip it", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_undo_moves_a_record_back_and_never_deletes_the_only_one()
    {
        var (name, value, _) = Samples["record"];
        await Node.PutAsync($"a/{name}", value);
        await RunAsync("mv a/ b/ --yes");
        var first = Node.Revision;
        await RunAsync("mv b/ c/ --yes");
        var second = Node.Revision;

        Assert.Equal(4, (await RunAsync($"undo {second} --prefix c/ --yes")).Exit);
        Assert.True(await Node.ExistsAsync($"c/{name}"));
        Assert.Equal((0, 0), ((await RunAsync($"undo {second} --yes")).Exit, (await RunAsync($"undo {first} --yes")).Exit));
        Assert.Equal([$"a/{name}"], await Node.ListAsync("").Select(key => key.KeyText()).ToListAsync());
    }

    private static List<string[]> Table() =>
    [
        .. File.ReadLines(Path.Combine(Repository.Root(), "docs/using/folders.md"))
            .SkipWhile(line => !line.StartsWith("| tool |", StringComparison.Ordinal)).TakeWhile(line => line.Length > 0)
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
    ];

    private static KeyValue KeyOf(string name, string value, long lease) =>
        new(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value), default, default, 1, lease);

    /// <returns>What the tool does with the key, in the words of the table.</returns>
    private async Task<string> ObserveAsync(string tool, string from, string to, (string Name, string Value, long Lease) sample)
    {
        var (key, copy) = (from + sample.Name, to + sample.Name);
        var before = (await Node.PutAsync($"{from}other", "1")).Revision;
        await Node.PutAsync(Do.Put(key, sample.Value, sample.Lease));
        if (tool.EndsWith("deletion", StringComparison.Ordinal))
        {
            before = Node.Revision;
            await Node.DeleteAsync(key);
        }

        var line = tool.Split('`') is [_, var command, ..] ? command : "get";
        var ofLease = sample.Lease == 0 ? "" : $""","lease":{sample.Lease},"ttl":60""";
        var exported = Encoding.UTF8.GetString(ExportLine.Write(KeyOf(copy, sample.Value, 0)).Span);
        await File.WriteAllTextAsync(file, line == "import" ? $"{exported.TrimEnd('\n', '}')}{ofLease}}}" : """{"other": 1}""");
        var run = await RunAsync(line switch
        {
            "get" => $"get --prefix {from} --format env",
            "apply --prune" => $"{line} FILE --prefix {from} --yes",
            "cp" or "cp --only-missing" or "mv" => $"{line} {from} {to} --yes",
            "export" => $"export FILE --prefix {from}",
            "import" => "import FILE",
            "undo" => $"undo {Node.Revision} --yes",
            "revert" => $"revert --prefix {from} --to {before} --yes",
            _ => $"del --prefix {from} --yes",
        });
        var (exists, isCopied) = (await Node.ExistsAsync(key), await Node.ExistsAsync(copy));
        return line switch
        {
            _ when run.Exit is not (0 or 4) => run.Exit == 2 && exists && !await Node.ExistsAsync($"{to}other") ? "refuse" : run.ToString(),
            "get" => run.Output.Trim().Split('\n').Length == 2 ? "read" : "skip",
            "cp" or "cp --only-missing" or "mv" => !isCopied ? "skip" : exists ? "copy" : "move",
            "export" => (await File.ReadAllTextAsync(file)).Contains(key, StringComparison.Ordinal) ? "write" : "skip",
            "import" => isCopied ? "write" : "skip",
            _ when tool.EndsWith("deletion", StringComparison.Ordinal) => exists ? "restore" : "skip",
            _ => exists ? "keep" : "delete",
        };
    }

    private Task<CommandRun> RunAsync(string line) =>
        CommandRun.OfAsync([.. line.Split(' ').Select(word => word == "FILE" ? file : word), "-s", served.Address, "--timeout", "60"]);
}
