using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>A restore with etcd's options, and the first start of <c>lutra etcd</c> after it.</summary>
public sealed class RestoredMemberTests : IAsyncLifetime
{
    private const string List = "--initial-cluster=0=http://a:1,b=http://b:1,c=http://c:1";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-restored-members-").FullName;

    private string Data => Path.Combine(folder, "data");

    private string Snapshot => Path.Combine(folder, "snapshot");

    public async ValueTask InitializeAsync()
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder, RequestTimeoutMillis = 120_000 });
        await node.WaitUntilReadyAsync();
        await foreach (var piece in node.SnapshotAsync())
            await File.AppendAllBytesAsync(Snapshot, piece);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("--name=0")]
    [InlineData("--name=renamed")]
    [InlineData("--name=0 --initial-cluster=0=http://a:1 --initial-advertise-peer-urls=http://a:1")]
    [InlineData("--name=0 --initial-cluster=0=http://old:1,b=http://b:1 --initial-cluster-state=existing")]
    public async Task The_members_are_those_of_the_restore(string start)
    {
        Assert.Equal(0, (await RestoreAsync($"--name=0 {List} --initial-advertise-peer-urls=http://a:1 --initial-cluster-token=t")).Exit);
        Assert.True(Directory.Exists(Path.Combine(Data, "member", "wal")));
        var (options, errors) = Parse(start);
        Assert.Empty(errors);
        var node = options.Node;
        Assert.Equal(("0-5feceb66=a:1 b=b:1 c=c:1", "t", false), (string.Join(' ', node.Peers), node.ClusterName, node.Join));
    }

    [Fact]
    public async Task Without_a_list_the_log_says_that_the_first_start_decides()
    {
        await RestoreAsync("--id=b");
        Assert.StartsWith("The restore had no --initial-cluster", Assert.Single(Parse("--name=b").Options.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_without_a_token_takes_the_one_with_which_the_cluster_is_created()
    {
        await RestoreAsync("--id=b");
        var options = new LutraNodeOptions { Directory = Data, Label = "b", ListenForPeers = false };
        await (await LutraNode.StartAsync(options with { ClusterName = "typo", Join = true })).DisposeAsync();
        Assert.Equal("shop", Parse("--name=b --initial-cluster-token=shop").Options.Node.ClusterName);

        await using (var node = await LutraNode.StartAsync(options with { ClusterName = "shop" }))
            await node.WaitUntilReadyAsync();
        Assert.Equal("shop", Parse("--name=b --initial-cluster-token=later").Options.Node.ClusterName);
    }

    [Fact]
    public async Task A_restored_cluster_that_has_run_under_the_default_name_keeps_it()
    {
        await RestoreAsync("--id=b");
        await using (var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Data, Label = "b", ListenForPeers = false }))
            await node.WaitUntilReadyAsync();
        Assert.Equal("1", Parse("--name=b --initial-cluster-token=shop").Options.Node.ClusterName);
    }

    [Fact]
    public async Task A_start_with_another_token_than_the_restore_is_warned()
    {
        await RestoreAsync("--id=b --initial-cluster-token=t");
        Assert.Empty(Parse("--name=b --initial-cluster-token=t").Options.Warnings);
        Assert.EndsWith("--initial-cluster-token t.", Assert.Single(Parse("--name=b").Options.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_under_another_name_is_warned_if_there_are_other_members()
    {
        const string Peer = "--initial-advertise-peer-urls=http://c:1";
        await RestoreAsync("--id=b");
        Assert.Empty(Parse($"--name=b {List} --initial-advertise-peer-urls=http://b:1").Options.Warnings);
        Assert.Empty(Parse($"--name=c --initial-cluster=c=http://c:1 {Peer}").Options.Warnings);
        Assert.Contains("again with --name c", Assert.Single(Parse($"--name=c {List} {Peer}").Options.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [CheckTier]
    [InlineData("", "etcd", "", "default.etcd/default/identity", "repeat them here")]
    [InlineData("ETCD_DATA_DIR=volume ETCD_NAME=b", "/usr/local/bin/etcd", "", "volume/b/identity", "Restored")]
    [InlineData("ETCD_INITIAL_CLUSTER=a=http://a:1,b=http://b:1", "etcd", "--name=b", "b.etcd/b/initial-cluster", "Restored")]
    [InlineData("ETCD_CONFIG_FILE=etcd.yaml ETCD_NAME=b ETCD_DATA_DIR=volume", "etcd", "", "filed/c/identity", "Restored")]
    [InlineData("ETCD_DATA_DIR=volume", "", "--data-dir=other", "other/1/identity", "will not find the data")]
    public async Task A_restore_follows_the_variables_of_the_service_or_warns(
        string variables, string program, string options, string created, string message)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It needs GNU env.");
        await File.WriteAllTextAsync(Path.Combine(folder, "etcd.yaml"), "name: c\ndata-dir: filed\n");
        using var restore = LutraProcess.Under(
            ["env", "-C", folder, .. Words(variables)], Words($"{program} snapshot restore snapshot {options}"));
        await restore.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.True(restore.ExitCode == 0 && File.Exists(Path.Combine(folder, created)), restore.Output);
        Assert.Contains(message, restore.Output, StringComparison.Ordinal);
        Assert.Equal(program.Length == 0, restore.Output.Contains("ETCD_DATA_DIR is", StringComparison.Ordinal));

        static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    [Fact]
    public async Task A_damaged_list_is_refused()
    {
        await RestoreAsync($"--id=b {List}");
        await File.WriteAllTextAsync(Path.Combine(Data, "b", "initial-cluster"), "");
        Assert.Contains("restore this node again", Assert.Single(Parse("--name=b").Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--name=b", "--name needs --initial-cluster")]
    [InlineData("--initial-advertise-peer-urls=http://b:1", "--initial-advertise-peer-urls needs --initial-cluster")]
    [InlineData($"--name=b --id=b {List}", "Use only one")]
    [InlineData($"--name=d {List}", "does not name this node")]
    [InlineData("--name=b --initial-cluster=b=b:1", "must be a list of NAME=URL")]
    [InlineData($"--name=b {List} --initial-advertise-peer-urls=https://b:1", "differs from this node's URLs")]
    public async Task Contradictory_options_restore_nothing(string options, string message)
    {
        var run = await RestoreAsync(options);
        Assert.Contains(message, run.Errors, StringComparison.Ordinal);
        Assert.Equal((2, false), (run.Exit, Directory.Exists(Data)));
    }

    private Task<CommandRun> RestoreAsync(string options) =>
        CommandRun.OfAsync(["snapshot", "restore", Snapshot, $"--data-dir={Data}", .. options.Split(' ')]);

    private (ServeOptions Options, List<string> Errors) Parse(string line)
    {
        List<string> errors = [];
        return (EtcdCommand.Parse([$"--data-dir={Data}", .. line.Split(' ')], new Dictionary<string, string>(), errors), errors);
    }
}
