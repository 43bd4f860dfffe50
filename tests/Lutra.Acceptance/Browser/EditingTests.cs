using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>Folders, unsaved edits, secrets and locks in the console.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class EditingTests : IAsyncLifetime
{
    private const string Secret = "hunter2";

    private RealCluster cluster = null!;
    private ConsolePage console = null!;

    private ILocator Document => console.Field("The folder as JSON");

    private ILocator Value => console.Field("The value");

    public async ValueTask InitializeAsync()
    {
        Tools.Require("chromium");
        cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        await cluster.Client.PutAsync("shop/limits", """{"max":1}""");
        await cluster.Client.PutAsync("shop/DbPassword", Secret);
        await cluster.Client.PutAsync("shop/url", $"postgres://shop:{Secret}@db");
        console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
    }

    public async ValueTask DisposeAsync()
    {
        if (console is not null)
            await console.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_history_hides_locks_and_keeps_undo_in_view()
    {
        await cluster.Client.GrantLeaseAsync(600, lease: long.MaxValue);
        await cluster.Client.PutAsync(new PutOperation("job/7fffffffffffffff"u8.ToArray(), default, long.MaxValue));
        await cluster.Client.PutAsync(new PutOperation("service/abc"u8.ToArray(), default, long.MaxValue));
        await cluster.Client.RevokeLeaseAsync(long.MaxValue);
        var wide = await cluster.Client.PutAsync(new string('k', 120), new string('v', 120));

        await console.Link("History").ClickAsync();
        await Expect(console.Link("service/abc")).ToHaveCountAsync(2);
        await Expect(console.Link("job/")).ToHaveCountAsync(0);
        await Expect(console.Button($"Undo revision {wide.Revision.Value}")).ToBeInViewportAsync(new() { Ratio = 1 });
        await console.Field("Show locks").CheckAsync();
        await Expect(console.Link("job/")).ToHaveCountAsync(2);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_folder_is_exported_edited_deleted_and_imported()
    {
        var original = await StoredAsync();
        await ClickAsync("New folder");
        await console.Field("Folder").FillAsync("new");
        await ClickAsync("Next");
        await Document.UntilHoldsAsync("{}\n");
        await console.Link("Open shop/").ClickAsync();
        await Expect(console.Text("Secrets are hidden")).ToBeVisibleAsync();
        var exported = await console.Page.RunAndWaitForDownloadAsync(() => ClickAsync("Export"));
        Assert.DoesNotContain(Secret, await Document.ContentAsync(), StringComparison.Ordinal);
        await ClickAsync("Show secrets and edit");
        await Expect(console.Text("Each value is a key")).ToBeVisibleAsync();
        await Document.FillAsync("{\n\"limits\": }");
        await ClickAsync("Review and save …");
        await Expect(console.Page.GetByText("Line 2")).ToBeVisibleAsync();
        Assert.Equal("\"limits\": }", await Document.SelectionAsync());
        await Document.FillAsync("""{"limits": "<b>", "Mail": {"Port": 25}}""");
        await console.Link("Locks").ClickAsync();
        await ClickAsync("Keep editing", "Review and save …", "Save anyway");
        await Expect(console.Page.Locator("dialog tbody tr")).ToHaveTextAsync(
            ["deletedDbPassword••••••••", "createdMail/Port25", """changedlimits{"max":1}<b>""", "deletedurl••••••••"]);

        var theirs = await cluster.Client.PutAsync("shop/url", "theirs");
        await ClickAsync("Save");
        await Expect(console.Page.GetByText("nothing was saved")).ToBeVisibleAsync();
        await ClickAsync("Cancel", "Review and save …");
        await Expect(console.Page.Locator("dialog")).ToContainTextAsync("deletedurltheirs");
        await console.Field("These keys").SelectOptionAsync("mine");
        await ClickAsync("Next", "Save anyway", "Save");
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        Assert.Equal("shop/Mail/Port=25 shop/limits=<b>", await StoredAsync());
        Assert.Equal(theirs.Revision.Next, (await cluster.Client.StatusAsync()).Revision);

        await ClickAsync("Delete the folder …", "Delete");
        await Document.UntilHoldsAsync("{}\n");
        await ClickAsync("Undo the last change …", "Undo");
        await Poll.UntilAsync(async () => await Document.ContentAsync() != "{}\n");
        var text = $"\ufeff{await File.ReadAllTextAsync(await exported.PathAsync())}";
        var chooser = await console.Page.RunAndWaitForFileChooserAsync(() => ClickAsync("Import"));
        await chooser.SetFilesAsync(new FilePayload { Name = "a.json", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(text) });
        await console.Field("Also delete the 1 key that the file lacks").CheckAsync();
        await ClickAsync("Save");
        await Poll.UntilAsync(async () => await StoredAsync() == original);
    }

    [Fact]
    public async Task No_edit_is_dropped_and_no_JSON_broken_without_asking()
    {
        const string AsksOnUnload = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))";
        await ClickAsync("New key");
        await console.Field("Value").FillAsync("draft");
        await console.Page.Keyboard.PressAsync("Escape");
        await ClickAsync("Cancel");
        await console.Link("limits").ClickAsync();
        Assert.False(await console.Page.EvaluateAsync<bool>(AsksOnUnload));
        await Value.FillAsync("{broken");
        Assert.True(await console.Page.EvaluateAsync<bool>(AsksOnUnload));
        var url = console.Page.Url;
        await console.Page.GoBackAsync();
        await ClickAsync("Keep editing", "Save", "Keep editing");
        await Expect(console.Page).ToHaveURLAsync(url);
        Assert.Contains("max", await StoredAsync(), StringComparison.Ordinal);

        var saving = new TaskCompletionSource<IRoute>();
        await console.Page.RouteAsync("**/txn", saving.SetResult, new() { Times = 1 });
        await ClickAsync("Save", "Save anyway");
        var route = await saving.Task;
        await Value.FillAsync("typed while saving");
        await route.ContinueAsync();
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        await Value.UntilHoldsAsync("typed while saving");
        Assert.Contains("{broken", await StoredAsync(), StringComparison.Ordinal);
        await ClickAsync("Undo the save …", "Discard", "Undo");
        await Value.UntilHoldsAsync("""{"max":1}""");
        console.HasNoComplaints();
    }

    [Fact]
    public async Task An_edit_outlives_its_session()
    {
        foreach (var change in (AuthChange[])[new AddUser("root", "old"), new GrantRole("root", "root"), new EnableAuth()])
            await cluster.Client.Users.ChangeAsync(change);
        await console.Page.ReloadAsync();
        await console.Field("User").FillAsync("root");
        await console.Field("Password").FillAsync("old");
        await ClickAsync("Sign in");
        await console.Link("limits").ClickAsync();
        await Value.FillAsync("[]");
        await ClickAsync("Sign out", "Keep editing");
        await console.Page.EvaluateAsync("sessionStorage.setItem('lutra-token', 'expired.1')");
        await console.Field("Password").FillAsync("old");
        await ClickAsync("Sign in", "Save");
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        await Value.UntilHoldsAsync("[]");
    }

    [Fact]
    public async Task Secrets_are_hidden_until_asked_for_and_locks_show_their_queue()
    {
        await console.Link("DbPassword").ClickAsync();
        await Expect(console.Button("Show the value")).ToBeVisibleAsync();
        await Expect(Value).ToHaveCountAsync(0);
        Assert.DoesNotContain(Secret, await console.Page.ContentAsync(), StringComparison.Ordinal);
        await ClickAsync("Show the value");
        await Value.UntilHoldsAsync(Secret);
        foreach (var page in (string[])["Changes", "History"])
        {
            await console.Link(page).ClickAsync();
            await Expect(console.Page.Locator($".page.{page.ToLowerInvariant()} tbody tr")).ToHaveCountAsync(3);
            Assert.DoesNotContain(Secret, await console.Page.ContentAsync(), StringComparison.Ordinal);
            await ClickAsync("Show the value of shop/DbPassword");
            await Expect(console.Text(Secret)).ToBeVisibleAsync();
        }

        // The order is that of arrival, not of the keys, and the last key is no entry.
        foreach (var (key, lease) in ((string, long)[])[("deploy/7fffffffffffffff", long.MaxValue), ("deploy/1", 1), ("deploy/a", 2)])
        {
            await cluster.Client.GrantLeaseAsync(600, lease);
            await cluster.Client.PutAsync(new PutOperation(Encoding.UTF8.GetBytes(key), "<host>"u8.ToArray(), lease));
        }

        await console.Link("Locks").ClickAsync();
        var rows = console.Page.Locator("tbody tr");
        await Expect(rows).ToHaveTextAsync(
            [new Regex($"^deployholder<host>.*s5{long.MaxValue}Free"), new Regex("^deploywaiter 1<host>61$")]);
        await cluster.Client.RevokeLeaseAsync(long.MaxValue);
        await Expect(rows).ToHaveTextAsync([new Regex("^deployholder<host>.*s61Free")]);
        console.HasNoComplaints();
    }

    private Task ClickAsync(params string[] buttons) => console.ClickAsync(buttons);

    private async Task<string> StoredAsync() =>
        string.Join(' ', await cluster.Client.ListAsync("shop/").Select(found => $"{found.KeyText()}={found.Text()}").ToListAsync());
}
