using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console with double clicks, lost responses and a colleague who writes at the same time.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class ImpatienceTests : IAsyncLifetime
{
    private RealCluster cluster = null!;
    private ConsolePage console = null!;

    private IPage Page => console.Page;

    private ILocator Dialog => Page.Locator("dialog");

    private ILocator Rows => Page.Locator("main tbody tr");

    public async ValueTask InitializeAsync()
    {
        Tools.Require("chromium");
        cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        console = await ConsolePage.OpenAsync(cluster.Urls[0], "space/!!!");
    }

    public async ValueTask DisposeAsync()
    {
        if (console is not null)
            await console.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Access_is_taken_away_once_and_by_name_and_a_grant_takes_none()
    {
        await ChangeAsync(
            new AddUser("sam", null), new AddUser(".", "pw"), new AddRole("a"), new AddRole("b"), new GrantRole("sam", "a"),
            new GrantRole("sam", "b"), new GrantPermission("b", new(PermissionKind.Read, KeyRange.Prefix("shop/"u8.ToArray()))));
        await Expect(console.Text("There are no keys here.")).ToBeVisibleAsync();
        await console.Link("Users").ClickAsync();
        await console.Button("Remove the role a from sam").DblClickAsync();
        await Expect(Dialog).ToContainTextAsync("Remove the role a from sam");
        await console.Button("Remove").DblClickAsync();
        await Expect(console.Text("sam no longer has the role a.")).ToBeVisibleAsync();
        await Expect(Dialog).ToHaveCountAsync(0);
        Assert.Equal<string>(["b"], (await cluster.Client.Users.UserAsync("sam")).Roles);

        var role = Page.Locator("[data-key=role-b]");
        await role.GetByText("Add a permission").ClickAsync();
        await console.Field("Access").SelectOptionAsync("write");
        await console.ClickAsync("Add");
        await Expect(Dialog).ToContainTextAsync("Either enter a prefix or key, or choose all keys.");
        await console.Field("Prefix or key").FillAsync("shop/");
        await console.ClickAsync("Add");
        await Expect(role).ToContainTextAsync("read and write shop/");

        await role.GetByText("Delete …").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("Users who have this role: sam.");
        await ChangeAsync(new GrantRole(".", "b"));
        await console.ClickAsync("Delete");
        await Expect(Dialog).ToContainTextAsync("Someone has changed this");

        await Expect(Page.Locator("[data-key=user-sam]")).ToContainTextAsync("certificate only");
        var put = await Page.APIRequest.PutAsync($"{cluster.Urls[0]}users/sam/password", new() { DataObject = new { password = "x" } });
        Assert.Equal(409, put.Status);
    }

    [Fact]
    public async Task An_open_page_follows_its_roles_and_its_list_continues_after_a_new_sign_in()
    {
        await ChangeAsync(
            new AddUser("root", "pw"), new GrantRole("root", "root"), new AddUser("sam", "pw"), new AddRole("shop"),
            new GrantPermission("shop", new(PermissionKind.Read, KeyRange.Prefix("shop/"u8.ToArray()))), new EnableAuth());
        await using var root = cluster.Connect(cluster.Urls, TimeSpan.FromMinutes(2), new("root", "pw"));
        await console.SignInAsync("sam", "pw");
        await console.Link("Changes").ClickAsync();
        await Expect(Page.GetByText("This user may not read all keys.")).ToBeVisibleAsync();
        await root.Users.ChangeAsync(new GrantRole("sam", "shop"));
        await root.PutAsync("shop/1", "a");
        await Expect(Rows).ToHaveCountAsync(1);

        await root.Users.ChangeAsync(new SetPassword("sam", "new"));
        await Expect(Page.GetByText("Your session has ended.")).ToBeVisibleAsync();
        await root.PutAsync("shop/2", "a");
        for (var other = 0; other < 60; other++)
            await root.PutAsync("other", "a");
        await console.SignInAsync("sam", "new");
        await Expect(Rows.Locator(".name")).ToHaveTextAsync(["shop/2", "shop/1"]);
        await console.Link("Users").ClickAsync();
        await Expect(console.Text("You may read keys that begin with shop/")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_lease_stays_under_the_pointer_is_found_in_either_notation_and_is_revoked_only_as_shown()
    {
        await cluster.Client.GrantLeaseAsync(600, 1);
        await cluster.Client.GrantLeaseAsync(600, 0xabc);
        for (var key = 1; key <= 6; key++)
            await cluster.Client.PutAsync(Do.Put($"service/{key}", "", 0xabc));
        await console.Link("Leases").ClickAsync();
        await Rows.Last.GetByText("Revoke …").HoverAsync();
        await cluster.Client.RevokeLeaseAsync(1);
        await Expect(Page.Locator("#held")).ToBeVisibleAsync();
        await Page.Mouse.DownAsync();
        await Page.Mouse.UpAsync();
        await Expect(Dialog).ToContainTextAsync(new Regex("Revoke lease 2748.*service/6"));
        await cluster.Client.PutAsync(Do.Put("service/7", "", 0xabc));
        await console.ClickAsync("Revoke");
        await Expect(Dialog).ToContainTextAsync("so it was not revoked");
        await console.ClickAsync("Cancel");

        foreach (var text in (string[])["0000000000000abc", "2748", "SERVICE/7"])
        {
            await console.Field("Search by id or key").FillAsync("nothing");
            await Expect(Rows).ToHaveCountAsync(0);
            await console.Field("Search by id or key").FillAsync(text);
            await Expect(Rows).ToHaveCountAsync(1);
        }

        await console.ClickAsync("Revoke …", "Revoke");
        await Expect(Rows).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_lock_shows_its_age_and_is_freed_and_an_etcd_client_waits_for_a_lock_below_its_own()
    {
        foreach (var (key, value, lease) in ((string, string, long)[])[("jobs/deploy/1", "db1:7", 1), ("jobs/2", "", 2)])
        {
            await cluster.Client.GrantLeaseAsync(600, lease);
            await cluster.Client.PutAsync(Do.Put(key, value, lease));
        }

        await console.Link("Locks").ClickAsync();
        await Expect(Rows).ToHaveTextAsync(
            [new Regex("^jobswaiter 1for jobs/deploy/1"), new Regex(@"^jobs/deployholderdb1:7\d.* s\d+ min")]);
        await console.ClickAsync("Free jobs/deploy");
        await Expect(Dialog).ToContainTextAsync(new Regex("It is held by db1:7.*Next in line for jobs is the owner of lease 2"));
        await console.ClickAsync("Free");
        await Expect(Rows).ToHaveTextAsync([new Regex("^jobsholder")]);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_draft_is_saved_beside_other_changes_and_a_repeat_after_a_lost_response_gets_the_first_result()
    {
        await cluster.Client.GrantLeaseAsync(600, 1);
        await cluster.Client.PutAsync(Do.Put("shop/session", "1", 1));
        await cluster.Client.PutAsync("shop/mine", "1");
        await console.Link("Data").ClickAsync();
        await console.Link("Open shop/").ClickAsync();
        await Expect(console.Text("Each value is a key")).ToBeVisibleAsync();
        await console.Field("The folder as JSON").FillAsync("""{"mine": "2", "session": "1"}""");
        await cluster.Client.RevokeLeaseAsync(1);
        await cluster.Client.PutAsync("shop/before/review", "3");
        await console.ClickAsync("Review and save …");
        await Expect(Dialog).ToContainTextAsync("Change 1 key in shop/");
        await cluster.Client.PutAsync("shop/during", "4");
        await console.ClickAsync("Save");
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        Assert.Equal(["3", "4", "2"], await cluster.Client.ListAsync("shop/").Select(key => key.Text()).ToListAsync());

        await Poll.UntilAsync(async () =>
            (await console.Field("The folder as JSON").ContentAsync()).Contains("during", StringComparison.Ordinal));
        await console.Field("The folder as JSON").FillAsync("""{"mine": "5"}""");
        await console.ClickAsync("Review and save …");
        await RepeatAsync("Save", "**/config/*prune=*");
        await console.ClickAsync("Rename …");
        await console.Field("To").FillAsync("store");
        await console.ClickAsync("Next");
        await RepeatAsync("Rename", "**/console/copy?*");
        await Expect(Page.Locator("h2.key")).ToHaveTextAsync("store/");
        await console.ClickAsync("Delete the folder …");
        await RepeatAsync("Delete", "**/txn");
        await Expect(console.Text("Deleted 1 key.")).ToBeVisibleAsync();

        async Task RepeatAsync(string button, string request)
        {
            await Expect(console.Button(button)).ToBeVisibleAsync();
            await console.LoseResponseAsync(request);
            await console.ClickAsync(button);
            await Expect(Dialog).ToContainTextAsync("The change may have been applied.");
            await console.ClickAsync(button);
            await Expect(Dialog).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task A_large_search_shows_its_match_and_drops_what_no_longer_matches_and_a_large_folder_is_not_editable()
    {
        foreach (var batch in Enumerable.Range(0, 5100).Select(key => Do.Put($"big/{key}", "1")).Chunk(125))
            await cluster.Client.TransactAsync(new TransactionOperation([], [.. batch], []));
        await cluster.Client.PutAsync("city", $"{new string('x', 500)} münchen");
        await console.Link("Data").ClickAsync();
        await console.Link("Open big/").ClickAsync();
        await Expect(Page.GetByText("cannot be edited as a whole")).ToBeVisibleAsync();
        await Expect(console.Button("Review and save …")).ToHaveCountAsync(0);

        await console.Field("Search keys and values").FillAsync("MÜNCHEN ");
        await Expect(console.Button("Search again")).ToBeVisibleAsync();
        await Expect(Page.Locator("mark")).ToHaveTextAsync("münchen");
        await cluster.Client.PutAsync("city", "bonn");
        await Expect(Page.Locator(".results li")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task History_refuses_half_a_time_offers_no_undo_of_a_compacted_revision_and_reads_large_values_in_pages()
    {
        foreach (var key in (string[])["a", "b", "c"])
            await cluster.Client.PutAsync(key, new string('v', 1_000_000));
        await cluster.Client.CompactAsync(new Revision(3));
        await console.Link("History").ClickAsync();
        await Expect(Page.GetByLabel("Undo revision")).ToHaveCountAsync(1);
        await console.Field("Until").PressSequentiallyAsync("01012030");
        await Expect(Page.GetByText("Complete the date and the time")).ToBeVisibleAsync();

        await console.Field("Until").FillAsync("2999-01-01T12:00");
        await console.Field("Show").SelectOptionAsync("keys");
        await Expect(Rows.Locator(".name")).ToHaveTextAsync(["a", "b"]);
        await console.ClickAsync("Show more");
        await Expect(Rows.Locator(".name")).ToHaveTextAsync(["a", "b", "c"]);

        await console.Link("Clients").ClickAsync();
        await Expect(console.Text("Busiest")).ToBeVisibleAsync();
        Assert.False(await Page.Locator(".wide").EvaluateAsync<bool>("table => table.scrollWidth > table.clientWidth"));
    }

    private async Task ChangeAsync(params AuthChange[] changes)
    {
        foreach (var change in changes)
            await cluster.Client.Users.ChangeAsync(change);
    }
}
