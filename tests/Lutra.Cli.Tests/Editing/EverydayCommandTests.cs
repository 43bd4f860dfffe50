using System.Text;
using System.Text.Json.Nodes;
using Lutra.Cli.Tests.BadInput;
using Lutra.Cli.Tests.Bench;

namespace Lutra.Cli.Tests.Editing;

[Collection(nameof(CommandSweepTests))]
public sealed class EverydayCommandTests : IAsyncLifetime
{
    private readonly string file = Path.GetTempFileName();
    private readonly string? editor = Environment.GetEnvironmentVariable("VISUAL");
    private ServedNode served = null!;

    private LutraNode Node => served.Node;

    public async ValueTask InitializeAsync() =>
        served = await ServedNode.StartAsync(options => options with { RequestTimeoutMillis = 60_000 });

    public ValueTask DisposeAsync()
    {
        Environment.SetEnvironmentVariable("VISUAL", editor);
        File.Delete(file);
        return served.DisposeAsync();
    }

    [Fact]
    public async Task Apply_shows_the_difference_and_writes_only_that()
    {
        foreach (var key in (string[])["shop/Same", "shop/Mail/Host", "shop/Gone", "shop2/Other"])
            await Node.PutAsync(key, "old");
        await File.WriteAllTextAsync(file, "Same: old\r\nMail: {Host: new, Tls: no}\r\n", Encoding.Unicode);
        var before = Node.Revision;

        Assert.Equal(
            "- shop/Gone = old\n~ shop/Mail/Host = old -> new\n+ shop/Mail/Tls = no\n1 to create, 1 to change, 1 to delete; 1 unchanged.",
            await RunAsync(0, "apply FILE --prefix shop --prune --dry-run --yes --show-values"));
        await RunAsync(2, "apply FILE --yes --prefix --dry-run");
        Assert.Equal(before, Node.Revision);
        await RunAsync(0, "apply FILE --prefix shop --prune --yes");
        Assert.Equal("No changes; 3 unchanged.", await RunAsync(0, "apply FILE --prefix shop"));
        Assert.Equal((before.Next, 1), (Node.Revision, (await Node.GetAsync("shop/Same"))!.Version));
        Assert.Equal("Mail:\n  Host: new\n  Tls: \"no\"\nSame: old", await RunAsync(0, "get --prefix shop --format yaml"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undo_is_advised_unless_the_server_is_etcd(bool isEtcd)
    {
        // The proxy drops the header by which a client recognizes Lutra.
        await using var proxy = await FaultyStore.StartAsync(served.Address);
        await File.WriteAllTextAsync(file, "a: 1");
        foreach (var command in (string[][])[["apply", file], ["del", "-o", "table"]])
        {
            var run = await CommandRun.OfAsync(
                [.. command, "--prefix", "shop/", "--yes", "--timeout", "1m", "-s", isEtcd ? proxy.Address : served.Address]);
            Assert.True(run.Exit == 0, run.Errors);
            Assert.Equal(!isEtcd, (run.Output + run.Errors).Contains("lutra undo", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("apply FILE --prefix shop --prune")]
    [InlineData("undo 3")]
    [InlineData("revert --prefix shop/ --to 2")]
    public async Task A_preview_outside_a_terminal_has_values_only_on_request(string command)
    {
        Assert.SkipUnless(Console.IsOutputRedirected, "The tests run in a terminal.");
        await Node.PutAsync("shop/Headers", "hunter1");
        await Node.PutAsync("shop/Headers", "hunter2");
        await File.WriteAllTextAsync(file, "Webhook: hunter3");
        Assert.Contains("hunter", await RunAsync(0, $"{command} --dry-run --show-values"), StringComparison.Ordinal);
        Assert.Contains("hunter", await RunAsync(0, $"{command} --dry-run --show-values -o json"), StringComparison.Ordinal);
        foreach (var mode in (string[])["--dry-run", "--dry-run -o json", "--yes -o json"])
        {
            var preview = await RunAsync(0, $"{command} {mode}");
            Assert.Contains("shop/Headers", preview, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter", preview, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_document_lacks_locks_cooldowns_and_folder_markers_but_nothing_else()
    {
        var lease = (await Node.GrantLeaseAsync(600, 0xabc)).Lease;
        foreach (var key in (string[])["shop/job/abc", "shop/job.cooldown", "shop/web/abd"])
            await Node.PutAsync(new PutOperation(Encoding.UTF8.GetBytes(key), "x abc"u8.ToArray(), lease));
        foreach (var key in (string[])["shop/", "shop/web/", "shop/abc", "shop/own.cooldown"])
            await Node.PutAsync(key, "");

        await File.WriteAllTextAsync(file, await RunAsync(0, "get --prefix shop --format env"));
        Assert.Equal(["abc=", "own.cooldown=", "web__abd='x abc'"], await File.ReadAllLinesAsync(file));
        Assert.StartsWith("No changes", await RunAsync(0, "apply FILE --prefix shop --prune"), StringComparison.Ordinal);
        Assert.Equal(7, (await RunAsync(0, "get --prefix shop")).Split('\n').Length);

        await File.WriteAllTextAsync(file, "job.cooldown: y");
        await RunAsync(0, "apply FILE --prefix shop --yes");
        Assert.Equal(lease, (await Node.GetAsync("shop/job.cooldown"))!.Lease);
    }

    [Fact]
    public async Task Typed_json_has_the_booleans_and_numbers_that_keep_their_spelling()
    {
        const string Json = """{"a":[false,true,0,-8080,0.25,1.0],"b":["no","010","1.10","12e3","-0","1234567890123456","1\n",""]}""";
        await File.WriteAllTextAsync(file, Json);
        await RunAsync(0, "apply FILE --prefix shop --yes");
        Assert.Equal(Json, JsonNode.Parse(await RunAsync(0, "get --prefix shop --format json --typed"))!.ToJsonString());
        using var http = new HttpClient();
        var document = await http.GetStringAsync(new Uri($"http://{served.Address}/config/shop?typed"));
        Assert.Equal(Json, JsonNode.Parse(document)!.ToJsonString());
        Assert.Contains("\"false\"", await RunAsync(0, "get --prefix shop --format json"), StringComparison.Ordinal);
        await RunAsync(2, "get --prefix shop --format env --typed");
    }

    [Theory]
    [InlineData("http_proxy: a\nHTTP_PROXY: b", 0)]
    [InlineData("port: 1\nPORT: 2", 2)]
    public async Task Only_proxy_variables_may_differ_in_case_in_yaml(string yaml, int exit)
    {
        await File.WriteAllTextAsync(file, yaml);
        await RunAsync(exit, "apply FILE --prefix shop --yes");
    }

    [Theory]
    [InlineData("[1]", "[1,]", true)]
    [InlineData("[1]", "[2]", false)]
    [InlineData("1", "auto", false)]
    [InlineData("/* a */ [1,]", "/* a */ [2,]", false)]
    [InlineData("/* a */ [1,]", "/* a */ [2", true)]
    [InlineData("port: 1", "port: [1", true, "a.yaml")]
    [InlineData("port: 1", "port: 2", false, "a.yaml")]
    [InlineData("port: [1", "port: [2", false, "a.yaml")]
    [InlineData("port: 1", "port: [1", true, "a.YAML")]
    [InlineData("a: 1\nb: 2", "a: 1\nb: [2", false)]
    [InlineData(null, "{\"a\": }", false)]
    [InlineData(null, "a", true, "a.json")]
    [InlineData(null, "[{Level}] {Message}", false)]
    public async Task An_edit_that_breaks_the_syntax_must_be_allowed(string? before, string after, bool isBroken, string key = "a")
    {
        Assert.SkipWhen(OperatingSystem.IsWindows() || !Console.IsOutputRedirected, "It needs a shell, and would ask in a terminal.");
        if (before is not null)
            await Node.PutAsync(key, before);
        Environment.SetEnvironmentVariable("VISUAL", $"echo '{after}' >");
        await EditAsync(key, isBroken ? "syntax" : null);
        Assert.Equal(after, (await Node.GetAsync(key))!.Text());
    }

    [Fact]
    public async Task Only_a_document_is_refused_for_a_spelling_and_its_advice_renames_the_setting()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs a shell.");
        await Node.PutAsync("shop/log-level", "1");
        await File.WriteAllTextAsync(file, "log_level: 2");
        var refusal = await RunAsync(2, "apply FILE --prefix shop/ --yes");
        Assert.Contains("add --prune", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("--allow", refusal, StringComparison.Ordinal);
        await RunAsync(0, "apply FILE --prefix shop/ --yes --prune");
        Assert.Equal("log_level=2", await RunAsync(0, "get --prefix shop/ --format env"));

        Environment.SetEnvironmentVariable("VISUAL", "echo 3 >");
        await RunAsync(0, "edit shop/Log_Level");
    }

    [Fact]
    public async Task Diff_of_a_file_shows_what_apply_would_change()
    {
        await File.WriteAllTextAsync(file, "Hosts: [a]\nSize: 3");
        Assert.EndsWith("Note: No key begins with 'shop/'.", await RunAsync(0, "diff FILE --prefix shop"), StringComparison.Ordinal);
        await RunAsync(0, "apply FILE --prefix shop --yes");
        Assert.Equal("", await RunAsync(0, "diff FILE --prefix shop/"));

        foreach (var key in (string[])["shop/Hosts/1", "shop/Other", "shop/Size"])
            await Node.PutAsync(key, "x");
        Assert.Equal("deleted\tshop/Hosts/1\tx\t\nchanged\tshop/Size\tx\t3", await RunAsync(0, "diff FILE --prefix shop/ --show-values"));
        Assert.Equal("", await RunAsync(0, "diff FILE --prefix shop/ --to 2"));
        Assert.Contains("lutra diff FILE --prefix", await RunAsync(3, "diff FILE shop/"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-o plain", false)]
    [InlineData("-o table", false)]
    [InlineData("-o json", false)]
    [InlineData("-o json --show-values=false", false)]
    [InlineData("-o json --show-values", true)]
    [InlineData("-o table --patch", true)]
    public async Task Diff_of_a_file_prints_a_secret_into_a_pipe_only_on_request(string options, bool prints)
    {
        Assert.SkipUnless(Console.IsOutputRedirected, "The tests run in a terminal.");
        await Node.PutAsync("shop/Password", "hunter1");
        await Node.PutAsync("shop/Db", "lutra:jwe:a");
        await File.WriteAllTextAsync(file, "Password: hunter2\nDb: hunter3\nWebhook: hunter4");
        var said = await RunAsync(0, $"diff FILE --prefix shop/ {options}");
        Assert.Contains("shop/Password", said, StringComparison.Ordinal);
        Assert.Equal(prints, said.Contains("hunter", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_import_reviews_all_its_batches_and_limits_its_findings()
    {
        var list = string.Join(',', Enumerable.Repeat("\"lutra:jwe:a\"", 151));
        await Node.ApplySettingsAsync("a/", $$"""{"List": [{{list}}]}""", SettingsMistakes.MalformedSecret);
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, 150).Select(index => $$"""{"key":"a/List/{{index}}","value":""}"""));
        Assert.DoesNotContain("Note", await RunAsync(0, "import FILE --only-missing"), StringComparison.Ordinal);
        Assert.Matches(
            "\n130 more keys have the mistake plain-text.\n.*--allow plain-text$", await RunAsync(2, "import FILE --overwrite"));
        await RunAsync(0, "import FILE --overwrite --dry-run --allow plain-text,mixed-list");
        Assert.Equal(2, Node.Revision.Value);
    }

    [Fact]
    public async Task A_name_with_a_slash_stays_one_name()
    {
        const string Values = "nodeSelector:\n  kubernetes.io/os: linux";
        await File.WriteAllTextAsync(file, Values);
        Assert.Contains("within a name is %2F", await RunAsync(0, "apply FILE --prefix chart --yes"), StringComparison.Ordinal);
        Assert.Equal("chart/nodeSelector/kubernetes.io%2Fos", await RunAsync(0, "keys"));
        Assert.Equal(Values, await RunAsync(0, "get --prefix chart --format yaml"));
    }

    [Fact]
    public async Task Apply_says_that_it_does_not_expand_a_variable()
    {
        await File.WriteAllTextAsync(file, "NAME=shop\nSENDER=\"${NAME}\"");
        Assert.Contains("not expanded: shop/SENDER.", await RunAsync(0, "apply FILE --prefix shop --yes"), StringComparison.Ordinal);
    }

    [Fact]
    [CheckTier]
    public async Task Replacing_the_largest_file_and_undoing_that_take_one_revision_each()
    {
        var start = Node.Revision.Value;
        foreach (var transport in (string[])["rest", "grpc"])
        {
            await File.WriteAllLinesAsync(file, Enumerable.Range(0, 4096).Select(key => $"{transport}__{key}={key:d200}"));
            await RunAsync(0, $"apply FILE --prefix shop/ --prune --yes --transport {transport}");
        }

        Assert.DoesNotContain("batches", await RunAsync(0, $"undo {start + 2} --yes"), StringComparison.Ordinal);
        Assert.Equal(start + 3, Node.Revision.Value);
        Assert.Empty(await Node.History.DiffAsync(new DiffQuery(KeyRange.All, new Revision(start + 1))).ToListAsync());
    }

    [Fact]
    public async Task The_first_guess_works_or_names_the_right_command()
    {
        await RunAsync(0, "set app/a 1");
        await RunAsync(0, "set other 2");
        foreach (var line in (string[])["keys app/", "ls app/", "ls app/ --prefix", "keys --prefix --limit 5 app/"])
            Assert.Equal("app/a", await RunAsync(0, line));
        Assert.Equal("app/a\t1\t2", await RunAsync(0, "get app/ --prefix"));
        await File.WriteAllTextAsync(file, """{"Mail": {"Host": "a"}}""");
        Assert.Contains("lutra apply", await RunAsync(2, "import FILE"), StringComparison.Ordinal);
        Assert.Contains("lutra apply", await RunAsync(2, "import FILE --prefix app/"), StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, """{"header":{"cluster_id":1,"revision":2},"kvs":[{"key":"YQ==","value":"Yg=="}]}""");
        Assert.Contains("lutra import", await RunAsync(2, "apply FILE --prefix app/ --yes"), StringComparison.Ordinal);
        Assert.Contains("use --prefix 'app/'", await RunAsync(3, "get app/"), StringComparison.Ordinal);
        Assert.Contains("no option -f", await RunAsync(2, "apply -f FILE --prefix app/"), StringComparison.Ordinal);
        Assert.Contains("lutra lease revoke", await RunAsync(2, "unlock deploy"), StringComparison.Ordinal);
        Assert.Contains("Use: lutra keys", await RunAsync(2, "list"), StringComparison.Ordinal);
        Assert.Equal("1", await RunAsync(0, "rm app/ --prefix --yes"));
        await RunAsync(3, "get --prefix app/");
        Assert.Equal("other", await RunAsync(0, "ls"));
    }

    [Fact]
    public async Task A_conditional_put_writes_once_and_leaves_no_unused_lease()
    {
        var put = JsonNode.Parse(await RunAsync(0, "put a first --if-absent --ttl 10m -o json"))!;
        await RunAsync(4, "put a second --if-absent --ttl 10m");
        Assert.Equal((long)put["lease"]!, Assert.Single(await Node.LeasesAsync()));
        Assert.Equal(600, (await Node.LeaseAsync((long)put["lease"]!)).GrantedTtlSeconds);
        Assert.Equal("OK\nfirst", await RunAsync(0, $"put a third --if-revision {put["revision"]} --prev"));
        await RunAsync(4, $"put a fourth --if-revision {put["revision"]}");
        Assert.Equal("third", (await Node.GetAsync("a"))!.Text());
    }

    [Fact]
    public async Task An_edit_keeps_the_lease_and_loses_neither_side_of_a_conflict()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The editors are shell commands.");
        var lease = (await Node.PutAsync("a", "old", TimeSpan.FromHours(1))).Lease;
        Environment.SetEnvironmentVariable("VISUAL", "echo new >");
        await RunAsync(0, "edit a");
        Assert.Equal("No changes.", await RunAsync(0, "edit a"));
        var saved = (await Node.GetAsync("a"))!;
        Assert.Equal(("new", lease), (saved.Text(), saved.Lease));

        Environment.SetEnvironmentVariable("VISUAL", $"echo open > '{file}'; while [ -e '{file}' ]; do sleep 0.02; done; echo mine >");
        var editing = RunAsync(4, "edit a");
        await Poll.UntilAsync(() => new FileInfo(file).Length > 0 || editing.IsCompleted);
        await Node.PutAsync("a", "theirs");
        File.Delete(file);
        var kept = (await editing).Split("kept in ")[1];
        Assert.Equal(("theirs", "mine\n"), ((await Node.GetAsync("a"))!.Text(), await File.ReadAllTextAsync(kept)));
        File.Delete(kept);
        Directory.Delete(Path.GetDirectoryName(kept)!);
    }

    [Fact]
    public async Task Alarms_are_listed_and_cleared()
    {
        await RunAsync(0, "put a 1");
        using var http = new HttpClient();
        using var raise = new StringContent("""{"action":"ACTIVATE","memberID":"10","alarm":"NOSPACE"}""");
        (await http.PostAsync(new Uri($"http://{served.Address}/v3/maintenance/alarm"), raise)).EnsureSuccessStatusCode();
        await RunAsync(0, "alarm clear --dry-run");
        Assert.Equal("NOSPACE\t000000000000000a", await RunAsync(0, "alarm list"));
        await RunAsync(0, "alarm clear");
        Assert.Equal("No alarm is active.", await RunAsync(0, "alarm list"));
        await RunAsync(0, "put a 2");
    }

    /// <param name="mistake">The kind for which the edit must first be refused.</param>
    private async Task EditAsync(string key, string? mistake)
    {
        if (mistake is not null)
        {
            var before = Node.Revision;
            var refusal = await RunAsync(2, $"edit {key}");
            Directory.Delete(Path.GetDirectoryName(refusal.Split("kept in ")[1].Split('\n')[0])!, recursive: true);
            Assert.Contains($"--allow {mistake}", refusal, StringComparison.Ordinal);
            Assert.Equal(before, Node.Revision);
        }

        await RunAsync(0, mistake is null ? $"edit {key}" : $"edit {key} --allow {mistake}");
    }

    /// <returns>Standard output, followed by standard error.</returns>
    private async Task<string> RunAsync(int exit, string line)
    {
        string[] output = line.Contains(" -o ", StringComparison.Ordinal) ? [] : ["-o", "plain"];
        var words = line.Split(' ').Select(word => word == "FILE" ? file : word);
        var run = await CommandRun.OfAsync([.. words, .. output, "--endpoints", served.Address, "--timeout", "1m"]);
        Assert.True(run.Exit == exit, $"lutra {line} ended with {run.Exit}: {run.Errors}");
        return (run.Output + run.Errors).ReplaceLineEndings("\n").Trim();
    }
}
