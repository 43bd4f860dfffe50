using System.Text.RegularExpressions;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console of a cluster of <c>lutra init</c> beyond loopback, in a browser that has imported its CA.</summary>
[Collection(NamespaceNetwork.Collection)]
public sealed class DeployedClusterTests : IDisposable
{
    private const string Token = "sessionStorage.getItem('lutra-token')";

    private static readonly int[] Nodes = [0, 1, 2];

    private readonly NamespaceNetwork network = NamespaceNetwork.Create(Nodes.Length);
    private readonly ProcessFolder folder = new();

    private string Deploy => Path.Combine(folder.Path, "deploy");

    private string Password => File.ReadAllText(Path.Combine(Deploy, "root-password")).Trim();

    public void Dispose()
    {
        folder.Dispose();
        network.Dispose();
    }

    [Fact]
    public async Task A_session_and_its_list_outlast_a_restart_and_a_new_leader_and_end_at_every_node_with_the_sign_out()
    {
        Tools.Require("chromium");
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "init", .. Nodes.Select(network.HostOf), "--dir", Deploy]);
        ConsolePage.Trust(folder.Path, Path.Combine(Deploy, "ca.crt"));
        LutraProcess[] nodes = [.. Nodes.Select(Start)];
        foreach (var node in Nodes)
            await PutAsync("app/1", [node]);
        await using var console = await ConsolePage.OpenAsync(Url(0), "changes?prefix=app/", home: folder.Path);
        await console.Page.RunAndWaitForResponseAsync(
            () => console.SignInAsync("root", Password), answer => answer.Ok && answer.Url.EndsWith("/renew", StringComparison.Ordinal));
        var keys = console.Page.Locator("tbody .name");
        await Expect(keys).ToHaveTextAsync(["app/1"]);
        var token = await console.Page.EvaluateAsync<string>(Token);

        nodes[0].Kill();
        await Expect(console.Text("This page may be out of date.")).ToBeVisibleAsync();
        await PutAsync("app/2", Nodes);
        nodes[0] = Start(0);
        await Expect(keys).ToHaveTextAsync(["app/2", "app/1"]);
        Assert.Equal(token, await console.Page.EvaluateAsync<string>(Token));

        var twin = await OpenTabAsync(console, 0, "cluster", token);
        var follower = twin.Locator("tbody tr").Filter(new() { HasText = "follower" }).First;
        await follower.GetByText("Change").ClickAsync();
        await twin.GetByText("Make it the leader …").ClickAsync();
        await twin.GetByText("Make it the leader", new() { Exact = true }).ClickAsync();
        await Expect(twin.Locator("#messages")).ToContainTextAsync(new Regex(@"Node \d is the leader\."));
        await PutAsync("app/3", Nodes);
        await Expect(keys).ToHaveTextAsync(["app/3", "app/2", "app/1"]);

        await twin.GetByRole(AriaRole.Link, new() { Name = "Users" }).ClickAsync();
        await twin.GetByText("Turn authentication off …").ClickAsync();
        await Expect(twin.Locator("dialog")).ToContainTextAsync(new Regex("the console would close.*turns authentication on again"));

        // The sign-out reaches the cluster when its node is back.
        var (sameSession, otherSession) = (await OpenTabAsync(console, 1, "data", token), await OpenTabAsync(console, 2, "data", null));
        nodes[0].Kill();
        await console.ClickAsync("Sign out");
        await Expect(console.Page.GetByText("has not confirmed the sign-out")).ToBeVisibleAsync();
        await Expect(twin.GetByText("You signed out in another tab.")).ToBeVisibleAsync();
        Start(0);
        await Expect(sameSession.GetByText("Your session has ended.")).ToBeVisibleAsync();
        foreach (var page in (IPage[])[console.Page, sameSession, otherSession])
            await Poll.UntilAsync(async () => await StatusAsync(page, token) == 401);
        await Poll.UntilAsync(async () => await StatusAsync(otherSession, await otherSession.EvaluateAsync<string>(Token)) == 200);
    }

    private static Task<int> StatusAsync(IPage page, string token) => page.EvaluateAsync<int>(
        "token => fetch('../keys', { headers: { Authorization: `Bearer ${token}` } }).then(answer => answer.status, () => 0)", token);

    private Uri Url(int node) => new($"https://{network.HostOf(node)}:{NamespaceNetwork.Port}");

    /// <param name="token">Null to sign in anew.</param>
    private async Task<IPage> OpenTabAsync(ConsolePage console, int node, string part, string? token)
    {
        var tab = await console.Page.Context.NewPageAsync();
        if (token is not null)
            await tab.AddInitScriptAsync($"sessionStorage.setItem('lutra-token', '{token}')");
        await tab.GotoAsync($"{Url(node)}console/#{part}");
        if (token is null)
        {
            await tab.GetByLabel("User").FillAsync("root");
            await tab.GetByLabel("Password").FillAsync(Password);
            await tab.GetByLabel("Password").PressAsync("Enter");
        }

        await Expect(tab.GetByText("Sign out")).ToBeVisibleAsync();
        return tab;
    }

    private LutraProcess Start(int node)
    {
        var files = Path.Combine(Deploy, network.HostOf(node));
        var config = Path.Combine(files, "lutra.conf");
        File.WriteAllText(config, File.ReadAllText(config).Replace("/etc/lutra", files, StringComparison.Ordinal));
        return folder.Add(LutraProcess.Under(network.EnterOf(node), "serve", "--config", config, "--dir", Path.Combine(files, "data")));
    }

    // A put that is repeated after an unknown outcome must not change the key twice.
    private Task PutAsync(string key, int[] nodes) => Poll.UntilAsync(async () =>
    {
        string[] connection =
            ["--endpoints", string.Join(',', nodes.Select(Url)), "--cacert", Path.Combine(Deploy, "ca.crt"), "--user", $"root:{Password}"];
        return (await LutraProcess.RunAsync(["put", key, "1", "--if-absent", .. connection])).ExitCode is 0 or 4;
    });
}
