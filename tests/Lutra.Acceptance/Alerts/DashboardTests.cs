using System.Globalization;
using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Alerts;

/// <summary>Runs the dashboard's queries as Grafana would, and derives each tile's colour from its thresholds.</summary>
public sealed class DashboardTests
{
    private static readonly JsonNode[] Panels =
        [.. JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root(), "dashboards/lutra.json")))!["panels"]!.AsArray()!];

    private static IEnumerable<JsonNode> Tiles => Panels.Where(panel => (string?)panel["type"] == "stat");

    [Fact]
    public void Every_query_is_about_one_cluster_and_every_tile_about_the_present()
    {
        Assert.All(Panels.SelectMany(TargetsOf), target => Assert.DoesNotMatch(
            """\{(?!job="\$job",namespace="\$namespace")""", (string)target["expr"]!));
        Assert.All(Tiles.SelectMany(TargetsOf), target => Assert.True((bool?)target["instant"]));
    }

    [Fact]
    [FullTier]
    public async Task The_tiles_follow_a_cluster_through_a_restart_and_an_outage()
    {
        Tools.Require("prometheus");
        await using var cluster = await RealCluster.StartAsync(3, "--quota=1GiB");
        await using var other = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("name", "otter");
        using var prometheus = Prometheus.Unshortened(("", cluster.Addresses), ("other", other.Addresses));
        await prometheus.QuietAsync("LutraClusterDown");
        await ShowsAsync("Nodes that know a leader: 3 text", "Missing members: 0 green", "Full disks: 0 green", "Keys: 1 text");
        await ShowsAsync("Stalled nodes: 0 green", "Quota used: 0 green");
        foreach (var target in Panels.SelectMany(TargetsOf))
            await prometheus.QueryAsync(QueryOf(target));

        var first = await cluster.LeaderAsync();
        cluster.Kill(first);
        await ShowsAsync("Missing members: 1 orange", "Findings: 1 orange");
        cluster.Start(first);
        await cluster.ReadyAsync(first);
        await ShowsAsync("Missing members: 0 green", $"Leader: {cluster.Address(await cluster.LeaderAsync())} green");

        cluster.KillAll();
        await ShowsAsync("Nodes that know a leader: 0 red", "Leader: None red");
        await Poll.UntilAsync(async () => !(await ShownAsync(prometheus)).Any(tile => tile.Contains("green", StringComparison.Ordinal)));

        async Task ShowsAsync(params string[] tiles)
        {
            string[] shown = [];
            await Poll.UntilAsync(async () => !tiles.Except(shown = await ShownAsync(prometheus)).Any(), () => string.Join('\n', shown));
        }
    }

    private static IEnumerable<JsonNode> TargetsOf(JsonNode panel) => panel["targets"]?.AsArray().OfType<JsonNode>() ?? [];

    private static string QueryOf(JsonNode target) => ((string)target["expr"]!)
        .Replace("$job", "lutra", StringComparison.Ordinal).Replace("$namespace", "", StringComparison.Ordinal)
        .Replace("$instance", ".*", StringComparison.Ordinal).Replace("$__rate_interval", "1m", StringComparison.Ordinal);

    /// <summary>Each tile as "TITLE: TEXT COLOUR", with rounded values.</summary>
    private static Task<string[]> ShownAsync(Prometheus prometheus) => Task.WhenAll(Tiles.Select(async tile =>
    {
        var shown = new List<string>();
        foreach (var target in TargetsOf(tile))
        {
            foreach (var series in await prometheus.QueryAsync(QueryOf(target)))
            {
                var value = double.Parse(series.GetProperty("value")[1].GetString()!, CultureInfo.InvariantCulture);
                var name = series.GetProperty("metric").TryGetProperty("instance", out var node) ? $"{node}" : $"{target["legendFormat"]}";
                shown.Add($"{((string?)tile["options"]!["textMode"] == "name" ? name : $"{value:F0}")} {ColourOf(tile, value)}");
            }
        }

        return $"{tile["title"]}: {string.Join(", ", shown.DefaultIfEmpty($"No data {ColourOf(tile, double.NegativeInfinity)}"))}";
    }));

    private static string? ColourOf(JsonNode tile, double value)
    {
        var steps = tile["fieldConfig"]!["defaults"]!["thresholds"]!["steps"]!.AsArray();
        return (string?)steps.Last(step => step!["value"] is null || (double)step["value"]! <= value)!["color"];
    }
}
