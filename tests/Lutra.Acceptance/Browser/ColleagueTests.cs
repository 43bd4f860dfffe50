using System.Buffers.Text;
using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console overwrites nothing that it did not show, and says what is so.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class ColleagueTests : IAsyncLifetime
{
    private RealCluster cluster = null!;
    private ConsolePage? opened;

    private ConsolePage Console => opened!;

    private ILocator Dialog => Console.Page.Locator("dialog[open]").Last;

    public async ValueTask InitializeAsync()
    {
        Tools.Require("chromium");
        cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
    }

    public async ValueTask DisposeAsync()
    {
        if (opened is not null)
            await opened.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_list_is_one_value_also_with_a_lease_and_beside_binary_data()
    {
        await cluster.Client.ApplySettingsAsync("shop/", """{"Servers": [{"Host": "a", "Port": 80}, {"Host": "b", "Port": 80}]}""");
        await cluster.Client.PutAsync("shop/Servers/2/Host", "c", TimeSpan.FromHours(1));
        await OpenAsync($"data/{Encode("shop/")}/folder");
        await Expect(Console.Text("Each value is a key")).ToBeVisibleAsync();
        await Console.Field("The folder as JSON").FillAsync("""{"Servers": [{"Host": "b", "Port": 80}, {"Host": "c"}]}""");
        await cluster.Client.PutAsync("shop/Servers/1/Port", "8443");
        await cluster.Client.PutAsync("shop/logo", "\0");

        await Console.ClickAsync("Review and save …");
        await Expect(Dialog).ToContainTextAsync("8443");
        await Console.Field("These keys").SelectOptionAsync("mine");
        await Console.ClickAsync("Next", "Save");
        await Expect(Console.Text("Saved.")).ToBeVisibleAsync();
        Assert.Equal(["b", "80", "c", "\0"], await cluster.Client.ListAsync("shop/").Select(key => key.Text()).ToListAsync());
    }

    [Fact]
    public async Task A_plan_names_the_later_write_of_another_user_and_keeps_one_that_the_page_has_not_read()
    {
        AuthChange[] changes =
            [new AddUser("root", "pw"), new AddUser("ann", "pw"), new GrantRole("root", "root"), new GrantRole("ann", "root")];
        foreach (var change in changes.Append(new EnableAuth()))
            await cluster.Client.Users.ChangeAsync(change);
        await using var root = new Client.LutraClient(new() { Endpoints = [cluster.Urls[0]], Credentials = new("root", "pw") });
        await using var ann = new Client.LutraClient(new() { Endpoints = [cluster.Urls[0]], Credentials = new("ann", "pw") });
        await root.ApplySettingsAsync("app/", Document("good"));
        var bad = await root.ApplySettingsAsync("app/", Document("bad"));
        await ann.PutAsync("app/k2500", "fixed");
        await OpenAsync("history");
        await Console.SignInAsync("root", "pw");
        await Console.Field("Only keys that begin with").FillAsync("app");
        await Console.Page.Keyboard.PressAsync("Enter");
        await Console.ClickAsync($"Revert revision {bad} and later ones");
        await ann.PutAsync("app/k2600", "unseen");

        await Console.Field("Whose changes").SelectOptionAsync("all");
        await Console.ClickAsync("Next");
        await Expect(Dialog).ToContainTextAsync("3,000 changes by root and 1 change by ann");
        await Expect(Dialog.Locator("tbody tr").First).ToContainTextAsync($"app/k2500revision {bad.Next} by ann");
        await Console.ClickAsync("Show more of the 2,999 keys");
        await Expect(Dialog.Locator("tbody tr")).ToHaveCountAsync(200);
        await Console.ClickAsync("Revert");
        Assert.Equal("bad", (await root.GetAsync("app/k0001"))!.Text());
        await Dialog.GetByRole(AriaRole.Checkbox).CheckAsync();
        await Console.ClickAsync("Revert");
        await Expect(Console.Text("Reverted 2,999 keys. Refused 1 key that changed since: app/k2600.")).ToBeVisibleAsync();

        await Console.Field("Only keys that begin with").FillAsync("");
        await Expect(Console.Page).Not.ToHaveURLAsync(new System.Text.RegularExpressions.Regex("prefix="));

        static string Document(string value) =>
            $"{{{string.Join(',', Enumerable.Range(0, 3000).Select(key => $"\"k{key:d4}\":\"{value}\""))}}}";
    }

    [Fact]
    public async Task An_undo_says_what_it_does_with_an_ended_lease_and_revives_no_lock()
    {
        await cluster.Client.GrantLeaseAsync(600, lease: 0xabc);
        await cluster.Client.PutAsync(Do.Put("job/abc", "me", 0xabc));
        await cluster.Client.PutAsync(Do.Put("session", "ann", 0xabc));
        await OpenAsync("leases");
        await Console.ClickAsync("Revoke …");
        await Expect(Dialog).ToContainTextAsync("This takes 1 lock");
        await Console.ClickAsync("Revoke");
        await Console.Link("History").ClickAsync();
        await Console.ClickAsync("Undo revision 4");
        await Expect(Dialog).ToContainTextAsync("Skip 1 key");
        await Console.Field("Keys whose lease has ended").SelectOptionAsync("true");
        await Expect(Console.Text("Restore 1 key without a lease")).ToBeVisibleAsync();
        await Expect(Dialog.Locator("tbody tr")).ToHaveCountAsync(1);
        await Console.ClickAsync("Undo");
        await Expect(Console.Text("Reverted 1 key. Left 1 key of locks alone: job/abc.")).ToBeVisibleAsync();
        Console.HasNoComplaints();
    }

    [Fact]
    public async Task An_import_prunes_neither_a_record_nor_a_state_machine()
    {
        await cluster.Client.PutAsync("shop/old", "1");
        await cluster.Client.PutAsync("shop/ring", """<key id="1" version="1"></key>""");
        await cluster.Client.PutAsync("shop/seats/log/tail", $"{Guid.Empty:N}-1");
        await OpenAsync($"data/{Encode("shop/")}/folder");
        var file = new FilePayload { Name = "shop.jsonl", MimeType = "", Buffer = """{"key":"shop/new","value":"1"}"""u8.ToArray() };
        await Console.Page.Locator("input[type=file]").SetInputFilesAsync(file);
        await Expect(Console.Field("Also delete the 1 key that the file lacks")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_download_can_be_stopped_and_a_replacement_asks_for_the_name()
    {
        await OpenAsync("cluster");
        await Console.Page.RouteAsync("**/snapshot", _ => { });
        await Console.ClickAsync("Download a snapshot");
        await Console.ClickAsync("Stop");
        await Expect(Console.Page.GetByText("Downloading")).ToBeHiddenAsync();

        await Console.ClickAsync("Change node 1", "Replace it …");
        await Expect(Dialog).ToContainTextAsync("the old member is removed at once");
        await Expect(Console.Field("To confirm, type 1")).ToHaveAttributeAsync("required", "");
    }

    private static string Encode(string name) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(name));

    private async Task OpenAsync(string part) => opened = await ConsolePage.OpenAsync(cluster.Urls[0], part);
}
