namespace Lutra.Acceptance.Members;

public sealed class MemberMistakeTests
{
    [Fact]
    public async Task A_removal_without_a_majority_says_so_and_a_start_without_options_does_not_move_the_member()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        cluster.Kill(1);
        await Poll.UntilAsync(async () => (await cluster.ClientOf(0).StatusAsync()).LeaderLabel is null);
        var (_, removal) = await LutraProcess.RunAsync("member", "remove", "2", "--server", cluster.Address(0), "--timeout", "20s");
        Assert.Contains("Node 1 has no leader, so a majority", removal, StringComparison.Ordinal);

        // Node 1 is the default, and node 2 is found once it is alone in the directory. --listen keeps a start off the default port.
        cluster.Kill(0);
        foreach (var node in cluster.All)
        {
            var (code, start) = await LutraProcess.RunAsync("serve", $"--dir={cluster.Folder}", $"--listen={cluster.Address(node)}");
            Assert.Equal(2, code);
            Assert.Contains($"--id {node + 1} --addr {cluster.Address(node)}.", start, StringComparison.Ordinal);

            var packaged = Path.Combine(Repository.Root(), "deploy", "debian", "lutra.conf");
            (code, start) = await LutraProcess.RunAsync(
                "serve", $"--config={packaged}", $"--dir={cluster.Folder}", $"--listen={cluster.Address(node)}", "--until-input-ends");
            Assert.Equal(2, code);
            Assert.Contains($"to localhost:2379 ({packaged} line 7).", start, StringComparison.Ordinal);
            Directory.Delete(cluster.DataDirectory(node), recursive: true);
        }
    }
}
