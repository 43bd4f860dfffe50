using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

[Collection(nameof(CommandSweepTests))]
public sealed class StartAdviceTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-advice-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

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
