using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Output;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>Commands against a node.</summary>
public sealed class ServedCommandTests : IAsyncLifetime
{
    private ServedNode node = null!;

    public async ValueTask InitializeAsync() => node = await ServedNode.StartAsync();

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Compact_takes_a_revision_or_the_number_to_keep()
    {
        for (var count = 0; count < 10; count++)
            await RunAsync(0, "put", "name", $"{count}");
        Assert.Equal("5", await RunAsync(0, "compact", "5"));
        Assert.Contains("compacted", await RunAsync(1, "compact", "5"), StringComparison.Ordinal);
        Assert.Equal("9", await RunAsync(0, "compact", "--keep", "2"));
        Assert.Equal("9", await RunAsync(0, "compact", "--keep", "2"));
        Assert.Equal("0", await RunAsync(0, "compact", "--keep", "100"));
        await RunAsync(0, "get", "name");
        await RunAsync(1, "get", "name", "--revision", "8");
        Assert.Contains("either", await RunAsync(2, "compact"), StringComparison.Ordinal);
        Assert.Contains("either", await RunAsync(2, "compact", "3", "--keep", "3"), StringComparison.Ordinal);
        Assert.Contains("at least", await RunAsync(2, "compact", "0"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_with_a_ttl_leaves_no_lease_behind()
    {
        await RunAsync(0, "put", "name", "1", "--ttl", "600");
        await RunAsync(0, "put", "name", "2", "--ttl", "600", "--prev");
        await RunAsync(0, "put", "name", "3", "--ttl", "600", "--idempotency-key", "once");
        Assert.Equal((await node.Node.GetAsync("name"))!.Lease, Assert.Single(await node.Node.LeasesAsync()));
        await node.Node.DeleteAsync("name");
        Assert.Empty(await node.Node.LeasesAsync());
    }

    [Fact]
    public async Task Prune_revokes_only_idle_leases_without_keys()
    {
        await node.Node.GrantLeaseAsync(3600, 7);
        await node.Node.GrantLeaseAsync(3600, 8);
        await RunAsync(0, "put", "name", "otter", "--lease", "8");
        Assert.Equal("Revoked 0 of 2 leases.", await RunAsync(0, "lease", "prune"));
        Assert.Equal("Would revoke 1 of 2 leases.", await RunAsync(0, "lease", "prune", "--idle", "0", "--dry-run"));
        Assert.Equal("Revoked 1 of 2 leases.", await RunAsync(0, "lease", "prune", "--idle", "0"));
        Assert.Equal(8, Assert.Single(await node.Node.LeasesAsync()));
    }

    [Fact]
    public async Task Du_and_clients_name_folders_and_their_writer()
    {
        for (var key = 0; key < 3; key++)
            await RunAsync(0, "put", $"shop:orders:{key}", "value");
        await RunAsync(0, "put", "a\u001b/1", "value");
        Assert.Matches(@"^\d+\t\d+\t3\texact\tshop:\n\d+\t\d+\t1\texact\ta\\x1b/\nLargest: shop:orders: \d+ %", await RunAsync(0, "du"));
        Assert.Matches(
            @"(?s)shop:orders:\d.* 2 +\(others.* 3 +\(total", await RunAsync(0, "du", "shop:orders:", "--limit=1", "-o", "table"));
        Assert.Contains("--limit", await RunAsync(2, "du", "--limit=0"), StringComparison.Ordinal);

        // A request costs more if it runs for long, so on a busy machine "du" outweighs the puts.
        var clients = await RunAsync(0, "clients", "--sort=requests");
        Assert.Matches(@"^-\t127.0.0.1(\t\d+){4}\t0\t0\t(KV/Put\t\S+|GET /usage.*)$", clients);
        Assert.Contains("\"prefix\":\"shop:orders:\"", await RunAsync(0, "clients", "-o", "json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_user_is_called_that()
    {
        await RunAsync(0, "user", "add", "root:secret");
        await RunAsync(0, "user", "grant-role", "root", "root");
        await RunAsync(0, "auth", "enable", "--user", "root:secret");
        Assert.Contains("--user", await RunAsync(6, "put", "name", "otter"), StringComparison.Ordinal);
        Assert.Contains("--user", await RunAsync(6, "status"), StringComparison.Ordinal);
        Assert.Contains("Leader", await RunAsync(0, "status", "--user", "root:secret"), StringComparison.Ordinal);
        Assert.Contains("Error", await RunAsync(3, "get", "name", "--local", "--user", "root:secret"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Top_prints_a_picture_without_a_terminal()
    {
        await RunAsync(0, "put", "name", "otter");
        var picture = await RunAsync(0, "top");
        Assert.Contains("Node 1 is the leader", picture, StringComparison.Ordinal);
        Assert.Contains("1 key,", picture, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', picture);
        Assert.Contains("\"headline\":\"Node 1 is the leader\"", await RunAsync(0, "top", "-o", "json"), StringComparison.Ordinal);
        Assert.Contains("--interval is 0", await RunAsync(2, "top", "--interval", "0"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_tells_of_disk_quota_certificates_and_backups()
    {
        var said = await RunAsync(0, "status");
        Assert.All(["Disk ", "Store ", "Certificates ", "Backup "], name => Assert.Contains($"\n{name}", said, StringComparison.Ordinal));
        Assert.Contains("No backup has been taken from node 1.", said, StringComparison.Ordinal);
        var file = Path.GetTempFileName();
        await RunAsync(0, "snapshot", "save", file, "--force");
        File.Delete(file);
        Assert.Contains("Last completed on", await RunAsync(0, "status"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_fits_80_columns()
    {
        var lines = (await RunAsync(0, "status", "-o", "table")).Split(Environment.NewLine);
        Assert.Contains(lines, line => line.StartsWith($"{node.Address}  ", StringComparison.Ordinal));
        Assert.All(lines, line => Assert.InRange(line.Length, 0, Math.Max(80, new ResultWriter(OutputFormat.Table).Width)));
    }

    [Fact]
    public async Task A_restored_snapshot_starts_with_an_unchanged_etcd_command_line()
    {
        var directory = Directory.CreateTempSubdirectory("lutra-restored-").FullName;
        try
        {
            var (file, data) = (Path.Combine(directory, "backup"), Path.Combine(directory, "data"));
            await RunAsync(0, "put", "name", "otter");
            await RunAsync(0, "snapshot", "save", file);
            Assert.Equal(0, (await CommandRun.OfAsync(["snapshot", "restore", file, "--id=a", "--cluster=old", $"--dir={data}"])).Exit);
            var parsed = EtcdCommand.Parse(["--name=a", $"--data-dir={data}"], new Dictionary<string, string>(), []);
            var options = parsed.Node with { ListenForPeers = false };
            var stop = TestContext.Current.CancellationToken;

            var refused = await Assert.ThrowsAsync<LutraException>(
                () => LutraNode.StartAsync(options with { ClusterName = "other" }, cancellationToken: stop));
            Assert.EndsWith("--initial-cluster-token=old, or use a different --data-dir.", refused.Message, StringComparison.Ordinal);

            await using var restored = await LutraNode.StartAsync(options, cancellationToken: stop);
            await restored.WaitUntilReadyAsync(stop);
            Assert.Equal("otter", (await restored.GetAsync("name", cancellationToken: stop))?.Text());
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private async Task<string> RunAsync(int exit, params string[] line)
    {
        var run = await CommandRun.OfAsync([.. line, "--endpoints", node.Address, "--timeout", "60"]);
        Assert.True(exit == run.Exit, $"{string.Join(' ', line)}: {run}");
        return $"{run.Output}{run.Errors}".Trim();
    }
}
