using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>A real browser in which a foreign name resolves to loopback, as it does after DNS rebinding.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class RebindingTests
{
    // Returns the status of each request. The GETs remove or replace every header that a script can.
    private const string Requests = """
        async () => {
            const disguised = (headers) => ({ referrerPolicy: 'no-referrer', cache: 'no-store', headers });
            const responses = await Promise.all([
                fetch('/key/name'),
                fetch('/key/name', disguised({ 'User-Agent': '', 'Accept-Language': '', 'Accept-Encoding': 'gzip', 'Range': 'bytes=0-' })),
                fetch('/key/name', disguised({ 'User-Agent': 'node', 'Accept-Language': '*', 'Sec-Fetch-Mode': 'cors' })),
                fetch('/watch?key=name'),
                fetch('/metrics'),
                fetch('/v3/kv/range', { method: 'POST', body: JSON.stringify({ key: btoa('name') }) }),
                fetch('/key/name', { method: 'PUT', body: 'seal', headers: { 'Content-Type': 'application/octet-stream' } }),
            ]);
            return responses.map((response) => response.status);
        }
        """;

    [Fact]
    public async Task A_page_under_a_foreign_name_is_refused_and_the_console_at_localhost_is_not()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("name", "otter");

        // The refusal is a document of the foreign origin, so a script in it stands for the site's page.
        await using var browser = await ConsolePage.OpenAsync(At(cluster, ConsolePage.MappedName), "data");
        await Expect(browser.Page.GetByText("add it to --allowed-hosts")).ToBeVisibleAsync();
        Assert.Equal(Enumerable.Repeat(403, 7), await browser.Page.EvaluateAsync<int[]>(Requests));

        await browser.Page.GotoAsync($"{At(cluster, "localhost")}console/#data");
        await browser.Text("name").ClickAsync();
        await browser.Field("The value").UntilHoldsAsync("otter");
    }

    [Fact]
    public async Task The_console_works_under_an_allowed_name()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, $"--allowed-hosts=other.test,{ConsolePage.MappedName}");
        await cluster.Client.PutAsync("name", "otter");
        await using var console = await ConsolePage.OpenAsync(At(cluster, ConsolePage.MappedName), "data");
        await console.Text("name").ClickAsync();
        await console.Field("The value").UntilHoldsAsync("otter");
        await console.Field("The value").FillAsync("beaver");
        await console.Button("Save").ClickAsync();
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();

        Assert.Equal(Enumerable.Repeat(200, 7), await console.Page.EvaluateAsync<int[]>(Requests));
    }

    private static Uri At(RealCluster cluster, string host) => new UriBuilder(cluster.Urls[0]) { Host = host }.Uri;
}
