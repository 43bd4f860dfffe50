using Lutra.Cli.Etcd;
using Lutra.Cli.Serve;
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
