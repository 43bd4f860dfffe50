using Lutra.Acceptance.Packages;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

/// <summary>The packaged lab at <c>/lab</c> of a node, used in a real browser.</summary>
[FullTier]
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class LabTests
{
    [Fact]
    public async Task A_story_runs_to_its_end_and_its_link_repeats_it()
    {
        Tools.Require("chromium");
        var lab = Assert.Single(Directory.GetDirectories(PackageFolder.Require(), "lutra-lab-*"));
        await using var cluster = await RealCluster.StartAsync(1, $"--lab-dir={lab}");
        await using var page = await ConsolePage.OpenAsync(cluster.Urls[0], "story=split-vote", "lab");

        foreach (var chapter in new[] { "1 of 4", "2 of 4", "3 of 4" })
        {
            await Expect(page.Text(chapter)).ToBeVisibleAsync();
            await page.Button("Next").ClickAsync();
        }

        await Expect(page.Page.GetByText("A later term has a leader.")).ToBeVisibleAsync();
        await page.Button("Kill n1").ClickAsync();
        await Expect(page.Page.GetByText("n1 loses power.")).ToBeVisibleAsync();
        await page.Page.ReloadAsync();
        await Expect(page.Page.GetByText("n1 loses power.")).ToBeVisibleAsync();
        page.HasNoComplaints();
    }
}
