using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The console's pages Space and Clients, used in a real browser.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class UsagePageTests
{
    [Fact]
    public async Task The_picture_leads_to_the_largest_key_and_the_table_to_its_writer()
    {
        const string Hostile = "<img src=x onerror=alert()>:";
        Tools.Require("chromium");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("small/1", "v");
        await using var console = await ConsolePage.OpenAsync(cluster.Urls[0], "space");
        await Expect(console.Page.Locator(".tile")).ToContainTextAsync("small/");

        // Large values, so that the writer costs more than the console, which may have the same address.
        for (var version = 0; version < 10; version++)
            await cluster.Client.PutAsync($"{Hostile}daily", new string('x', 1_000_000));
        await cluster.Client.PutAsync($"{Hostile}daily", "last");

        await console.Link("Clients").ClickAsync();
        await Expect(console.Page.Locator("tbody tr").First).ToContainTextAsync(Hostile);

        await console.Link("Space").ClickAsync();
        await console.Page.Locator(".tile", new() { HasText = Hostile }).ClickAsync();
        await console.Page.Locator(".tile", new() { HasText = "daily" }).ClickAsync();
        await console.Field("The value").UntilHoldsAsync("last");
        console.HasNoComplaints();
    }
}
