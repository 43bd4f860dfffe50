namespace Lutra.Acceptance.Pages;

/// <summary>The script <c>life</c> has the stages, and <c>machines</c> the hosts.</summary>
public sealed class ClusterLifeTests
{
    public const string Page = "docs/operating/deploy.md";

    [Fact]
    [FullTier]
    public async Task A_cluster_is_deployed_renewed_repaired_and_restored_with_the_commands_of_the_manual()
    {
        foreach (var tool in (string[])["chromium", "certutil", "node", "prometheus"])
            Tools.Require(tool);

        await PageTests.RunAsync(Page, $"PLAYWRIGHT_CORE={Path.Combine(AppContext.BaseDirectory, ".playwright", "package")}");
    }
}
