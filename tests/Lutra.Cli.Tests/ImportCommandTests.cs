using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

public sealed class ImportCommandTests : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public async Task An_incomplete_import_says_so_and_how_to_continue()
    {
        const string Page = """{"header":{},"kvs":[{"key":"YQ==","value":"Yg=="}],"more":true}""", Entry = """{"key":"a","value":"b"}""";
        await using var node = await ServedNode.StartAsync();

        Assert.Contains("partial result", await ImportAsync(Page), StringComparison.Ordinal);
        Assert.Contains("partial result", await ImportAsync($$"""{"more":true,"keys":[{{Entry}}]}"""), StringComparison.Ordinal);
        Assert.Contains("--keys-only", await ImportAsync("""{"kvs":[{"key":"YQ=="}]}"""), StringComparison.Ordinal);
        Assert.Equal("1 key.", await ImportAsync(Page + """{"header":{}}"""));
        Assert.EndsWith("continue with --from-line 2.", await ImportAsync($"{Entry}\n7"), StringComparison.Ordinal);
        Assert.EndsWith("import the file again.", await ImportAsync($"[{Entry},\n7]"), StringComparison.Ordinal);

        async Task<string> ImportAsync(string text)
        {
            await File.WriteAllTextAsync(file, text);
            return (await CommandRun.OfAsync(["import", file, "--endpoints", node.Address, "--timeout", "60"])).Errors.Trim();
        }
    }

    [Theory]
    [InlineData("", "new", false, "3 keys; 1 detached from a lease.")]
    [InlineData("--only-missing", "old", true, "1 key, not counting 2 that exist.")]
    [InlineData("--dry-run", "old", true, "Would write 3 keys, of which 2 exist; 1 detached from a lease.")]
    [InlineData("--dry-run --only-missing", "old", true, "Would write 1 key, not counting 2 that exist.")]
    public async Task An_import_says_what_it_does_to_existing_keys(string options, string value, bool keepsLease, string summary)
    {
        await using var node = await ServedNode.StartAsync();
        await node.Node.PutAsync("plain", "old");
        await node.Node.PutExpiringAsync("lock", "old", TimeSpan.FromHours(1));
        string[] keys = ["plain", "lock", "deleted"];
        await File.WriteAllLinesAsync(file, keys.Select(key => $$"""{"key":"{{key}}","value":"new"}"""));

        string[] flags = options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var errors = (await CommandRun.OfAsync(["import", file, .. flags, "--endpoints", node.Address, "--timeout", "60"])).Errors.Trim();
        Assert.EndsWith(summary, errors, StringComparison.Ordinal);
        Assert.Equal(
            !flags.Contains("--only-missing"), errors.StartsWith("Warning: some of these keys have a lease", StringComparison.Ordinal));
        Assert.Equal(value, (await node.Node.GetAsync("plain"))!.Text());
        Assert.Equal(keepsLease, (await node.Node.GetAsync("lock"))!.Lease != 0);
        Assert.Equal(flags.Contains("--dry-run") ? null : "new", (await node.Node.GetAsync("deleted"))?.Text());
    }
}
