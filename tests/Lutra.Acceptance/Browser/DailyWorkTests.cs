using System.Buffers.Text;
using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>Editing, comparing and moving realistic values in the console, while others change them.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class DailyWorkTests : IAsyncLifetime
{
    private static readonly string Yaml =
        $"\ufeff{string.Concat(Enumerable.Range(0, 80).Select(line => $"limit{line}: 12345678901234567890\r\n"))}host: blue";

    private RealCluster cluster = null!;
    private ConsolePage console = null!;

    private IPage Page => console.Page;

    private ILocator Value => console.Field("The value");

    public async ValueTask InitializeAsync()
    {
        Tools.Require("chromium");
        cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("staging/gateway", Yaml);
        await cluster.Client.PutAsync("staging/host", "blue");
        console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
    }

    public async ValueTask DisposeAsync()
    {
        if (console is not null)
            await console.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_editor_keeps_its_place_and_all_other_bytes_and_shows_each_change(bool hasCodeMirror)
    {
        var caller = await Page.EvaluateAsync<string>("async () => (await fetch('me')).text()");
        var plainCaller = caller.Replace("\"has_editor\":true", "\"has_editor\":false", StringComparison.Ordinal);
        var isPacked = Environment.GetEnvironmentVariable("LUTRA_PROGRAM")?.EndsWith("-linux-x64", StringComparison.Ordinal) == true;
        Assert.SkipWhen(hasCodeMirror && caller == plainCaller && !isPacked, "Only ./pack adds CodeMirror.");
        await Page.RouteAsync("**/console/me", route => route.FulfillAsync(new() { Body = hasCodeMirror ? caller : plainCaller }));
        await Page.ReloadAsync();
        await console.Link("gateway").ClickAsync();
        await Expect(Page.GetByText("Written on 2")).ToBeVisibleAsync();
        await Expect(Page.Locator(".cm-lineNumbers")).ToHaveCountAsync(hasCodeMirror ? 1 : 0);
        Assert.InRange((await Page.Locator(".field").BoundingBoxAsync())!.Height, 400, 720);

        await console.ClickAsync("Show changes");
        await Value.PressAsync("Control+End");
        await Page.Keyboard.InsertTextAsync("bird");
        await Expect(Page.Locator(".drawer ins")).ToContainTextAsync("bird");
        await Page.Keyboard.PressAsync("Control+s");
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        await Page.Keyboard.InsertTextAsync(": [");
        await Expect(Page.Locator(".invalid")).ToContainTextAsync("Not valid YAML. Line 81");

        await cluster.Client.PutAsync("staging/gateway", Yaml.Replace("limit40", "theirs", StringComparison.Ordinal) + "bird");
        await Expect(Page.Locator(".notice ins")).ToHaveTextAsync("theirs");
        await console.ClickAsync("Save");
        await Expect(Page.GetByText("Not saved, because")).ToBeVisibleAsync();
        await console.ClickAsync("Overwrite theirs", "Undo the save …");
        Assert.Equal(0, await Page.GetByText("Not saved, because").CountAsync());
        await Expect(Page.Locator("dialog ins").First).ToHaveTextAsync("theirs");
        Assert.Equal(Encoding.UTF8.GetBytes($"{Yaml}bird: ["), (await cluster.Client.GetAsync("staging/gateway"))!.Value.ToArray());
        await console.ClickAsync("Cancel");
        await console.Link("Who changed it").ClickAsync();
        await Expect(Page.Locator("tbody del").First).ToHaveTextAsync("theirs");
        console.HasNoComplaints();
    }

    [Fact]
    public async Task CodeMirror_searches_without_the_focus_and_does_not_undo_edits_of_a_replaced_text()
    {
        await console.Link("host").ClickAsync();
        await Value.UntilHoldsAsync("blue");
        Assert.SkipWhen(await Page.Locator(".cm-editor").CountAsync() == 0, "Only ./pack adds CodeMirror.");
        await Page.Keyboard.PressAsync("Control+f");
        await Expect(console.Field("Find")).ToBeFocusedAsync();

        await Value.PressAsync("End");
        await Value.PressAsync("Backspace");
        await console.ClickAsync("Discard changes");
        await Page.Locator("dialog .danger").ClickAsync();
        await Value.UntilHoldsAsync("blue");
        await Value.PressAsync("Backspace");
        await Value.PressAsync("Control+z");
        await Value.PressAsync("Control+z");
        Assert.Equal("blue", await Value.ContentAsync());
    }

    [Fact]
    public async Task A_search_keeps_its_place_and_is_current_or_says_that_it_is_not()
    {
        await console.Field("Search keys and values").FillAsync("host");
        await console.Link("staging/host").ClickAsync();
        await console.Link("Who changed it").ClickAsync();
        await Expect(console.Field("Search keys and values")).ToBeHiddenAsync();
        await Page.GoBackAsync();
        await Expect(console.Field("Search keys and values")).ToHaveValueAsync("host");
        await Page.ReloadAsync();
        await Expect(console.Field("Search keys and values")).ToHaveValueAsync("host");

        await console.ClickAsync("Delete …");
        await cluster.Client.PutAsync("staging/host", "pink");
        await Expect(Page.Locator(".results")).ToContainTextAsync("pink");
        await Value.UntilHoldsAsync("pink");
        await console.ClickAsync("Delete");
        await Expect(Page.GetByText("so it was not deleted")).ToBeVisibleAsync();
        await console.ClickAsync("Cancel");

        await Value.FillAsync("draft");
        cluster.Process(0).Pause();
        await Expect(console.Text("This page may be out of date.")).ToBeVisibleAsync();
        cluster.Process(0).Continue();
        await Expect(console.Text("This page may be out of date.")).ToBeHiddenAsync();
        Assert.Equal("draft", await Value.ContentAsync());
    }

    [Fact]
    public async Task Ten_visible_tabs_save_and_follow_a_key()
    {
        await console.Link("host").ClickAsync();
        await Value.UntilHoldsAsync("blue"); // The page's address changes only after the click has returned.
        for (var tab = 1; tab < 10; tab++)
        {
            var other = await Page.Context.NewPageAsync();
            await other.GotoAsync(Page.Url);
            await other.GetByLabel("The value").UntilHoldsAsync("blue");
        }

        await Value.FillAsync("pink");
        await console.ClickAsync("Save");
        foreach (var tab in Page.Context.Pages)
            await tab.GetByLabel("The value").UntilHoldsAsync("pink");
    }

    [Fact]
    public async Task A_folder_is_compared_and_renamed_only_as_previewed_and_that_is_undone()
    {
        await cluster.Client.PutAsync("prod/host", "pink");
        await OpenFolderAsync("staging/");
        await Expect(console.Field("The folder as JSON")).ToHaveCSSAsync("white-space", "pre");
        await NameAsync("Compare …", "With", "prod");
        await Expect(console.Text("1 different, 1 only in staging/, 0 only in prod/")).ToBeVisibleAsync();
        await console.ClickAsync("Close");
        await NameAsync("Copy to …", "To", "staging/old");
        await Expect(Page.Locator("dialog .fault")).ToContainTextAsync("overlap");
        await console.ClickAsync("Cancel");

        await NameAsync("Copy to …", "To", "prod");
        await console.ClickAsync("Copy");
        await console.Field("Overwrite 1 key").CheckAsync();
        var theirs = await cluster.Client.PutAsync("prod/host", "theirs");
        await console.ClickAsync("Copy");
        await Expect(Page.Locator("dialog .fault")).ToContainTextAsync("Nothing was written");
        await console.ClickAsync("Cancel");

        await NameAsync("Rename …", "To", "prod");
        await console.Field("Overwrite 1 key").CheckAsync();
        await console.ClickAsync("Rename", "Undo …");
        await Expect(console.Text($"Undo revision {theirs.Revision.Next}")).ToBeVisibleAsync();
        Assert.Equal((0, 2), (await CountAsync("staging/"), await CountAsync("prod/")));
        await console.ClickAsync("Undo");
        await Expect(console.Text("Reverted 4 keys.")).ToBeVisibleAsync();
        Assert.Equal("theirs", (await cluster.Client.GetAsync("prod/host"))!.Text());
    }

    [Fact]
    public async Task A_copy_can_add_only_the_missing_keys()
    {
        await cluster.Client.PutAsync("prod/host", "pink");
        await OpenFolderAsync("staging/");
        await console.ClickAsync("Copy to …");
        await console.Field("Copy only the keys that are missing there").CheckAsync();
        await console.Field("To").FillAsync("prod");
        await console.ClickAsync("Next", "Copy");
        await Expect(Page.GetByText("Copied 1 key in")).ToBeVisibleAsync();
        Assert.Equal([Yaml, "pink"], await cluster.Client.ListAsync("prod/").Select(key => key.Text()).ToListAsync());
    }

    [Fact]
    public async Task A_file_that_empties_a_list_is_imported_and_so_is_one_that_apply_would_refuse()
    {
        await cluster.Client.PutAsync("staging/admins/0", "former");
        await OpenFolderAsync("staging/");
        await ImportAsync([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("""{"admins":null}""")], "Delete 1 key in staging/");
        Assert.Equal(2, await CountAsync("staging/"));

        await ImportAsync("""{"a": 1, "A": 2}"""u8.ToArray(), "lutra apply would refuse");
        Assert.Equal(4, await CountAsync("staging/"));

        // The file fits in a request, but its keys and their compares do not.
        var names = Enumerable.Range(0, 1000).Select(key => $"\"{key}{new string('n', 900)}\": 1");
        await ImportAsync(Encoding.UTF8.GetBytes($"{{{string.Join(',', names)}}}"), "Create 1,000 keys");
        await ImportAsync(Encoding.UTF8.GetBytes($"{{{string.Join(',', names).Replace(": 1", ": 2", StringComparison.Ordinal)}}}"),
            "Change 1,000 keys", isLast: false);
        await Expect(Page.GetByText("This takes 2 revisions")).ToBeVisibleAsync();
        await console.ClickAsync("Save");
        await Poll.UntilAsync(async () => await cluster.Client.ListAsync("staging/").CountAsync(key => key.Text() == "2") == 1001);

        async Task ImportAsync(byte[] content, string preview, bool isLast = true)
        {
            await Page.Locator("input[type=file]").SetInputFilesAsync(new FilePayload { Name = "a.json", MimeType = "", Buffer = content });
            await Expect(Page.Locator("dialog")).ToContainTextAsync(preview);
            await console.ClickAsync("Save");
            if (isLast)
                await Expect(Page.Locator("dialog")).ToBeHiddenAsync();
        }
    }

    [Fact]
    public async Task Files_are_read_and_written_as_by_the_command_line()
    {
        await cluster.Client.GrantLeaseAsync(600, lease: 0xabc);
        await cluster.Client.PutAsync(Do.Put("staging/job/abc", "me", 0xabc));
        await cluster.Client.PutAsync(Do.Put("staging/session", "ann", 0xabc));
        await OpenFolderAsync("staging/");
        var file = await (await Page.RunAndWaitForDownloadAsync(() => console.ClickAsync("Export"))).PathAsync();
        await Expect(Page.Locator("dialog")).ToContainTextAsync("left out: 'staging/job/abc'");
        await console.ClickAsync("OK");
        var lines = await File.ReadAllTextAsync(file);
        var (_, exported) = await LutraProcess.RunAsync("export", "-s", cluster.Endpoints, "--prefix=staging/");
        Assert.Equal(lines, exported[..(exported.LastIndexOf('}') + 2)]);

        await cluster.Client.RevokeLeaseAsync(0xabc);
        await ImportAsync(lines);
        Assert.Equal(600, (await cluster.Client.LeaseAsync((await cluster.Client.GetAsync("staging/session"))!.Lease)).GrantedTtlSeconds);
        await ChooseAsync(Encoding.UTF8.GetBytes(lines));
        await Expect(console.Text("The folder already matches a.json.")).ToBeVisibleAsync();
        await ChooseAsync("""
            {"key":"staging/host","value":"blue","ttl":900}
            {"key":"staging/session","value":"ann","ttl":900}
            """u8.ToArray());
        await Expect(Page.Locator("dialog")).ToContainTextAsync("value and expiry: staging/session.");
        await Expect(Page.Locator("dialog")).ToContainTextAsync("Permanent keys will expire: staging/host.");
        await console.ClickAsync("Save");
        await Expect(Page.Locator("dialog")).ToBeHiddenAsync();
        Assert.NotEqual(0, (await cluster.Client.GetAsync("staging/host"))!.Lease);
        await ImportAsync("""{"header":{"cluster_id":1,"revision":2},"kvs":[{"key":"c3RhZ2luZy9h","value":"Yg=="}],"count":1}""");
        await ImportAsync("""{"keys": [{"key": "c", "value": "d"}]}""");
        Assert.Equal(
            ["staging/a", "staging/gateway", "staging/host", "staging/keys/0/key", "staging/keys/0/value", "staging/session"],
            await cluster.Client.ListAsync("staging/").Select(key => key.KeyText()).ToListAsync());

        await ChooseAsync(Encoding.Latin1.GetBytes("""{"a": "ü"}"""));
        await Expect(Page.GetByText("Cannot read 'a.json': it is not UTF-8")).ToBeVisibleAsync();

        Task ChooseAsync(byte[] content) =>
            Page.Locator("input[type=file]").SetInputFilesAsync(new FilePayload { Name = "a.json", MimeType = "", Buffer = content });

        async Task ImportAsync(string text)
        {
            await ChooseAsync(Encoding.UTF8.GetBytes(text));
            await console.ClickAsync("Save");
            await Expect(Page.Locator("dialog")).ToBeHiddenAsync();
        }
    }

    [Fact]
    public async Task The_old_name_of_a_renamed_key_is_gone_and_an_undo_of_only_the_new_name_says_so()
    {
        await console.Link("host").ClickAsync();
        await NameAsync("Rename …", "To", "staging/server");
        await console.ClickAsync("Rename");
        await Expect(Page.Locator("h2.key")).ToHaveTextAsync("staging/server");
        await NameAsync("Compare …", "With", "staging/host");
        await Expect(console.Text("staging/host does not exist.")).ToBeVisibleAsync();
        await console.ClickAsync("Cancel");

        await console.Link("Who changed it").ClickAsync();
        await Page.GetByLabel("Undo revision").ClickAsync();
        await Expect(Page.GetByText("its old name does not come back")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_large_export_is_imported_in_batches_that_delete_last_and_only_if_chosen()
    {
        byte[] binary = [0, 255];
        var puts = Enumerable.Range(0, 5000).Select(key => new PutOperation(Encoding.UTF8.GetBytes($"staging/plans/{key}"), binary));
        foreach (var batch in puts.Chunk(125))
            await cluster.Client.TransactAsync(new TransactionOperation([], [.. batch], []));
        await cluster.Client.PutAsync("prod/extra", "1");
        await OpenFolderAsync("staging/");
        await NameAsync("Copy to …", "To", "prod");
        await Expect(Page.Locator("dialog .fault")).ToContainTextAsync("export this folder");
        await console.ClickAsync("Cancel");
        var file = await (await Page.RunAndWaitForDownloadAsync(() => console.ClickAsync("Export"))).PathAsync();
        await OpenFolderAsync("prod/");

        await ImportAsync();
        await console.Field("Also delete the 1 key that the file lacks").CheckAsync();
        await Expect(console.Text("Create 5,002 keys and delete 1 key in prod/")).ToBeVisibleAsync();
        await Expect(Page.GetByText("This takes 2 revisions")).ToBeVisibleAsync();
        await cluster.Client.PutAsync("prod/plans/999", "theirs");
        await console.ClickAsync("Save");
        await Expect(Page.GetByText("4,096 of 5,003 changes were made")).ToBeVisibleAsync();
        await console.ClickAsync("Cancel");

        await ImportAsync();
        await console.ClickAsync("Save");
        await Expect(console.Text("The import made 906 changes.")).ToBeVisibleAsync();
        Assert.Equal(5003, await CountAsync("prod/"));
        Assert.Equal(binary, (await cluster.Client.GetAsync("prod/plans/999"))!.Value.ToArray());

        // The store is now too large to repeat a search after each change.
        await console.Field("Search keys and values").FillAsync("extra");
        await Expect(console.Button("Search again")).ToBeVisibleAsync();
        await cluster.Client.PutAsync("prod/extra", "pink");
        await Expect(Page.Locator(".results")).ToContainTextAsync("pink");
        await console.Link("prod/extra").ClickAsync();
        await Value.UntilHoldsAsync("pink");
        await NameAsync("Rename …", "To", "prod/extras");
        await console.ClickAsync("Rename");
        await Expect(Page.Locator(".results")).ToContainTextAsync("prod/extras");

        async Task ImportAsync()
        {
            await Page.Locator("input[type=file]").SetInputFilesAsync(file);
            await console.ClickAsync("Next");
        }
    }

    private ValueTask<int> CountAsync(string prefix) => cluster.Client.ListAsync(prefix).CountAsync();

    private async Task OpenFolderAsync(string prefix)
    {
        await Page.EvaluateAsync($"location.hash = 'data/{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(prefix))}/folder'");
        await Expect(Page.Locator("h2.key")).ToHaveTextAsync(prefix);
    }

    private async Task NameAsync(string button, string field, string name)
    {
        await console.ClickAsync(button);
        await console.Field(field).FillAsync(name);
        await console.ClickAsync("Next");
    }
}
