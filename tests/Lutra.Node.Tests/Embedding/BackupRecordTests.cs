namespace Lutra.Node.Tests.Embedding;

/// <summary>What a node records about the backups that it sent.</summary>
public sealed class BackupRecordTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-backup-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Only_a_whole_backup_counts_and_it_is_remembered_over_a_restart()
    {
        DateTimeOffset? last;
        await using (var node = await StartAsync())
        {
            Assert.Null(node.LastSnapshot);
            await foreach (var piece in node.SnapshotAsync())
                break;
            Assert.Null(node.LastSnapshot);
            Assert.NotNull(node.Host.Snapshots.Record.CutOff);

            await foreach (var piece in node.SnapshotAsync())
                Assert.NotEqual(0, piece.Length);
            last = node.LastSnapshot;
            Assert.NotNull(last);
            Assert.Null(node.Host.Snapshots.Record.CutOff);
        }

        await using var restarted = await StartAsync();
        Assert.InRange(last.Value - restarted.LastSnapshot!.Value, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    private async Task<LutraNode> StartAsync()
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder, ListenForPeers = false });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
