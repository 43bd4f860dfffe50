using Lutra.Acceptance.Processes;
using Microsoft.Playwright;

namespace Lutra.Acceptance.Browser;

/// <summary>
/// A headless Chromium that shows the console or the lab of a node. Any error or warning in the browser's console fails the test.
/// </summary>
internal sealed class ConsolePage : IAsyncDisposable
{
    /// <summary>A name that this browser resolves to loopback.</summary>
    public const string MappedName = "site.test";

    // Without these options the browser contacts its maker's servers at every start.
    private static readonly string[] Quiet = ["--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];

    private const int PatienceMillis = 60_000;

    // A test clicks faster than anybody reads, so the console would take a click at the place of the previous one for a double click.
    private const string SecondBetweenClicks = """
        {
          let clicks = 0;
          const delay = event => Object.defineProperty(event, 'timeStamp', { value: event.timeStamp + 1000 * ++clicks });
          addEventListener('click', delay, { capture: true });
        }
        """;

    private readonly IPlaywright playwright;
    private readonly IBrowser browser;
    private readonly List<string> complaints;

    private ConsolePage(IPlaywright playwright, IBrowser browser, IPage page, List<string> complaints)
    {
        (this.playwright, this.browser, this.complaints) = (playwright, browser, complaints);
        Page = page;
    }

    public IPage Page { get; }

    /// <summary>Imports a CA for a browser with this home directory, as its user would.</summary>
    public static void Trust(string home, string caFile)
    {
        Tools.Require("certutil");
        var store = $"sql:{Directory.CreateDirectory(Path.Combine(home, ".pki", "nssdb")).FullName}";
        Assert.Equal((0, ""), Tool.Run("certutil", "-N", "--empty-password", "-d", store));
        Assert.Equal((0, ""), Tool.Run("certutil", "-A", "-n", "lutra", "-t", "C,,", "-i", caFile, "-d", store));
    }

    public static async Task<ConsolePage> OpenAsync(Uri node, string part, string site = "console", string? home = null)
    {
        Tools.Require("chromium");
        Assertions.SetDefaultExpectTimeout(PatienceMillis);
        var playwright = await Playwright.CreateAsync();
        var browser = await playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Tools.Find("chromium"),
            Env = home is null ? null : [new("HOME", home), new("PATH", Environment.GetEnvironmentVariable("PATH") ?? "")],
            Args = [.. Quiet, "--no-proxy-server", $"--host-resolver-rules=MAP {MappedName} 127.0.0.1"],
        });
        var context = await browser.NewContextAsync();
        context.SetDefaultTimeout(PatienceMillis);
        await context.AddInitScriptAsync(SecondBetweenClicks);
        var page = await context.NewPageAsync();
        var complaints = new List<string>();
        page.Console += (_, message) => complaints.Add(message.Text);
        page.PageError += (_, message) => complaints.Add(message);
        page.Dialog += (_, dialog) => complaints.Add($"A dialog: {dialog.Message}");
        await page.GotoAsync(new Uri(node, $"/{site}/#{part}").ToString());
        return new ConsolePage(playwright, browser, page, complaints);
    }

    public ILocator Text(string text) => Page.GetByText(text, new() { Exact = true });

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    public async Task ClickAsync(params string[] buttons)
    {
        foreach (var button in buttons)
            await Button(button).ClickAsync();
    }

    public async Task SignInAsync(string user, string password)
    {
        await Field("User").FillAsync(user);
        await Field("Password").FillAsync(password);
        await ClickAsync("Sign in");
        await Assertions.Expect(Button("Sign out")).ToBeVisibleAsync();
    }

    /// <summary>Lets the node execute the next request that matches, and loses its response.</summary>
    public Task LoseResponseAsync(string pattern) => Page.RouteAsync(pattern, async route =>
    {
        await route.FetchAsync();
        await route.AbortAsync();
    }, new() { Times = 1 });

    public void HasNoComplaints() => Assert.Empty(complaints);

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}
