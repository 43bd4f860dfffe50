using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Packages;

/// <summary>Runs Apps/AppHost with Aspire's real orchestrator and dashboard.</summary>
[FullTier]
public sealed class AspireTests
{
    [Fact]
    public async Task An_app_host_runs_three_nodes_and_keeps_their_data_for_its_next_run()
    {
        using var user = new UserFolder();
        await BuildAsync(user);
        foreach (var before in new[] { 0, 3 })
        {
            var output = await user.RunAsync(AppHost(user));
            Assert.Equal(
                ["too large: 413", "temporary: 1", "console: text/html", $"visits: {before + 1}", $"visits: {before + 2}", "console: text/html", $"visits: {before + 3}"],
                output.Split('\n').Where(line => line.StartsWith("> ", StringComparison.Ordinal)).Select(line => line[2..]));
            Assert.Empty(Directory.GetDirectories(user.Root, "lutra-aspire-*"));
        }

        Directory.CreateDirectory(user.PathOf("AppHost/data/5"));
        using var resized = user.Start(AppHost(user));
        await resized.ExitedAsync(TimeSpan.FromMinutes(5));
        Assert.Contains("has a cluster of size 5, not 3", resized.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_published_application_takes_the_endpoints_from_a_parameter()
    {
        using var user = new UserFolder();
        await BuildAsync(user);
        await user.RunAsync([.. AppHost(user), "--publisher", "manifest", "--output-path", user.PathOf("manifest.json")]);
        var resources = JsonNode.Parse(File.ReadAllText(user.PathOf("manifest.json")))!["resources"]!;
        Assert.Equal("{store.connectionString}", (string?)resources["web"]!["env"]!["ConnectionStrings__store"]);
        Assert.Equal("{store-endpoints.value}", (string?)resources["store"]!["connectionString"]);
        Assert.Null(resources["store-1"]);
    }

    // An app host takes the orchestrator and the dashboard from Aspire's command line.
    private static async Task BuildAsync(UserFolder user)
    {
        await user.RunAsync("dotnet", "tool", "install", "Aspire.Cli", "--version=17.0.0", "--tool-path=tools");
        await user.BuildAsync(
            "AppHost", $"AspireCliPath={user.PathOf("tools/aspire")}", $"ASPIRE_HOME={user.PathOf("aspire")}",
            "ASPIRE_CLI_TELEMETRY_OPTOUT=true");
    }

    // Without telemetry, update checks or the machine's container runtime.
    private static string[] AppHost(UserFolder user) =>
    [
        "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "ASPIRE_VERSION_CHECK_DISABLED=true", "ASPIRE_ALLOW_UNSECURED_TRANSPORT=true",
        $"DOCKER_HOST=unix://{user.PathOf("none")}", $"CONTAINER_HOST=unix://{user.PathOf("none")}", $"TMPDIR={user.Root}",
        $"ASPNETCORE_URLS=http://localhost:{LoopbackPorts.Next()}", $"ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://localhost:{LoopbackPorts.Next()}",
        "dotnet", "AppHost/bin/Debug/net11.0/AppHost.dll", $"--port={LoopbackPorts.Next()}",
    ];
}
