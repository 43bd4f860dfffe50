using System.Buffers.Text;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Browser;
using Lutra.Cli.Tests.Changes;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Review;

/// <summary>A terminal and the console mask the same secrets, and recognize the same renames.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class DisplayTests : IAsyncLifetime
{
    private const string Variables = "SMTP_PASS=hunter1\nHOST=blue\nSECRET_KEY_BASE=hunter2\nDB_PASSWORD=hunter3\n";

    private readonly string file = Path.Combine(Path.GetTempPath(), $"lutra-{Guid.NewGuid():N}.json");

    private RealCluster cluster = null!;

    public async ValueTask InitializeAsync()
    {
        Tools.Require("chromium");
        Tools.Require("script");
        cluster = await RealCluster.StartAsync(1);
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(file);
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_patterns_find_the_same_secrets_in_a_browser()
    {
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
        await Expect(console.Button("New key")).ToBeVisibleAsync();
        foreach (var (key, marked) in MaskExamples.All)
        {
            string[] pair = [key, MaskExamples.ValueOf(marked)];
            var isSecret = await console.Page.EvaluateAsync<bool>("async pair => (await import('./secrets.js')).isSecret(...pair)", pair);
            Assert.True(isSecret == marked.Contains('«', StringComparison.Ordinal), marked);
        }
    }

    [Fact]
    public async Task The_change_of_a_file_is_shown_without_its_secrets()
    {
        await cluster.Client.PutAsync("shop/env", Variables);
        await cluster.Client.PutAsync("shop/Token", "hunter4");
        await cluster.Client.PutAsync("shop/Token", "hunter5");
        await cluster.Client.PutAsync("shop/env", Variables.Replace("blue", "pink", StringComparison.Ordinal).Replace('3', '6'));

        foreach (var line in (string[])["history shop/env", "history", "diff --from 3", "undo 5 --dry-run", "cp shop/ new/ --dry-run"])
        {
            var shown = await OnTerminalAsync(line);
            Assert.DoesNotContain("hunter", shown, StringComparison.Ordinal);
            Assert.Contains(line.StartsWith("cp", StringComparison.Ordinal) ? "SMTP_PASS=***" : "pink", shown, StringComparison.Ordinal);
        }

        Assert.Contains("hunter6", await OnTerminalAsync("history shop/env --patch"), StringComparison.Ordinal);
        Assert.Contains("hunter5", await PipedAsync("history -o table"), StringComparison.Ordinal);

        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        var change = console.Page.Locator("tbody tr").First;
        await change.Locator("summary").ClickAsync();
        await Expect(change.Locator(".diff")).ToContainTextAsync(new Regex(@"SMTP_PASS=\*+HOST=blueHOST=pink"));
        await Expect(console.Page.Locator(".pending")).ToHaveCountAsync(0);
        Assert.DoesNotContain("hunter", await console.Page.ContentAsync(), StringComparison.Ordinal);
        await change.GetByText("Show secrets").ClickAsync();
        await change.Locator("summary").ClickAsync();
        await Expect(change).ToContainTextAsync("DB_PASSWORD=hunter6");
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_preview_masks_by_both_names_unless_the_values_are_asked_for()
    {
        await cluster.Client.PutAsync("token-service/Password", "hunter1");
        await cluster.Client.PutAsync("k/Password", "hunter2");
        await cluster.Client.PutAsync("k/Password", "hunter3");
        await File.WriteAllTextAsync(file, """{"Port": 81, "Password": "hunter4"}""");

        var apply = $"apply '{file}' --prefix token-service";
        Assert.Contains("Port = 81", await OnTerminalAsync($"{apply} --dry-run"), StringComparison.Ordinal);
        foreach (var line in (string[])[apply, "mv k/Password k/Old", "undo 4"])
        {
            Assert.DoesNotContain("hunter", await OnTerminalAsync($"{line} --dry-run"), StringComparison.Ordinal);
            Assert.Contains("hunter", await OnTerminalAsync($"{line} --dry-run --show-values"), StringComparison.Ordinal);
        }

        await PipedAsync("mv k/Password k/Old --yes");
        Assert.Contains("-> k/Old  = *******", await OnTerminalAsync("history"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rename_is_one_row_unless_it_changes_more_than_names()
    {
        var settings = string.Join(',', Enumerable.Range(0, 1500).Select(key => $"\"flag{key}\": {key}"));
        await cluster.Client.ApplySettingsAsync("old/", $"{{{settings}}}");
        await PipedAsync("mv old/ renamed/ --yes");
        await PipedAsync("mv renamed/flag1 one --yes");
        await PipedAsync("mv renamed/flag2 one --overwrite --yes");
        await cluster.Client.TransactAsync(new TransactionOperation(
            [], [new DeleteOperation(KeyRange.Single("one"u8.ToArray())), new PutOperation("two"u8.ToArray(), "other"u8.ToArray())], []));

        var renames = Regex.Matches(await OnTerminalAsync("history"), @" rename +(\S+) +-> (.*\S)");
        Assert.Equal(["old/ renamed/  (1500 keys)", "renamed/flag1 one  = 1"], renames.Select(row => $"{row.Groups[1]} {row.Groups[2]}"));
        Assert.DoesNotContain("->", await PipedAsync("history -o table"), StringComparison.Ordinal);

        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        await Expect(console.Page.Locator("tr:has(.kind:text-is('renamed')) .name"))
            .ToHaveTextAsync(["renamed/flag1 → one", "old/ → renamed/"]);
        await Expect(console.Page.Locator("tr:has(.kind:text-is('renamed')) .change")).ToHaveTextAsync(["1", "1,500 keys"]);
        await console.ClickAsync("1,500 keys");
        await Expect(console.Text("Revision 3")).ToBeVisibleAsync();
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_phone_shows_the_changes_of_JSON_with_comments_which_is_valid()
    {
        await cluster.Client.PutAsync("rules", "// Limits\n{\"max\": 1,}");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], $"data/{Base64Url.EncodeToString("rules"u8)}");
        await console.Page.SetViewportSizeAsync(360, 640);
        await console.Field("The value").FillAsync("// Limits\n{\"max\": 2,}");
        await console.ClickAsync("Show changes");
        await Expect(console.Page.Locator(".drawer ins")).ToBeInViewportAsync();
        await console.ClickAsync("Save");
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        await Expect(console.Page.Locator(".invalid")).ToBeEmptyAsync();

        await console.Field("The value").FillAsync("// Limits\n{\"max\" 2,}");
        await console.ClickAsync("Save");
        await Expect(console.Page.Locator("dialog")).ToContainTextAsync("'rules' is not valid JSON");
    }

    private Task<string> PipedAsync(string line) =>
        LutraProcess.SucceedAsync([.. LutraProcess.Program, .. line.Split(' '), "-s", cluster.Endpoints, "--timeout", "1m"]);

    [Fact]
    public async Task A_question_is_asked_whatever_variables_the_shell_exports()
    {
        await cluster.Client.PutAsync("asked/a", "1");
        using var asking = LutraProcess.Run(
        [
            "env", "JENKINS_URL=https://ci.example/", "script", "-qec",
            $"'{string.Join("' '", LutraProcess.Program)}' del --prefix asked/ -s {cluster.Endpoints} --timeout 1m", "/dev/null",
        ]);
        await asking.WriteAsync("y\n");
        await asking.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.False(await cluster.Client.ExistsAsync("asked/a"));
    }

    private Task<string> OnTerminalAsync(string line) => LutraProcess.SucceedAsync(
        "env", "NO_COLOR=1", "script", "-qec",
        $"'{string.Join("' '", LutraProcess.Program)}' {line} -s {cluster.Endpoints} --timeout 1m", "/dev/null");
}
