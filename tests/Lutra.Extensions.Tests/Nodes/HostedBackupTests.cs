using Lutra.Extensions.Tests.Manual;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class HostedBackupTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-hosted-backup-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task The_configuration_starts_a_backup_that_the_reports_show()
    {
        await File.WriteAllTextAsync($"{folder}/key", new string('k', 44));
        var address = $"localhost:{LoopbackPorts.Next()}";
        var builder = Hosts.Create(
            ("Lutra:Directory", $"{folder}/data"), ("Lutra:ClientAddress", address), ("Lutra:Backup:Destination", "vault://backup"), ("Lutra:Backup:Retention", "2.00:00:00"),
            ("Lutra:Backup:KeyFile", $"{folder}/key"), ("Lutra:Backup:VerifyInterval", "01:00:00"));
        builder.AddLutraNode(settings => settings.Backup.AddScheme("vault", url => new DirectoryDestination(Path.Combine(folder, new Uri(url).Host))));
        using var host = builder.Build();
        await host.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        await Poll.UntilAsync(async () => (await http.GetStringAsync("/doctor/cluster")).Contains(" Verified ", StringComparison.Ordinal));
        Assert.Contains("Continuous and encrypted, to ", await http.GetStringAsync("/doctor/cluster"), StringComparison.Ordinal);
        Assert.Contains("\nlutra_backup_verify_interval_seconds 3600\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromDays(2), host.Services.GetRequiredService<LutraNode>().Options.Backup!.Retention);
        Assert.NotEmpty(Directory.GetDirectories($"{folder}/backup"));
        await host.StopAsync();
    }

    [Fact]
    [CheckTier]
    public async Task Replicas_restore_a_point_in_time_and_form_a_cluster()
    {
        var before = await BackUpDeletionAsync();
        using var replicas = new Replicas(2);
        IHost[] hosts = [replicas.Build(0, Configure), replicas.Build(1, Configure)];
        var first = await DotnetPage.RestoreAsync(hosts[0], before);
        var done = 0.0;
        await LutraNode.RestoreBackupAsync(
            hosts[1].Services.GetRequiredService<IOptions<LutraNodeSettings>>().Value.ToOptions(),
            new() { Timeline = first.Timeline, Index = first.Index, Progress = share => done = share });
        Assert.InRange(done, 0.5, 1);
        var again = await Assert.ThrowsAsync<LutraException>(() => DotnetPage.RestoreAsync(hosts[0], before));
        Assert.Contains("already contains a node's data", again.Message, StringComparison.Ordinal);

        await Task.WhenAll(hosts.Select(host => host.StartAsync()));
        var node = hosts[1].Services.GetRequiredService<LutraNode>();
        await node.WaitUntilReadyAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("otter", (await node.GetAsync("name"))?.Text());
        await Poll.UntilAsync(() => replicas.Log.Lines.Any(line => line.Contains("no backup of this cluster", StringComparison.Ordinal)));

        void Configure(HostApplicationBuilder builder) => builder.AddLutraNode(settings =>
            (settings.ClusterName, settings.Backup.Destination, settings.Backup.KeyFile) = ("shop", $"{folder}/backup", $"{folder}/key"));
    }

    [Fact]
    public async Task A_refused_restore_names_the_property_and_creates_nothing()
    {
        var before = await BackUpDeletionAsync();
        var backup = new BackupOptions($"{folder}/backup") { KeyFile = $"{folder}/key" };
        await AssertRefusedAsync(null, null, "needs Backup.Destination");
        await AssertRefusedAsync(new BackupOptions($"{folder}/unmounted"), null, "unmounted");
        await AssertRefusedAsync(backup with { KeyFile = null }, null, "with Backup.KeyFile");
        await AssertRefusedAsync(backup, new() { Time = before.AddDays(1) }, "omit BackupRestoreOptions.Time");
        await AssertRefusedAsync(backup, new() { Time = before, Revision = 2 }, "only one of BackupRestoreOptions.Time");
        Assert.Equal("backup", Path.GetFileName(Assert.Single(Directory.GetDirectories(folder))));

        async Task AssertRefusedAsync(BackupOptions? from, BackupRestoreOptions? point, string expected)
        {
            var options = new LutraNodeOptions { Directory = $"{folder}/data", Backup = from };
            var refused = await Assert.ThrowsAnyAsync<Exception>(() => LutraNode.RestoreBackupAsync(options, point));
            Assert.Contains(expected, refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_node_in_memory_writes_no_backup()
    {
        var settings = new LutraNodeSettings { Backup = { Destination = folder } };
        Assert.Equal(folder, settings.ToOptions().Backup?.Destination.Location);
        settings.InMemory = true;
        Assert.Null(settings.ToOptions().Backup);
    }

    [Fact]
    public void Errors_name_the_setting() => Assert.StartsWith(
        "Backup.Retention is", Assert.Single(new LutraNodeSettings { Backup = { Destination = folder, Retention = TimeSpan.Zero } }.ToOptions().Errors()), StringComparison.Ordinal);

    /// <summary>Returns a time at which the key still existed.</summary>
    private async Task<DateTimeOffset> BackUpDeletionAsync()
    {
        await File.WriteAllTextAsync($"{folder}/key", new string('k', 44));
        var backup = new BackupOptions($"{folder}/backup") { KeyFile = $"{folder}/key" };
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, Backup = backup });
        await node.PutAsync("name", "otter");
        await Poll.UntilAsync(async () => (await node.ReportAsync(TimeSpan.FromMinutes(1))).Backup is { Oldest: not null });
        var before = DateTimeOffset.UtcNow;
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > before.AddMilliseconds(1));
        await node.DeleteAsync("name");

        // A node that stops waits only briefly for its backup.
        var sinceDeletion = System.Diagnostics.Stopwatch.StartNew();
        await Poll.UntilAsync(async () => sinceDeletion.Elapsed > (await node.ReportAsync(TimeSpan.FromMinutes(1))).Backup!.Age);
        return before;
    }
}
