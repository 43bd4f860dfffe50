using Lutra.Cli.Tests.BadInput;
using Lutra.Server;

namespace Lutra.Cli.Tests;

public sealed class StartAdviceTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-advice-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [InlineData("::1", "[::1]:2379", "")]
    [InlineData("[::1]", "[::1]:2379", "")]
    [InlineData("*.db.example", "HOST.db.example:2379", " --listen 0.0.0.0:2379")]
    [InlineData("db1", "db1:2379", " --listen 0.0.0.0:2379")]
    public async Task Certificates_come_with_commands_whose_addresses_are_valid(string host, string address, string listen)
    {
        var run = await CommandRun.OfAsync(["cert", "init", $"1={host}", "--dir", directory]);

        Assert.Contains($"--addr {address}{listen} --peers", run.Output, StringComparison.Ordinal);
        Assert.Contains($"https://{address} ", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_advice_for_a_new_member_names_the_cluster()
    {
        var address = $"127.0.0.1:{LoopbackPorts.Next()}";
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = directory, Address = address, ClusterName = "shop", SegmentSizeBytes = 4 << 20 });
        await node.WaitUntilReadyAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });

        var added = await CommandRun.OfAsync(["member", "add", "2", $"127.0.0.1:{LoopbackPorts.Next()}", "--endpoints", address, "--timeout", "60"]);
        var doctor = await CommandRun.OfAsync(["doctor", "--endpoints", address, "--timeout", "60"]);

        foreach (var option in new[] { "--id=2 --cluster=shop", "--name=2, --initial-cluster-token=shop", "Label=2, ClusterName=shop" })
            Assert.Contains(option, added.Errors, StringComparison.Ordinal);
        Assert.Contains("ClusterName=shop", doctor.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_waits_for_its_peers_lists_no_empty_cluster()
    {
        var (address, absent) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");
        await using var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = directory, Label = "1", Address = address, Peers = [$"1={address}", $"2={absent}"] });
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });

        var run = await CommandRun.OfAsync(["member", "list", "--endpoints", address, "--timeout", "60"]);

        Assert.NotEqual(0, run.Exit);
        Assert.Contains("in no cluster yet", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recovery_names_the_cluster_for_each_way_of_starting()
    {
        var data = Path.Combine(directory, "data");
        await using (var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = data, ClusterName = "shop" }))
            await node.WaitUntilReadyAsync();

        var run = await CommandRun.OfAsync(["recover", data, "--yes"]);

        Assert.Contains("--cluster=shop", run.Errors, StringComparison.Ordinal);
        Assert.Contains("--initial-cluster-token=shop", run.Errors, StringComparison.Ordinal);
        Assert.Contains("ClusterName=shop", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_member_keeps_its_separate_client_address()
    {
        await using var node = await ServedNode.StartAsync();
        var (peer, client) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");

        var run = await CommandRun.OfAsync(["member", "add", "2", peer, "--client-addr", client, "--endpoints", node.Address, "--timeout", "60"]);

        Assert.Contains($"--addr={client} --peer-addr={peer} --join", run.Errors, StringComparison.Ordinal);
    }
}
