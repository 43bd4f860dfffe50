using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Etcd;
using Lutra.Acceptance.Etcd.Following;
using Lutra.Acceptance.Processes;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console at <c>/console</c>, used in a real browser.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class ConsoleTests
{
    private const string HostileKey = "<img src=x onerror=alert(1)>";
    private const string HostileValue = "<script>alert(2)</script>\"'&";

    [Fact]
    public async Task A_value_is_found_edited_and_never_overwritten_unseen()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("app/config/url", "old");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");

        // A folder that contains only a folder opens that one as well.
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = "url" }).ClickAsync();
        await console.Field("The value").UntilHoldsAsync("old");
        await console.Field("The value").FillAsync("mine");
        await console.Button("Save").ClickAsync();
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        Assert.Equal("mine", await TextAsync(cluster, "app/config/url"));

        await console.Field("The value").FillAsync("mine again");
        await cluster.Client.PutAsync("app/config/url", "theirs");
        await Expect(console.Page.GetByText("Someone changed this key")).ToBeVisibleAsync();
        var saving = new TaskCompletionSource<Microsoft.Playwright.IRoute>();
        await console.Page.RouteAsync("**/txn", saving.SetResult, new() { Times = 1 });
        await console.Button("Save").ClickAsync();
        var route = await saving.Task;
        var refusal = await route.FetchAsync();
        Assert.Equal("theirs", await TextAsync(cluster, "app/config/url"));

        // The refusal arrives after the event of a later change, and must not replace it.
        await cluster.Client.PutAsync("app/config/url", "theirs too");
        await Expect(console.Page.Locator(".notice pre")).ToHaveTextAsync("theirs too");
        await console.Page.RunAndWaitForRequestFinishedAsync(() => route.FulfillAsync(new() { Response = refusal }));
        await console.Button("Overwrite theirs").ClickAsync();
        await Expect(console.Page.GetByText("Someone changed this key")).ToBeHiddenAsync();
        Assert.Equal("mine again", await TextAsync(cluster, "app/config/url"));
        console.HasNoComplaints();
    }

    [Fact]
    public async Task An_open_key_is_still_followed_after_a_compaction_overtook_its_watch()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("motd", "first");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
        var watching = new TaskCompletionSource<Microsoft.Playwright.IRoute>();
        await console.Page.RouteAsync("**/watch?key_base64=*", watching.SetResult, new() { Times = 1 });
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = "motd" }).ClickAsync();
        var route = await watching.Task;
        await cluster.Client.PutAsync("motd", "second");
        var third = await cluster.Client.PutAsync("motd", "third");
        await cluster.Client.CompactAsync(third.Revision);

        await route.ContinueAsync();
        await console.Field("The value").UntilHoldsAsync("third");
        await cluster.Client.PutAsync("motd", "fourth");
        await console.Field("The value").UntilHoldsAsync("fourth");
    }

    [Fact]
    [FullTier]
    public async Task A_follower_shows_its_lag_its_last_equal_hash_and_the_obstacles_to_a_takeover()
    {
        Tools.Require("chromium");
        await using var etcd = await RealEtcd.StartAsync(options: ["--max-txn-ops=5000"]);
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await etcd.Client.PutAsync("name", "otter");
        await lutra.FollowAsync();
        await using var console = await ConsolePage.OpenAsync(lutra.Urls[0], "cluster");

        await Expect(console.Page.Locator(".answers")).ToContainTextAsync(
            new Regex(@"at revision 2, at most .* behind\. The hashes were equal at revision 2: \d+"));
        await Expect(console.Page.Locator(".findings")).ToContainTextAsync("The source accepts longer transactions than --max-txn-ops");
        console.HasNoComplaints();
    }

    [Fact]
    public async Task The_hit_of_a_search_opens_at_the_match()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("hosts", $"{string.Concat(Enumerable.Repeat("web\n", 500))}DB1.prod (main)");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data?search=db1.prod+(");
        await console.Page.Locator(".results a").ClickAsync();
        await Expect(console.Field("The value")).ToBeFocusedAsync();
        await console.Page.Keyboard.TypeAsync("db2 (");
        await console.Button("Save").ClickAsync();
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        Assert.EndsWith("web\ndb2 (main)", await TextAsync(cluster, "hosts"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_and_values_stay_text()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync(HostileKey, HostileValue);
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = HostileKey }).ClickAsync();
        await console.Field("The value").UntilHoldsAsync(HostileValue);
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = "Changes" }).ClickAsync();
        await Expect(console.Field("The value")).ToHaveCountAsync(0); // The previous page shows the value too.
        await Expect(console.Text(HostileValue)).ToBeVisibleAsync();
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = "History" }).ClickAsync();
        await console.Button("Undo revision 2").ClickAsync();
        await Expect(console.Text(HostileValue)).ToHaveCountAsync(2);
        await Expect(console.Page.Locator("dialog")).ToContainTextAsync(HostileKey);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_deleted_prefix_is_found_in_the_history_and_undone()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        for (var key = 0; key < 8; key++)
            await cluster.Client.PutAsync($"app/{key}", "old");
        var deleted = await cluster.Client.DeleteAsync(new DeleteOperation(KeyRange.All));
        await cluster.Client.PutAsync("app/7", "newer");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        await console.ClickAsync("and 3 more keys");
        await Expect(console.Page.Locator("dialog tbody tr")).ToHaveCountAsync(8);
        await console.ClickAsync("Close");
        await console.Button($"Undo revision {deleted.Revision}").ClickAsync();
        await Expect(console.Text("Refuse 1 key that changed since")).ToBeVisibleAsync();
        await console.Button("Undo").ClickAsync();
        await Expect(console.Text("Reverted 7 keys. Refused 1 key that changed since: app/7.")).ToBeVisibleAsync();
        Assert.Equal(("old", "newer"), (await TextAsync(cluster, "app/0"), await TextAsync(cluster, "app/7")));

        await console.Field("Show").SelectOptionAsync("diff");
        await console.Field("Between").FillAsync("2020-01-01T12:00");
        await Expect(console.Text("created")).ToHaveCountAsync(8);
        await console.Field("Show").SelectOptionAsync("keys");
        await console.Field("At").FillAsync("2020-01-01T12:00");
        await Expect(console.Text("There were no keys. The store was at revision 1.")).ToBeVisibleAsync();
        console.HasNoComplaints();
    }

    [Fact]
    public async Task An_accident_of_many_revisions_is_reverted_and_a_write_after_the_plan_wins()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("app/a", "old");
        await cluster.Client.PutAsync("app/b", "old");
        var first = await cluster.Client.PutAsync("app/a", "bad");
        await cluster.Client.PutAsync("app/b", "bad");
        var junk = await cluster.Client.PutExpiringAsync(new PutOperation("app/c"u8.ToArray(), default), TimeSpan.FromHours(1));
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        await Expect(console.Text($"lease {junk.Lease}")).ToBeVisibleAsync();
        await console.Button($"Revert revision {first.Revision} and later ones").ClickAsync();
        await Expect(console.Text("Restore 2 keys")).ToBeVisibleAsync();
        await cluster.Client.PutAsync("app/b", "theirs");
        await console.Button("Revert").ClickAsync();
        await Expect(console.Text("Reverted 1 key. Refused 1 key that changed since: app/b. Left 1 key with a lease alone: app/c."))
            .ToBeVisibleAsync();
        Assert.Equal(["old", "theirs", ""], await cluster.Client.ListAsync("app/").Select(found => found.Text()).ToListAsync());

        await console.Field("Show").SelectOptionAsync("diff");
        await console.Field("Between").FillAsync("2999-01-01T12:00");
        await Expect(console.Page.GetByText("This time is in the future")).ToBeVisibleAsync();
        await console.Field("Between").FillAsync("2020-01-01T12:00");
        await console.Button("Revert these differences …").ClickAsync();
        await Expect(console.Text("Delete 2 keys that did not exist before")).ToBeVisibleAsync();
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_revert_leaves_the_keys_of_a_state_machine_out_and_names_the_command_for_it()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        var batch = $"seats/log/batches/0000000001/{Guid.Empty:N}-1";
        await cluster.Client.PutAsync("app/a", "bad");
        await cluster.Client.PutAsync(batch, "{}");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        await console.Button("Revert revision 2 and later ones").ClickAsync();
        await Expect(console.Page.Locator("dialog")).ToContainTextAsync("lutra revert --prefix 'seats/' --to 1");
        await console.Button("Revert").ClickAsync();
        await Expect(console.Page.GetByText("Reverted 1 key. Left out 1 key of a state machine.")).ToBeVisibleAsync();
        Assert.Equal("{}", await TextAsync(cluster, batch));
    }

    [Fact]
    public async Task The_shell_reads_the_prefix_of_an_advised_revert_unchanged()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        foreach (var prefix in (string[])["ann's $HOME \\ \"seats\"/", "two  spaces/", "it's\t1\nü/"])
        {
            var put = await cluster.Client.PutAsync($"{prefix}log/batches/0000000001/{Guid.Empty:N}-1", "{}");
            await cluster.Client.PutAsync("app/a", prefix);
            await console.Page.ReloadAsync();
            await console.Button($"Revert revision {put.Revision} and later ones").ClickAsync();
            var advice = await console.Page.GetByText("run: lutra revert").InnerTextAsync();

            var (_, words) = Tool.Run("bash", "-c", $"printf '[%s]' {advice.Split("run: lutra revert")[1]}");
            Assert.Equal($"[--prefix][{prefix}][--to][{put.Revision.Value - 1}]", words.Trim());
        }
    }

    [Fact]
    public async Task The_changes_of_one_user_are_reverted()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        await using var console = await OpenAsAliceAsync(cluster, "team/");
        await RunAsync(cluster, "role grant-permission team readwrite --prefix team/ --user root:root");
        await RunAsync(cluster, "put team/a bad --user root:root");
        await RunAsync(cluster, "put team/b hers --user alice:pw");
        await console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = "History" }).ClickAsync();
        await console.Page.ReloadAsync();
        await console.Button("Revert revision 2 and later ones").ClickAsync();
        await console.Button("Next").ClickAsync();
        await Expect(console.Page.Locator("dialog")).ToContainTextAsync("Only the changes by root are reverted.");
        await console.Button("Revert").ClickAsync();
        await Expect(console.Text("Reverted 1 key.")).ToBeVisibleAsync();
        Assert.Equal("team/b", (await RunAsync(cluster, "keys --prefix team/ --user alice:pw")).Trim());
    }

    [Fact]
    public async Task A_node_that_was_killed_is_named_with_what_to_do()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(3, ClusterOptions.StableLeader);
        var leader = await cluster.LeaderAsync();
        var victim = (leader + 1) % 3;
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[leader], "cluster");
        await Expect(console.Text($"Node {leader + 1} is the leader")).ToBeVisibleAsync();
        cluster.Process(victim).Kill();
        await Expect(console.Text($"Node {victim + 1} is unreachable.")).ToBeVisibleAsync();
        await Expect(console.Page.Locator(".headline.problem h1")).ToHaveTextAsync($"Node {victim + 1} is unreachable");
        cluster.Start(victim);
        await Expect(console.Text($"Node {victim + 1} is unreachable.")).ToBeHiddenAsync();

        // The node that serves the page hangs too.
        cluster.Process(leader).Pause();
        await Expect(console.Text("This node is unreachable")).ToBeVisibleAsync();
        await Expect(console.Page.GetByRole(Microsoft.Playwright.AriaRole.Link, new() { Name = $"Node {victim + 1}" })).ToBeVisibleAsync();
        cluster.Process(leader).Continue();
        await Expect(console.Text("This node is unreachable")).ToBeHiddenAsync();
        console.HasNoComplaints();
    }

    [Fact]
    public async Task Users_sign_in_and_see_only_what_their_role_allows()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        await cluster.Client.PutAsync("team/a", "1");
        await cluster.Client.PutAsync("secret/b", "2");
        await using var console = await OpenAsAliceAsync(cluster, "team/");
        await Expect(console.Page.GetByText("team/", new() { Exact = true })).ToBeVisibleAsync();
        await Expect(console.Page.GetByText("secret", new() { Exact = false })).ToHaveCountAsync(0);
        await Expect(console.Button("New key")).ToHaveCountAsync(0);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_search_goes_through_every_prefix_that_the_user_may_read()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        for (var key = 0; key < 250; key++)
            await cluster.Client.PutAsync($"first/x{key}", "1");
        await cluster.Client.PutAsync("second/x", "1");
        await using var console = await OpenAsAliceAsync(cluster, "first/", "second/");
        await console.Field("Search keys and values").FillAsync("x");
        await Expect(console.Text("The first 200 keys with \"x\"")).ToBeVisibleAsync();
        await console.Button("Search further").ClickAsync();
        await Expect(console.Text("251 keys with \"x\"")).ToBeVisibleAsync();
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_value_is_found_and_only_a_key_that_the_user_may_write_offers_changes()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        foreach (var key in (string[])["prod/Db", "staging/Db", "other/Db"])
            await cluster.Client.PutAsync(key, "db1.prod");
        await cluster.Client.PutAsync("prod/Sealed", "lutra:jwe:db1.prod");
        await using var console = await OpenAsAliceAsync(cluster, "prod/");
        await Expect(console.Field("Search keys and values")).ToBeVisibleAsync();
        await RunAsync(cluster, "role grant-permission team readwrite --prefix staging/ --user root:root");
        await console.Page.ReloadAsync();

        await console.Field("Search keys and values").FillAsync("DB1.prod");
        await Expect(console.Text("2 keys with \"DB1.prod\"")).ToBeVisibleAsync();
        await console.Link("staging/Db").PressAsync("Enter");
        await Expect(console.Button("Delete …")).ToBeVisibleAsync();
        await Expect(console.Field("The value")).ToBeFocusedAsync();
        await console.Link("prod/Db").ClickAsync();
        await Expect(console.Page.Locator("h2.key")).ToHaveTextAsync("prod/Db");
        await Expect(console.Button("Versions")).ToBeVisibleAsync();
        foreach (var change in (string[])["Save", "Delete …", "Rename …"])
            await Expect(console.Button(change)).ToHaveCountAsync(0);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task A_role_is_granted_by_a_button_and_not_by_its_selection()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await RunAsync(cluster, "user add sam --no-password");
        await RunAsync(cluster, "role add shop");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "users");
        await console.ClickAsync("Add a role to sam");
        await console.Field("Role").SelectOptionAsync("root");
        await console.Field("Role").PressAsync("ArrowUp");
        await console.ClickAsync("Add");

        await Expect(console.Button("Remove the role shop from sam")).ToBeVisibleAsync();
        Assert.Equal<string>(["shop"], (await cluster.Client.Users.UserAsync("sam")).Roles);
        console.HasNoComplaints();
    }

    [Fact]
    public async Task Every_permitted_prefix_and_lease_can_be_reached_and_no_other()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        foreach (var key in (string[])["first/a", "second/b", "third/c"])
            await cluster.Client.PutExpiringAsync(new PutOperation(Encoding.UTF8.GetBytes(key), default), TimeSpan.FromHours(1));
        await using var console = await OpenAsAliceAsync(cluster, "first/", "second/");
        foreach (var page in (string[])["History", "Changes"])
        {
            await console.Link(page).ClickAsync();
            await Expect(console.Link("first/a")).ToBeVisibleAsync();
            await console.Field("Permitted keys").SelectOptionAsync("keys that begin with second/");
            await console.Page.ReloadAsync();
            await Expect(console.Link("second/b")).ToBeVisibleAsync();
        }

        await console.Link("Leases").ClickAsync();
        await Expect(console.Text("2 leases")).ToBeVisibleAsync();
        Assert.Equal(["first/a", "second/b"], (await console.Page.Locator("tbody a").AllInnerTextsAsync()).Order(StringComparer.Ordinal));

        var codes = await console.Page.EvaluateAsync<string[]>("""
            async () => {
                const { get, change } = await import('./api.js');
                return (await Promise.allSettled([
                    get('console/compare?from=first/a&to=third/c'),
                    get('console/copy?from=third/c&to=first/c'),
                    change('POST', 'console/copy?from=first/a&to=first/b'),
                    change('POST', 'console/entries?contains=a', ['first/a', 'third/c'].map(key => btoa(key))),
                    change('POST', 'console/import', [{ key: btoa('first/b'), value: '', revision: 0 }]),
                ])).map(result => result.reason?.code);
            }
            """);
        Assert.Equal(Enumerable.Repeat("denied", 5), codes);

        foreach (var link in (string[])[Convert.ToBase64String("third/c"u8), $"{Convert.ToBase64String("third/"u8)}/folder"])
        {
            await console.Page.EvaluateAsync("link => { location.hash = `data/${link}`; }", link);
            var state = console.Page.Locator(link.EndsWith("/folder", StringComparison.Ordinal) ? ".tools .soft" : ".about");
            await Expect(state).ToHaveTextAsync("This user may not read these keys.");
            await Expect(console.Page.Locator("#stale")).ToBeEmptyAsync();
        }
    }

    [Fact]
    public async Task It_is_closed_where_other_machines_can_connect_without_TLS()
    {
        using var folder = new ProcessFolder();
        var port = LoopbackPorts.Next();
        var node = folder.Add(LutraProcess.Start("serve", $"--addr=localhost:{port}", $"--listen=0.0.0.0:{port}", "--insecure-listen", $"--dir={folder.Path}"));
        await node.UntilOutputAsync("Listening on 0.0.0.0");
        using var http = new HttpClient { BaseAddress = new Uri($"http://localhost:{port}") };
        Assert.NotEqual(HttpStatusCode.Forbidden, (await http.GetAsync("/console/me")).StatusCode);

        // The connection stays on loopback, but the browser names the node as another machine would.
        http.DefaultRequestHeaders.Host = "10.0.0.7";
        Assert.Contains("The console is not available at this address", await http.GetStringAsync("/console/"), StringComparison.Ordinal);
        foreach (var path in new[] { "/console/me", "/console/locks", "/console/cluster", "/console/tree", "/console/search?contains=a" })
            Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync(path)).StatusCode);
        foreach (var name in (string[])["leases", "lease", "page", "compare", "copy", "export"])
            Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync($"/console/{name}")).StatusCode);
        const string Posts = "entries difference yaml review edit-review document-review copy settings read import renew sign-out";
        foreach (var name in Posts.Split(' '))
            Assert.Equal(HttpStatusCode.Forbidden, (await http.PostAsync($"/console/{name}", null)).StatusCode);
    }

    [Fact]
    public async Task YAML_may_have_tags_aliases_and_several_documents_but_no_name_twice()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        using var http = new HttpClient { BaseAddress = cluster.Urls[0] };
        var aliases = string.Concat(Enumerable.Range(0, 60).Select(level => $"- &a{level + 1} [*a{level}, *a{level}]\n"));
        Assert.Equal("{}", await CheckAsync($"a: !Ref b\n---\n- &a0 x\n{aliases}"));
        Assert.Contains("Line 4", await CheckAsync("a: 1\n---\n- a: 1\n  a: 2"), StringComparison.Ordinal);

        async Task<string> CheckAsync(string text) =>
            await (await http.PostAsync("/console/yaml", new StringContent(text))).Content.ReadAsStringAsync();
    }

    [Fact]
    public async Task It_can_be_turned_off()
    {
        await using var cluster = await RealCluster.StartAsync(1, "--console=false");
        using var http = new HttpClient { BaseAddress = cluster.Urls[0] };
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/console/")).StatusCode);
    }

    /// <summary>Enables authentication and signs in a user who may read these prefixes.</summary>
    private static async Task<ConsolePage> OpenAsAliceAsync(RealCluster cluster, params string[] prefixes)
    {
        string[] lines =
        [
            "user add root:root", "role add team", .. prefixes.Select(prefix => $"role grant-permission team read --prefix {prefix}"), "user add alice:pw",
            "user grant-role alice team", "user grant-role root root", "auth enable --user root:root",
        ];
        foreach (var line in lines)
            await RunAsync(cluster, line);

        var console = await ConsolePage.OpenAsync(cluster.Urls[0], "data");
        await console.Field("User").FillAsync("alice");
        await console.Field("Password").FillAsync("pw");
        await console.Button("Sign in").ClickAsync();
        return console;
    }

    private static async Task<string> RunAsync(RealCluster cluster, string line)
    {
        var (exitCode, output) = await LutraProcess.RunAsync([.. line.Split(' '), "--endpoints", cluster.Address(0)]);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private static async Task<string> TextAsync(RealCluster cluster, string key) => Encoding.UTF8.GetString((await cluster.Client.GetAsync(key))!.Value.Span);
}
