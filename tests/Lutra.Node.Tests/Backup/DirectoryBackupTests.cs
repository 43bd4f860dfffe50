using Lutra.Node.Backup;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Tests.Backup;

/// <summary>Real nodes, threads and files.</summary>
public sealed class DirectoryBackupTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("lutra-backup-").FullName;

    private string Destination => Path.Combine(root, "backup");

    private BackupTools Tools => new(DirectoryDestination.Existing(Destination), keyFile: null, default);

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public async Task A_restore_has_the_last_write_before_a_stop_with_leases_and_users_and_may_exceed_its_memtables()
    {
        var value = Incompressible.Bytes(1_000_000);
        var patient = new NodeTuning { BackupFinishTimeout = TimeSpan.FromMinutes(2) };
        long lease;
        await using (var node = await StartAsync("old", new BackupOptions(Destination), patient))
        {
            await Poll.UntilAsync(async () => (await StatusAsync(node)).Oldest is not null);
            lease = (await node.GrantLeaseAsync(600)).Lease;
            await node.Users.ChangeAsync(new AddRole("reader"));
            for (var key = 0; key < 30; key++)
                await node.PutAsync(new PutOperation(new[] { (byte)key }, value));
            await node.PutAsync(new PutOperation("last"u8.ToArray(), "1"u8.ToArray(), lease));
        }

        var options = new RestoreOptions { Directory = Path.Combine(root, "new") };
        var interrupted = new BackupTools(DirectoryDestination.Existing(Destination), keyFile: null, default) { Progress = _ => throw new OperationCanceledException() };
        Assert.Throws<OperationCanceledException>(() => interrupted.Restore(new RestoreRequest(), options));
        Assert.Contains("restore", (await Assert.ThrowsAnyAsync<Exception>(() => StartAsync("new", backup: null))).Message, StringComparison.Ordinal);
        Assert.Equal(31, Tools.Restore(new RestoreRequest(), options).Node.Keys);
        Assert.Equal(["tables"], Directory.GetDirectories(Path.Combine(options.Directory, "1")).Select(Path.GetFileName));
        Assert.Contains("already contains a node's data", Assert.Throws<LutraException>(() => Tools.Restore(new RestoreRequest(), options)).Message, StringComparison.Ordinal);
        await using var restored = await StartAsync("new", backup: null);
        Assert.Equal("last"u8.ToArray(), Assert.Single((await restored.LeaseAsync(lease, withKeys: true)).Keys).ToArray());
        Assert.Contains("reader", restored.Auth.Roles.Keys);
    }

    [Fact]
    public async Task A_directory_that_disappears_is_not_created_again_and_is_caught_up_when_it_is_back()
    {
        await using var node = await StartAsync("old", new BackupOptions(Destination));
        await Poll.UntilAsync(async () => (await StatusAsync(node)).Oldest is not null);
        Directory.Move(Destination, Destination + "-away");
        var revision = (await node.PutAsync("a", "1")).Revision.Value;
        await Poll.UntilAsync(async () => (await StatusAsync(node)).Failure is not null);
        var unreadable = Assert.Throws<BackupUnreadableException>(() => Tools.List(null));
        Assert.Contains("does not exist", unreadable.Message, StringComparison.Ordinal);

        Directory.Move(Destination + "-away", Destination);
        await Poll.UntilAsync(() => Tools.List(null) is [{ Intervals: [var only] }] && only.End.Revision == revision);
    }

    [Fact]
    public async Task Nothing_is_written_to_the_mount_point_of_a_volume_that_was_unmounted()
    {
        await using var node = await StartAsync("old", new BackupOptions(Destination));
        await Poll.UntilAsync(async () => (await StatusAsync(node)).Oldest is not null);
        Directory.Move(Destination, Destination + "-volume");
        Directory.CreateDirectory(Destination);
        var revision = (await node.PutAsync("a", "1")).Revision.Value;
        await Poll.UntilAsync(
            async () => (await StatusAsync(node)).Failure?.Contains("has been replaced", StringComparison.Ordinal) == true);

        Assert.Empty(Directory.GetDirectories(Destination, "bases", SearchOption.AllDirectories));
        Directory.Delete(Destination, recursive: true);
        Directory.Move(Destination + "-volume", Destination);
        await Poll.UntilAsync(() => Tools.List(null) is [{ Intervals: [var only] }] && only.End.Revision == revision);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_starts_without_its_volume_writes_nothing_until_the_volume_is_back(bool hasMountPoint)
    {
        await using (var first = await StartAsync("old", new BackupOptions(Destination)))
            await Poll.UntilAsync(() => File.Exists(Path.Combine(root, "old", "1", "backup-state")));
        Directory.Move(Destination, Destination + "-volume");
        if (hasMountPoint)
            Directory.CreateDirectory(Destination);

        await using var node = await StartAsync("old", new BackupOptions(Destination));
        var revision = (await node.PutAsync("a", "1")).Revision.Value;
        await Poll.UntilAsync(async () => (await StatusAsync(node)).Failure?.Contains("is mounted", StringComparison.Ordinal) == true);
        Assert.False((await StatusAsync(node)).IsRestorable);
        Assert.Equal(hasMountPoint, Directory.Exists(Destination));
        if (hasMountPoint)
            Directory.Delete(Destination);
        Directory.Move(Destination + "-volume", Destination);
        await Poll.UntilAsync(() => Tools.List(null) is [{ Intervals: [var only] }] && only.End.Revision == revision);
    }

    [Fact]
    public async Task A_copy_of_a_node_in_another_directory_leaves_the_timeline_of_the_original_alone()
    {
        await using (var original = await StartAsync("old", new BackupOptions(Destination)))
        {
            await original.PutAsync("a", "1");
            await Poll.UntilAsync(async () => (await StatusAsync(original)).Oldest is not null);
            await Poll.UntilAsync(() => Tools.List(null)[0].End?.Revision == 2);
            await Poll.UntilAsync(() => File.Exists(Path.Combine(root, "old", "1", "backup-state")));
        }

        var before = Assert.Single(Tools.List(null));
        Directory.Move(Path.Combine(root, "old"), Path.Combine(root, "copy"));
        await using var copy = await StartAsync("copy", new BackupOptions(Destination) { Retention = TimeSpan.FromSeconds(1) });
        await copy.PutAsync("a", "2");
        await Poll.UntilAsync(async () => (await StatusAsync(copy)).OtherTimelines.Count == 1);
        var after = Assert.Single(Tools.List(before.Timeline.Name.ToString()));
        Assert.Equal((before.Start, before.End?.Index), (after.Start, after.End?.Index));

        await Poll.UntilAsync(async () => await copy.AcknowledgeBackupDamageAsync() > 0);
        Assert.Empty((await StatusAsync(copy)).OtherTimelines);
    }

    [Fact]
    public async Task A_destination_that_hangs_holds_up_neither_writes_nor_the_stop()
    {
        using var hanging = new HangingDestination();
        await (await StartAsync("old", backup: null)).DisposeAsync();
        await using var node = await StartAsync("old", new BackupOptions(hanging));
        await hanging.Entered.Task;
        await node.PutAsync("a", "1");
        Assert.False((await StatusAsync(node)).IsRestorable);
        await node.StopAsync().WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void A_destination_in_the_nodes_own_directory_is_refused()
    {
        var options = new LutraNodeOptions { Directory = root };
        Assert.Contains("outside", Assert.Single((options with { Backup = new BackupOptions(Path.Combine(root, "1", "backup")) }).Errors()), StringComparison.Ordinal);
        Assert.Empty((options with { Backup = new BackupOptions(Path.Combine(root, "10")) }).Errors());
    }

    [Theory]
    [InlineData("password", "utf-8")]
    [InlineData("0123456789abcdef0123456789abcdef", "utf-16")]
    public async Task A_key_file_that_is_too_short_or_UTF16_is_refused_before_anything_is_written(string key, string encoding)
    {
        var keyFile = Path.Combine(root, "key");
        await File.WriteAllTextAsync(keyFile, key, System.Text.Encoding.GetEncoding(encoding));
        var refusal = await Assert.ThrowsAsync<IOException>(() => StartAsync("old", new BackupOptions(Destination) { KeyFile = keyFile }));
        Assert.Contains(keyFile, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(root));
    }

    [Fact]
    public async Task A_directory_lists_in_the_order_of_a_bucket_and_leaves_no_empty_directories()
    {
        var directory = new DirectoryDestination(Destination);
        string[] names = ["a-1", "a/1/x", "a/1/y", "a/10", "a/2/x", "a0", "b/x"];
        foreach (var name in names.Reverse())
            await directory.PutAsync(name, new byte[3], default);
        foreach (var (prefix, after) in from prefix in new[] { "", "a", "a/", "a/1", "c/" } from after in names.Append("").Append("a/1/") select (prefix, after))
        {
            Assert.Equal(
                names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0).Select(name => new BackupObject(name, 3)),
                await directory.ListAsync(prefix, after, default).ToArrayAsync());
        }

        foreach (var name in names.Append("b/x"))
            await directory.DeleteAsync(name, default);
        Assert.Null(await directory.GetAsync("a0", default));
        Assert.Equal([".lutra-backup"], Directory.GetFileSystemEntries(Destination).Select(Path.GetFileName));
    }

    private static async Task<BackupStatus> StatusAsync(LutraNode node) => (await node.ReportAsync(TimeSpan.FromMinutes(1))).Backup!;

    private async Task<LutraNode> StartAsync(string directory, BackupOptions? backup, NodeTuning? tuning = null)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = Path.Combine(root, directory),
            Backup = backup,
            RequestTimeoutMillis = 60_000,
            Tuning = tuning ?? new(),
        });
        await node.WaitUntilReadyAsync();
        return node;
    }

    /// <summary>Ignores cancellation, as a dead network file system does.</summary>
    private sealed class HangingDestination : IBackupDestination, IDisposable
    {
        private readonly TaskCompletionSource released = new();

        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Location => "hanging";

        public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => throw Hang();

        public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) => throw Hang();

        public IAsyncEnumerable<BackupObject> ListAsync(string prefix, string after, CancellationToken cancellationToken) => throw Hang();

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw Hang();

        public void Dispose() => released.SetResult();

        private IOException Hang()
        {
            Entered.TrySetResult();
            released.Task.Wait();
            return new IOException("Released.");
        }
    }
}
