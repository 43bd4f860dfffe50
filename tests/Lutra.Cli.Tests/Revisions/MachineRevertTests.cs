namespace Lutra.Cli.Tests.Revisions;

public sealed class MachineRevertTests : IAsyncLifetime
{
    private const string Prefix = "app/sum/";

    private BackedUpNode node = null!;
    private string good = "";

    public async ValueTask InitializeAsync()
    {
        node = await BackedUpNode.StartAsync();
        await AddAsync(1);
        good = $"{node.Node.Revision}";
        await AddAsync(10);
    }

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_parent_prefix_leaves_a_state_machine_out_and_its_own_takes_it_back(bool isCompacted)
    {
        await node.Alice.PutAsync("app/log/head", "not a state machine");
        await node.Alice.PutAsync("app/log/tail", "");
        if (isCompacted)
            await node.CompactAsync();
        string[] revert = ["revert", "--to", good, .. isCompacted ? (string[])["--from-backup", node.Backup] : [], "--prefix"];

        var parent = await node.RunAsync(4, [.. revert, "app/", "--yes"]);
        Assert.Contains("Deleted 2 keys", parent.Output, StringComparison.Ordinal);
        Assert.Contains($"lutra revert --prefix '{Prefix}' --to {good}", parent.Output, StringComparison.Ordinal);
        var plan = await node.RunAsync(0, [.. revert, Prefix, "--dry-run"]);
        Assert.Contains("Would take back the state machine", plan.Output, StringComparison.Ordinal);
        Assert.Equal(111, await AddAsync(100));

        await node.RunAsync(0, [.. revert, Prefix, "--yes"]);
        Assert.Equal(3, await AddAsync(2));
    }

    [Fact]
    public async Task No_part_of_a_state_machine_is_taken_back()
    {
        var last = $"{node.Node.Revision}";
        string[][] commands =
        [
            ["undo", last],
            ["revert", Prefix + "log/tail", "--to", good],
            ["revert", "--prefix", Prefix, "--to", good, "--until", last],
            ["revert", "--prefix", Prefix, "--to", "1"],
        ];
        foreach (var command in commands)
        {
            var run = await node.RunAsync(4, [.. command, "--yes"]);
            Assert.Contains($"out the state machine '{Prefix}'", run.Output, StringComparison.Ordinal);
        }

        var json = await node.RunAsync(4, "undo", last, "--dry-run", "-o", "json");
        Assert.Contains($"\"state_machine\":\"{Prefix}\"", json.Output, StringComparison.Ordinal);
        Assert.Equal(last, $"{node.Node.Revision}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_revert_repairs_a_state_machine_that_was_deleted_or_written_again(bool isDeleted)
    {
        var intact = $"{node.Node.Revision}";
        if (isDeleted)
            await node.Alice.DeletePrefixAsync("app/");
        else
            await node.Alice.PutAsync(Prefix + "log/head", (await node.Alice.GetAsync(Prefix + "log/head"))!.Value);
        await node.RunAsync(0, "revert", "--prefix", Prefix.TrimEnd('/'), "--beyond-folder", "--to", intact, "--yes");
        Assert.Equal(13, await AddAsync(2));
    }

    private async Task<int> AddAsync(int number)
    {
        var options = new StateMachineOptions { SnapshotAfter = Timeout.InfiniteTimeSpan, Timeout = TimeSpan.FromMinutes(3) };
        await using var sum = await node.Node.ReplicateAsync<Sum, int, int>(Prefix, options);
        return await sum.SubmitAsync(number);
    }

    private sealed class Sum : IStateMachine<int, int>
    {
        public int Total { get; set; }

        public int Apply(int command, CommandContext context) => Total += command;
    }
}
