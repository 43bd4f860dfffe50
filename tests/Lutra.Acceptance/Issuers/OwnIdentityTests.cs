using Lutra.Acceptance.Browser;
using Lutra.Acceptance.Processes;
using Lutra.Client;
using Lutra.Server.Tests.Auth.Workloads;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Issuers;

/// <summary>Follows the manual's recipes for GitHub Actions and for people, with a local issuer in place of GitHub and Keycloak.</summary>
[FullTier]
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class OwnIdentityTests : IAsyncLifetime
{
    private const string Keycloak = "https://sso.example.com/realms/acme";
    private const string Subject = "repo:acme@123/shop@456:ref:refs/heads/main";

    private readonly ProcessFolder folder = new();
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";
    private FakeIssuer issuer = null!;

    private string[] GitHubVariables =>
    [
        "env", $"LUTRA_ENDPOINTS={address}", "no_proxy=127.0.0.1", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job",
        $"ACTIONS_ID_TOKEN_REQUEST_URL={issuer.Url}/github?api-version=2",
    ];

    public async ValueTask InitializeAsync()
    {
        issuer = await FakeIssuer.StartAsync(TimeProvider.System);
        issuer.IssuedClaims = () => $$"""{"sub":"{{Subject}}","exp":{{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 20}}}""";
        var node = folder.Add(LutraProcess.Start(
            "serve", $"--dir={folder.Path}/data", $"--addr={address}", "--initial-root-password=secret", "--bcrypt-cost=4",
            $"--allowed-hosts={ConsolePage.MappedName}"));
        await node.UntilOutputAsync("Listening");
    }

    public ValueTask DisposeAsync()
    {
        folder.Dispose();
        return issuer.DisposeAsync();
    }

    [Fact]
    public async Task A_job_and_a_waiter_outlast_their_tokens_and_the_job_keeps_its_input()
    {
        Tools.Require("curl");
        Tools.Require("jq");
        await TrustGitHubAsync();
        var recipe = Example("workloads", "LUTRA_TOKEN_COMMAND: >-").Split(">-")[1].Split("steps:")[0].ReplaceLineEndings(" ");
        string[] job = [.. GitHubVariables, $"LUTRA_TOKEN_COMMAND=cat; echo >>{folder.Path}/runs; {recipe}"];
        var holder = folder.Add(LutraProcess.Under(job, "lock", "shop/deploy", "--ttl=20", "--", "cat"));
        await holder.WriteAsync("holding\n");
        await holder.UntilOutputAsync("holding");
        var waiter = folder.Add(LutraProcess.Under(job, "lock", "shop/deploy", "--ttl=20", "--", "true"));
        await Poll.UntilAsync(() => holder.HasExited || new FileInfo($"{folder.Path}/runs").Length >= 9);
        Assert.False(holder.HasExited || waiter.HasExited, folder.Story);

        holder.EndInput();
        await Task.WhenAll(holder.ExitedAsync(TimeSpan.FromMinutes(1)), waiter.ExitedAsync(TimeSpan.FromMinutes(1)));
        Assert.True(holder.ExitCode == 0 && waiter.ExitCode == 0, folder.Story);
    }

    [Theory]
    [InlineData("--token-file=token", "it expired at")]
    [InlineData("--token-command=cat token && rm token || exit 9", "the token command failed: It exited with code 9")]
    [InlineData("--token-command=cat token && rm token || sleep 600", "the token command has not finished")]
    public async Task A_job_that_is_stopped_for_its_token_is_told_the_cause(string option, string cause)
    {
        await TrustGitHubAsync();
        await File.WriteAllTextAsync($"{folder.Path}/token", issuer.Token(issuer.IssuedClaims()));
        var job = folder.Add(
            LutraProcess.Under(["env", "-C", folder.Path], "lock", "shop/deploy", "-s", address, "--ttl=10", option, "--", "cat"));
        await job.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.True(job.ExitCode == 76 && job.Output.Contains(cause, StringComparison.Ordinal), job.Output);
    }

    [Fact]
    public async Task The_settings_of_a_hosted_client_take_a_callback_instead_of_a_user()
    {
        await TrustGitHubAsync();
        var settings = new LutraClientSettings { Endpoints = [address], Timeout = TimeSpan.FromMinutes(1) };
        settings.UseTokenCallback(_ => Task.FromResult(issuer.Token(issuer.IssuedClaims())));
        await using var client = new LutraClient(settings.ToOptions());
        await client.PutAsync("shop/a", "1");
        Assert.Contains($"github:{Subject}", await AsRootAsync("history", "shop/a"), StringComparison.Ordinal);

        settings.TokenFile = "token";
        Assert.Throws<LutraException>(settings.ToOptions);
    }

    [Fact]
    public async Task Behind_a_sign_in_proxy_the_console_names_a_missing_binding_and_then_saves_as_the_person()
    {
        Tools.Require("oauth2-proxy");
        issuer.IssuedClaims = () => """{"email":"otter@example.com","email_verified":true,"realm_access":{"roles":["shop-team"]}}""";
        var access = Example("sign-in", "subject_claim");
        await ApplyAsync(access.Split("bindings:")[0]);
        await AsRootAsync("put", "shop/a", "old");
        var site = new Uri($"http://{ConsolePage.MappedName}:{LoopbackPorts.Next()}");
        await File.WriteAllTextAsync($"{folder.Path}/proxy.cfg", Example("sign-in", "pass_authorization_header")
            .Replace("https://lutra.example.com/", site.AbsoluteUri, StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", address, StringComparison.Ordinal));
        var proxy = folder.Add(LutraProcess.Run(
        [
            "oauth2-proxy", $"--config={folder.Path}/proxy.cfg", $"--http-address=127.0.0.1:{site.Port}", "--cookie-secure=false",
            "--client-secret=unused", $"--cookie-secret={Guid.NewGuid():N}",
        ]));
        await proxy.UntilOutputAsync("Cookie settings");

        await using var console = await ConsolePage.OpenAsync(site, "data/c2hvcC9h");
        await Expect(console.Text("No access")).ToBeVisibleAsync();
        await Expect(console.Page.GetByText("No binding gives a role to sso:otter@example.com")).ToBeVisibleAsync();
        await ApplyAsync(access);
        await console.Button("Try again").ClickAsync();
        await console.Field("The value").FillAsync("new");
        await console.Button("Save").ClickAsync();
        await Poll.UntilAsync(async () => (await AsRootAsync("history", "shop/a")).Contains("sso:otter@", StringComparison.Ordinal));
        await Expect(console.Button("Sign out")).ToHaveCountAsync(0);
    }

    // The code block of a page that contains the text.
    private string Example(string page, string text) =>
        File.ReadAllText(Path.Combine(Repository.Root(), $"docs/operating/{page}.md")).Split("```")
            .Where((block, index) => index % 2 == 1 && block.Contains(text, StringComparison.Ordinal)).Single().Split('\n', 2)[1]
            .Replace("https://token.actions.githubusercontent.com", issuer.Url, StringComparison.Ordinal)
            .Replace(Keycloak, issuer.Url, StringComparison.Ordinal);

    private Task TrustGitHubAsync() => ApplyAsync(Example("workloads", Subject));

    private async Task ApplyAsync(string access)
    {
        await File.WriteAllTextAsync($"{folder.Path}/access.yaml", access);
        await AsRootAsync("auth", "apply", $"{folder.Path}/access.yaml", "--yes");
    }

    private Task<string> AsRootAsync(params string[] words) =>
        LutraProcess.SucceedAsync([.. LutraProcess.Program, .. words, "-s", address, "--user=root:secret", "--timeout=60"]);
}
