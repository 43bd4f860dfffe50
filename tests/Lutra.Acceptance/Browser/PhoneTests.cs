using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console at the width of a phone, with names that are several times as wide.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class PhoneTests
{
    // Only the tables of members and of clients, whose figures are compared by column, may scroll sideways.
    private const string FindTooWide = """
        () => [...document.querySelectorAll('html, nav, section, dialog, button, .wide:not(.cluster *, .clients *)')]
            .filter(element => element.checkVisibility() && element.scrollWidth > element.clientWidth + 1)
            .map(element => `${location.hash.split('/')[0]} ${element.localName}.${element.className}`)
        """;

    private static readonly string LongName = new('n', 100);

    [Fact]
    public async Task The_history_is_read_and_undone_without_scrolling_sideways()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync(LongName, new string('v', 1000));
        await cluster.Client.DeleteAsync(LongName);
        await using var console = await OpenAsync(cluster);
        await AssertFitsAsync(console, "was: vvv");

        await console.Button("Undo revision 3").ClickAsync();
        await AssertFitsAsync(console, "Restore 1 key");
        await console.Button("Undo").ClickAsync();
        await Expect(console.Button("Undo revision 4")).ToBeVisibleAsync();

        await console.Link(LongName).First.ClickAsync();
        await Expect(console.Button("Show all keys")).ToBeVisibleAsync();
        await console.Field("Show").SelectOptionAsync("diff");
        await console.Field("Between").FillAsync("2020-01-01T12:00");
        await AssertFitsAsync(console, "was compared with 4");
        await console.Field("Show").SelectOptionAsync("keys");
        await console.Field("At").FillAsync("2999-01-01T12:00");
        await AssertFitsAsync(console, "The store was at revision 4");
        console.HasNoComplaints();
    }

    [Fact]
    public async Task The_other_pages_fit()
    {
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        foreach (var line in (string[])["put NAME NAME --ttl 3600", "user add NAME:pw", "role add NAME", "user grant-role NAME NAME"])
        {
            var words = line.Replace("NAME", LongName, StringComparison.Ordinal).Split(' ');
            await LutraProcess.SucceedAsync([.. LutraProcess.Program, .. words, "--endpoints", cluster.Address(0)]);
        }

        using var holder = LutraProcess.Start("lock", $"lock-{LongName}", "--ttl=3600", "--endpoints", cluster.Address(0), "--", "cat");
        await using var console = await OpenAsync(cluster);
        foreach (var page in (string[])["Cluster", "Changes", "Locks", "Leases", "Space", "Clients", "Users", "Data"])
        {
            await console.Page.Locator("#top").GetByText(page).ClickAsync();
            await Expect(console.Page).ToHaveTitleAsync($"{page} – Lutra");
            await AssertFitsAsync(console, page switch { "Cluster" => "Members", "Clients" => "Address", _ => LongName[..40] });
        }

        await console.Text(LongName).First.ClickAsync();
        await AssertFitsAsync(console, "Who changed it");
        await console.Link("Cluster").ClickAsync();
        await console.Text("Change").ClickAsync();
        await AssertFitsAsync(console, "Remove");
        console.HasNoComplaints();
    }

    private static async Task<ConsolePage> OpenAsync(RealCluster cluster)
    {
        var console = await ConsolePage.OpenAsync(cluster.Urls[0], "history");
        await console.Page.SetViewportSizeAsync(360, 740);
        return console;
    }

    private static async Task AssertFitsAsync(ConsolePage console, string awaitedText)
    {
        await Expect(console.Page.GetByText(awaitedText).First).ToBeVisibleAsync();
        Assert.Empty(await console.Page.EvaluateAsync<string[]>(FindTooWide));
    }
}
