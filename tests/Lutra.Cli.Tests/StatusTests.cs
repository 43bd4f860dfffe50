using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Lutra.Cli.Tests.BadInput;
using Lutra.Keyspace.Model;

namespace Lutra.Cli.Tests;

/// <summary>Nodes that are reached at other addresses than they advertise, as through published ports and port forwards.</summary>
public sealed class StatusTests : IAsyncLifetime
{
    private readonly List<ServedNode> nodes = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task Each_member_has_one_row_and_only_one_that_is_down_has_an_error()
    {
        await StartClusterAsync(UnusedAddress);
        Assert.Equal("1 2 3", await RowsAsync(nodes[0], nodes[1], nodes[2]));
        await Poll.UntilAsync(async () => await RowsAsync(nodes[1]) == "2 1/2 3/2");
        await Poll.UntilAsync(async () => (await CommandRun.OfAsync(["status", "-s", nodes[1].Address])).Errors
            .Contains("Node 2 reported the status of nodes 1, 3,", StringComparison.Ordinal));

        await nodes[2].Node.StopAsync();
        await Poll.UntilAsync(async () => await RowsAsync(nodes[1]) is var rows
            && rows.StartsWith("2 1/2 ", StringComparison.Ordinal)
            && rows.EndsWith("Node 2 cannot reach it either.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_cluster_at_the_advertised_address_is_not_shown()
    {
        var stranger = await ServedNode.StartAsync(options => options with { Label = "stranger" });
        await StartClusterAsync(() => stranger.Address);
        nodes.Add(stranger);
        await Poll.UntilAsync(async () => await RowsAsync(nodes[0]) == "1 2/1 3/1");

        await nodes[2].Node.StopAsync();
        await Poll.UntilAsync(async () => await RowsAsync(nodes[0])
            == "1 2/1 Node 3 advertises this address, but another node responds there. Node 1 cannot reach it either.");
    }

    [Fact]
    public async Task A_given_endpoint_that_fails_keeps_its_row()
    {
        nodes.Add(await ServedNode.StartAsync(options => options with { Address = UnusedAddress() }));
        Assert.Equal("1", await RowsAsync(nodes[0]));
        var down = UnusedAddress();
        Assert.Matches($"^1 .*{down}", await RowsAsync($"{nodes[0].Address},{down}"));
    }

    [Fact]
    public async Task A_node_that_has_responded_is_not_awaited_at_its_advertised_address()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        nodes.Add(await ServedNode.StartAsync(options => options with { Address = $"{silent.LocalEndpoint}" }));
        var run = await CommandRun.OfAsync(["status", "-s", nodes[0].Address, "--timeout", "3600"]).WaitAsync(TimeSpan.FromMinutes(2));
        Assert.True(run.Exit == 0, run.Errors);
    }

    [Fact]
    public async Task Endpoints_of_different_clusters_are_a_problem_but_status_keeps_its_exit_code()
    {
        nodes.AddRange([await ServedNode.StartAsync(), await ServedNode.StartAsync()]);
        string[] options = ["-s", $"{nodes[0].Address},{nodes[1].Address}", "-o", "json", "--timeout", "50"];
        var status = await CommandRun.OfAsync(["status", .. options]);
        Assert.Equal((0, 2), (status.Exit, JsonNode.Parse(status.Output)!.AsArray().Count));
        Assert.Matches($"2 different clusters: {nodes[0].Address} to .*; {nodes[1].Address} to ", status.Errors);
        await Poll.UntilAsync(async () => await CommandRun.OfAsync(["doctor", .. options]) is { Exit: 1 } doctor
            && (string?)JsonNode.Parse(doctor.Output)!["findings"]![0]!["code"] == "separate_clusters");
    }

    [Fact]
    public async Task A_second_name_and_an_absent_endpoint_are_no_other_cluster()
    {
        nodes.Add(await ServedNode.StartAsync());
        var down = UnusedAddress();
        var doctor = await CommandRun.OfAsync(["doctor", "-s", $"{nodes[0].Address},http://{nodes[0].Address},{down}", "--timeout", "50"]);
        Assert.DoesNotMatch("different clusters|copies", doctor.Output);
        Assert.Contains($"{down} gave no status", doctor.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_gives_no_all_clear_if_most_endpoints_are_silent()
    {
        nodes.Add(await ServedNode.StartAsync());
        var endpoints = $"{nodes[0].Address},{UnusedAddress()},{UnusedAddress()}";
        var doctor = await CommandRun.OfAsync(["doctor", "-s", endpoints, "--timeout", "50"]);
        Assert.Contains("1 of 1 member is reachable.", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("No problems found", doctor.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_feature_level_is_shown()
    {
        nodes.Add(await ServedNode.StartAsync());
        string[] status = ["status", "-s", nodes[0].Address, "--timeout", "50"];
        await Poll.UntilAsync(async () => (await CommandRun.OfAsync(status)).Errors
            .Contains($"The feature level is {KeyspaceLimits.FeatureLevel}.", StringComparison.Ordinal));
        var rows = JsonNode.Parse((await CommandRun.OfAsync([.. status, "-o", "json"])).Output)!;
        Assert.Equal(KeyspaceLimits.FeatureLevel, (uint?)rows[0]!["feature_level"]);
    }

    private static string UnusedAddress() => $"127.0.0.1:{LoopbackPorts.Next()}";

    private static Task<string> RowsAsync(params ServedNode[] given) => RowsAsync(string.Join(',', given.Select(node => node.Address)));

    /// <summary>Each row as NODE, NODE/REPORTER or its error.</summary>
    private static async Task<string> RowsAsync(string endpoints)
    {
        var run = await CommandRun.OfAsync(["status", "-s", endpoints, "-o", "json", "--timeout", "30"]);
        Assert.True(run.Exit == 0, run.Errors);
        return string.Join(' ', JsonNode.Parse(run.Output)!.AsArray()
            .Select(row => (string?)row!["error"] ?? $"{row!["node"]}/{row["reported_by"]}".TrimEnd('/')));
    }

    private async Task StartClusterAsync(Func<string> advertised)
    {
        string[] peers = [UnusedAddress(), UnusedAddress(), UnusedAddress()];
        var starting = peers.Select((peer, at) => ServedNode.StartAsync(options =>
            options with { Label = $"{at + 1}", Address = advertised(), PeerAddress = peer, Peers = [.. peers], ListenForPeers = true }));
        nodes.AddRange(await Task.WhenAll(starting).WaitAsync(TimeSpan.FromMinutes(3)));
    }
}
