using System.Security.Cryptography;
using Lutra.Acceptance.Processes;
using Lutra.Server.Tests.Auth.Workloads;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console's session in several tabs, on a slow link, and when its rights end.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class SessionTests : IDisposable
{
    private readonly ProcessFolder folder = new();
    private readonly Uri url = new($"http://127.0.0.1:{LoopbackPorts.Next()}");

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_that_cannot_be_revoked_leaves_also_a_tab_that_shows_another_page(bool isOfIssuer)
    {
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync($"{folder.Path}/key", key.ExportPkcs8PrivateKeyPem());
        await StartAsync($"--auth-token=jwt,sign-method=RS256,priv-key={folder.Path}/key,ttl=30m");
        await using var issuer = await FakeIssuer.StartAsync(TimeProvider.System);
        await ApplyAsync($$"""
            roles: [{name: shop, permissions: [{kind: read, prefix: shop/}]}]
            issuers: [{name: sso, url: "{{issuer.Url}}", audience: lutra}]
            bindings: [{issuer: sso, subject: otter, roles: [shop]}]
            """);
        var password = isOfIssuer ? issuer.Token("""{"sub":"otter"}""") : "pw";
        await using var console = await ConsolePage.OpenAsync(url, "cluster");
        await console.SignInAsync("root", password);
        var (loaded, away) = (await DuplicateAsync(console.Page), await DuplicateAsync(console.Page));
        await away.GotoAsync($"{url}health");
        await console.ClickAsync("Sign out");
        await Expect(loaded.GetByText("You signed out in another tab.")).ToBeVisibleAsync();
        await away.GoBackAsync();
        await Expect(away.GetByText("You signed out in another tab.")).ToBeVisibleAsync();
        Assert.DoesNotContain("eyJ", await away.EvaluateAsync<string>("JSON.stringify([localStorage, sessionStorage])"));

        await console.SignInAsync("root", password);
        await console.Page.ReloadAsync();
        await Expect(console.Button("Sign out")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Renewals_do_not_wait_for_responses()
    {
        await StartAsync();
        await using var console = await ConsolePage.OpenAsync(url, "cluster");
        await console.SignInAsync("root", "pw");
        var renewals = 0;
        await console.Page.RouteAsync("**/console/me", _ => { });
        await console.Page.RouteAsync("**/console/renew", _ => { Interlocked.Increment(ref renewals); });
        await Poll.UntilAsync(() => Volatile.Read(ref renewals) >= 3);
    }

    [Fact]
    public async Task The_author_is_read_without_values_and_a_save_without_the_role_says_that_it_failed()
    {
        await StartAsync();
        await ApplyAsync("roles: [{name: shop, permissions: [{kind: readwrite, prefix: shop/}]}]");
        await AsRootAsync("put", "shop/a", new string('v', 5000));
        await AsRootAsync("put", "shop/a", new string('w', 5000));
        await using var root = new Client.LutraClient(new() { Endpoints = [url], Credentials = new("root", "pw") });
        await root.Users.ChangeAsync(new AddUser("sam", "pw"));
        await root.Users.ChangeAsync(new GrantRole("sam", "shop"));
        await using var console = await ConsolePage.OpenAsync(url, "data/c2hvcC9h");
        var history = await console.Page.RunAndWaitForResponseAsync(() => console.SignInAsync("sam", "pw"), "**/history?*");
        await Expect(console.Page.GetByText("Written by root")).ToBeVisibleAsync();
        var again = await console.Page.APIRequest.GetAsync(
            history.Url, new() { Headers = [new("Authorization", history.Request.Headers["authorization"])] });
        await Expect(again).ToBeOKAsync();
        Assert.InRange((await again.BodyAsync()).Length, 1, 1000);

        await console.Field("The value").FillAsync("new");
        await root.Users.ChangeAsync(new RevokeRole("sam", "shop"));
        await console.ClickAsync("Save");
        await Expect(console.Page.GetByText("Not saved, because your roles do not allow this change.")).ToBeVisibleAsync();
    }

    // A tab that a page opens gets a copy of its session storage.
    private static async Task<IPage> DuplicateAsync(IPage page)
    {
        var copy = await page.RunAndWaitForPopupAsync(() => page.EvaluateAsync("void open(location.href)"));
        await Expect(copy.GetByText("Sign out")).ToBeVisibleAsync();
        return copy;
    }

    private async Task StartAsync(params string[] more)
    {
        Tools.Require("chromium");
        var node = folder.Add(LutraProcess.Start(
            ["serve", $"--dir={folder.Path}/data", $"--addr={url.Authority}", "--initial-root-password=pw", "--bcrypt-cost=4", .. more]));
        await node.UntilOutputAsync("Listening");
        await AsRootAsync("put", "ready", "1");
    }

    private async Task ApplyAsync(string access)
    {
        await File.WriteAllTextAsync($"{folder.Path}/access.yaml", access);
        await AsRootAsync("auth", "apply", $"{folder.Path}/access.yaml", "--yes");
    }

    private Task<string> AsRootAsync(params string[] words) =>
        LutraProcess.SucceedAsync([.. LutraProcess.Program, .. words, "-s", url.Authority, "--user=root:pw", "--timeout=60"]);
}
