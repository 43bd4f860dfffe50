using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Hosting;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Tests;

public sealed class DataFolderTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-data-folder-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Another_name_continues_the_only_node_in_the_folder()
    {
        await using (await StartAsync("a"))
        {
            // Its process may still need it.
            Assert.Equal("b", Parse("b").Node.Label);
        }

        var options = Parse("b");
        Assert.Equal(("a", "mine"), (options.Node.Label, options.Node.ClusterName));
        Assert.Contains("It keeps that id", Assert.Single(options.Notes), StringComparison.Ordinal);
        Assert.Empty(Parse("a").Notes);

        await (await StartAsync("c")).DisposeAsync();
        Assert.Equal("b", Parse("b").Node.Label);
    }

    [Fact]
    public async Task Another_name_continues_a_restored_node_that_has_not_run_yet()
    {
        await RestoreAsync("restored");
        Assert.Equal("restored", Parse("b").Node.Label);
    }

    [Fact]
    public void A_new_node_is_refused_beside_a_volume_of_Bitnami_at_its_data_directory()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory($"{folder}/data/member/snap").FullName, "db"), "");
        List<string> errors = [];
        EtcdCommand.Parse([$"--data-dir={folder}"], new Dictionary<string, string>(), errors);
        EtcdCommand.Parse([$"--data-dir={folder}", "--create-cluster"], new Dictionary<string, string>(), errors);
        Assert.Contains("contains etcd's data", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_start_without_an_id_beside_other_nodes_names_them()
    {
        Assert.Null(DataFolder.ExplainEmptyStart(folder, "1", isLabelGiven: false));
        await using var running = await StartAsync("a");
        await (await StartAsync("b")).DisposeAsync();

        Assert.Equal(
            $"Node 1 starts empty. To start an existing node in {folder}, add --id a or --id b.",
            DataFolder.ExplainEmptyStart(folder, "1", isLabelGiven: false));
        Assert.Null(DataFolder.ExplainEmptyStart(folder, "1", isLabelGiven: true));
        Assert.Null(DataFolder.ExplainEmptyStart(folder, "b", isLabelGiven: false));
    }

    [Fact]
    public async Task Only_a_restore_for_another_id_that_has_not_run_counts_as_unused()
    {
        await RestoreAsync("restored");
        Assert.Equal(["restored"], StoredNodes.FindUnusedRestores(folder, "b"));
        Assert.Empty(StoredNodes.FindUnusedRestores(folder, "restored"));

        await (await LutraNode.StartAsync(new() { Directory = folder, Label = "restored", ListenForPeers = false })).DisposeAsync();
        Assert.Empty(StoredNodes.FindUnusedRestores(folder, "b"));
    }

    [Fact]
    public async Task A_node_does_not_form_an_empty_cluster_beside_a_restore_for_an_id_outside_its_peers()
    {
        await RestoreAsync("1");
        var node = new LutraNodeOptions { Directory = folder, Label = "6", Peers = ["6=db6:2379", "7=db7:2379"] };

        Assert.Contains("restore it again with --id 6", DataFolder.FindIgnoredRestore(node), StringComparison.Ordinal);
        Assert.NotNull(DataFolder.FindIgnoredRestore(node with { Peers = [] }));
        Assert.Null(DataFolder.FindIgnoredRestore(node with { Peers = ["6=db6:2379", "1=db6:2380"] }));
        Assert.Null(DataFolder.FindIgnoredRestore(node with { Peers = ["1", "7"] }));
        Assert.Null(DataFolder.FindIgnoredRestore(node with { Join = true }));
        Assert.Null(DataFolder.FindIgnoredRestore(node with { Label = "1" }));

        await (await StartAsync("6")).DisposeAsync();
        Assert.Null(DataFolder.FindIgnoredRestore(node));
    }

    [Fact]
    public async Task The_nodes_of_a_folder_are_listed_by_id_and_running_ones_are_marked()
    {
        await using var running = await StartAsync("b");
        await (await StartAsync("a")).DisposeAsync();
        Directory.CreateDirectory(Path.Combine(folder, "lost+found"));

        var nodes = FolderTools.NodeFoldersIn(folder).Select(each => FolderTools.ReadNode(each, locks: true));
        Assert.Equal([("a", false), ("b", true)], nodes.Select(node => (node.Label, node.IsInUse)));
        Assert.Empty(FolderTools.NodeFoldersIn(Path.Combine(folder, "missing")));
    }

    [Theory]
    [InlineData("member/snap/db", "")]
    [InlineData("snap/db", "")]
    [InlineData("member/wal/0.wal", "")]
    [InlineData("a/identity", "/a")]
    public void A_folder_with_other_data_is_refused_with_advice(string file, string below)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, file))!);
        File.WriteAllText(Path.Combine(folder, file), "");
        var directory = folder + below;
        var errors = new List<string>();
        EtcdCommand.Parse([$"--data-dir={directory}"], new Dictionary<string, string>(), errors);
        var mistake = Assert.Single(errors);
        Assert.StartsWith($"--data-dir is {directory}, which ", mistake, StringComparison.Ordinal);
        Assert.Contains(below.Length == 0 ? "lutra snapshot restore" : $"--data-dir {folder}, with the node's id a", mistake, StringComparison.Ordinal);
        Assert.Equal(mistake.Replace("--data-dir", "--dir", StringComparison.Ordinal), DataFolder.FindMistake(directory, "--dir", "default", "etcd-cluster"));
    }

    [Theory]
    [InlineData("wal")]
    [InlineData("member/wal")]
    public void An_empty_directory_for_the_log_is_no_data(string log)
    {
        Directory.CreateDirectory(Path.Combine(folder, log));
        Assert.Equal("a", Parse("a").Node.Label);
    }

    private ServeOptions Parse(string name)
    {
        var errors = new List<string>();
        var options = EtcdCommand.Parse([$"--name={name}", $"--data-dir={folder}"], new Dictionary<string, string>(), errors);
        Assert.Empty(errors);
        return options;
    }

    private async Task RestoreAsync(string label)
    {
        var snapshot = Path.Combine(folder, "store.lutra");
        await using (var node = await StartAsync("a"))
        {
            await foreach (var piece in node.SnapshotAsync())
                await File.AppendAllBytesAsync(snapshot, piece);
        }

        Directory.Delete(Path.Combine(folder, "a"), recursive: true);
        FolderTools.Restore(snapshot, new RestoreOptions { Directory = folder, Label = label }, _ => { });
    }

    private async Task<LutraNode> StartAsync(string label)
    {
        var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = folder, Label = label, LabelGiven = true, ClusterName = "mine", ListenForPeers = false }, cancellationToken: TestContext.Current.CancellationToken);
        await node.WaitUntilReadyAsync(TestContext.Current.CancellationToken);
        return node;
    }
}
