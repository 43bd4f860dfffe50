using Lutra.Acceptance.Doctor;
using Lutra.Acceptance.Etcd;
using Lutra.Acceptance.Etcd.Following;
using Lutra.Acceptance.Processes;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Acceptance.Alerts;

/// <summary>Causes the condition of each alert in real nodes.</summary>
[FullTier]
public sealed class AlertTests
{
    private const string Hang = "delay_enter=600s";

    private static readonly string[] Small = ["--memtable-size=256KiB", "--segment-size=4MiB"];

    public AlertTests() => Tools.Require("prometheus");

    [Fact]
    public async Task A_cluster_that_never_forms()
    {
        using var folder = new ProcessFolder();
        var address = $"localhost:{LoopbackPorts.Next()}";
        folder.Add(LutraProcess.Start("serve", "--id=1", $"--addr={address}", $"--dir={folder.Path}", $"--peers=1={address},2=localhost:{LoopbackPorts.Next()}"));
        using var prometheus = new Prometheus(address);

        await prometheus.FiresAsync("LutraNoLeader");
    }

    [Fact]
    public async Task A_cluster_that_loses_all_nodes()
    {
        await using var cluster = await RealCluster.StartAsync(3, Small);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraClusterDown");

        cluster.KillAll();
        await prometheus.FiresAsync("LutraClusterDown");

        cluster.Start(0);
        await prometheus.QuietAsync("LutraClusterDown");
    }

    [Fact]
    public async Task A_node_that_keeps_crashing_and_whose_disk_then_hangs()
    {
        await using var cluster = await RealCluster.StartAsync(1, Small);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraFrequentRestarts", "LutraDiskHangs");
        for (var restarts = 1; restarts <= 6; restarts++)
        {
            cluster.Kill(0);
            cluster.Start(0);
            await prometheus.UntilAsync($"changes(process_start_time_seconds[1h]) == {restarts}");
        }

        await prometheus.FiresAsync("LutraFrequentRestarts");

        // The node keeps its leadership, so the alerts about leaders stay silent although nothing can be written.
        await cluster.ReadyAsync(0);
        await using var client = cluster.Connect(cluster.Urls, TimeSpan.FromSeconds(5));
        await using (await FaultyCalls.AttachAsync(cluster.Process(0).Id, "fdatasync", Hang))
            await prometheus.FiresAsync("LutraDiskHangs", async () => await client.PutAsync("name", "otter"));
        await prometheus.QuietAsync("LutraDiskHangs");
    }

    [Fact]
    public async Task A_store_at_its_quota()
    {
        await using var cluster = await RealCluster.StartAsync(1, [.. Small, "--quota=2MiB", "--auto-compaction-retention=0"]);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraQuotaReached");

        await prometheus.FiresAsync("LutraQuotaReached", () => FillAsync(cluster.Client, megabytes: 3));
        await prometheus.QuietAsync("LutraDiskFull");
    }

    [Fact]
    public async Task A_full_prefix()
    {
        await using var cluster = await RealCluster.StartAsync(3, [.. Small, "--auto-compaction-size=1GiB"]);
        using var prometheus = Scrape(cluster);
        using var http = new HttpClient { BaseAddress = cluster.Urls[0] };
        await prometheus.QuietAsync("LutraPrefixNearlyFull");
        using var quota = new StringContent("""{"quotas":[{"prefix":"shop/","bytes":10}]}""", null, "application/json");
        (await http.PutAsync("/auth/accounts", quota)).EnsureSuccessStatusCode();

        await prometheus.FiresAsync("LutraPrefixNearlyFull", async () => await cluster.Client.PutAsync("shop/name", "otter"));
        await prometheus.FiresAsync("LutraDoctorFinding");
        await prometheus.UntilAsync("ALERTS{alertname='LutraDoctorFinding',code='prefix_quota',level='problem'}");
        await prometheus.QuietAsync("LutraWritesFail", "LutraDiskFull");
    }

    [Fact]
    public async Task Changing_leaders_and_lost_members()
    {
        await using var cluster = await RealCluster.StartAsync(3, Small);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraFrequentElections", "LutraMemberDown", "LutraNoMajority", "LutraNoLeader", "LutraWritesFail");

        await prometheus.FiresAsync("LutraFrequentElections", async () => await cluster.Client.MoveLeaderAsync());

        cluster.Process(2).Kill();
        await prometheus.FiresAsync("LutraMemberDown");

        // etcd's own alert for a member that is down needs a counter that keeps rising.
        await prometheus.UntilAsync("changes(etcd_network_peer_sent_failures_total[1m]) > 2");

        cluster.Process(1).Kill();
        await prometheus.FiresAsync("LutraNoMajority");
        await using var client = new LutraClient(new LutraClientOptions { Endpoints = [cluster.Urls[0]], Timeout = TimeSpan.FromSeconds(5) });
        await prometheus.FiresAsync("LutraWritesFail", async () => await client.PutAsync("name", "otter"));

        cluster.Start(1);
        cluster.Start(2);
        await prometheus.QuietAsync("LutraMemberDown", "LutraNoMajority", "LutraNoLeader");
    }

    [Fact]
    public async Task A_node_with_a_slow_and_full_disk_and_many_connections_that_finally_hangs()
    {
        using var disk = SmallDisk.Mount(megabytes: 16);
        var url = new Uri($"http://localhost:{LoopbackPorts.Next()}");
        using var node = LutraProcess.Under(["prlimit", "--nofile=600"], ["serve", $"--addr={url.Authority}", $"--dir={disk.Path}", .. Small]);
        await using var client = new LutraClient(new LutraClientOptions { Endpoints = [url] });
        using var prometheus = new Prometheus(url.Authority);
        await prometheus.QuietAsync("LutraSlowDisk", "LutraDiskFull", "LutraManyConnections", "LutraNodeHangs");

        await using (await FaultyCalls.AttachAsync(node.Id, "fdatasync", "delay_enter=300ms"))
            await prometheus.FiresAsync("LutraSlowDisk", async () => await client.PutAsync("name", "otter"));

        await prometheus.FiresAsync("LutraDiskFull", () => FillAsync(client, megabytes: 1));

        // 600 open files allow 100 connections.
        using (var http = new HttpClient { BaseAddress = url })
        {
            var watches = await Task.WhenAll(Enumerable.Range(0, 85).Select(_ => http.GetStreamAsync("/watch?prefix=name")));
            await prometheus.FiresAsync("LutraManyConnections");
            Array.ForEach(watches, watch => watch.Dispose());
        }

        await using (await FaultyCalls.AttachAsync(node.Id, "futex", Hang, thread: "lutra loop"))
            await prometheus.FiresAsync("LutraNodeHangs");
    }

    [Fact]
    public async Task History_that_grows_towards_the_quota_and_the_end_of_the_disk()
    {
        using var disk = SmallDisk.Mount(megabytes: 80);
        var url = new Uri($"http://localhost:{LoopbackPorts.Next()}");
        using var node = LutraProcess.Start(
            ["serve", $"--addr={url.Authority}", $"--dir={disk.Path}", "--quota=56MiB", "--auto-compaction-retention=0", .. Small]);
        await using var client = new LutraClient(new LutraClientOptions { Endpoints = [url], Timeout = TimeSpan.FromMinutes(1) });
        using var prometheus = new Prometheus(url.Authority);
        await prometheus.QuietAsync("LutraHistoryFillsDisk", "LutraHistoryFillsQuota");

        for (var round = 0; round < 44; round++)
            await FillAsync(client, megabytes: 1);
        await prometheus.FiresAsync("LutraHistoryFillsDisk");
        await prometheus.FiresAsync("LutraHistoryFillsQuota");

        await client.CompactAsync((await client.PutAsync("still", "writable")).Revision);
        await prometheus.QuietAsync("LutraHistoryFillsDisk", "LutraHistoryFillsQuota");
    }

    [Fact]
    public async Task A_follower_whose_data_disk_hangs()
    {
        await using var cluster = await RealCluster.StartAsync(3, "--memtable-size=64KiB");
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraApplyStalled", "LutraApplyLags");
        var leader = await cluster.LeaderAsync();

        await using (await FaultyCalls.AttachAsync(cluster.Process((leader + 1) % 3).Id, "fsync,fdatasync", Hang, thread: "lutra backgroun"))
        {
            await prometheus.FiresAsync("LutraApplyStalled", WriteAsync);
            await prometheus.FiresAsync("LutraApplyLags", WriteAsync);
        }

        await prometheus.QuietAsync("LutraApplyStalled", "LutraApplyLags");

        Task WriteAsync() => Task.WhenAll(Enumerable.Range(0, 200).Select(async key => await cluster.ClientOf(leader).PutAsync($"{key}", new string('x', 200))));
    }

    [Fact]
    public async Task A_follower_that_cannot_store_its_snapshot()
    {
        Tools.Require("strace");
        await using var cluster = await RealCluster.StartAsync(3, Small);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraSnapshotStalled");
        cluster.Process(2).Kill();
        await prometheus.UntilAsync("min(lutra_log_start_index) > 100", () => FillAsync(cluster.Client, megabytes: 2));

        var incoming = Path.Combine(cluster.Folder, "3", "incoming");
        cluster.Program = ["strace", "-f", "-o", "/dev/null", "-P", incoming, "-e", "trace=/^mkdir", "-e", $"inject=/^mkdir:{Hang}", .. LutraProcess.Program];
        cluster.Start(2);

        await prometheus.FiresAsync("LutraSnapshotStalled");
    }

    [Fact]
    public async Task Corrupt_tables_that_no_member_can_replace()
    {
        await using var cluster = await RealCluster.StartAsync(2, Small);
        using var prometheus = Scrape(cluster);
        await prometheus.QuietAsync("LutraDataCorrupt");
        await prometheus.UntilAsync("min(lutra_log_start_index) > 100", () => FillAsync(cluster.Client, megabytes: 2));
        cluster.Process(0).Kill();
        cluster.Process(1).Kill();

        foreach (var table in Directory.GetFiles(Path.Combine(cluster.Folder, "1", "tables"), "*.table"))
            await File.WriteAllBytesAsync(table, new byte[new FileInfo(table).Length]);
        cluster.Start(0);
        await prometheus.FiresAsync("LutraDataCorrupt");

        cluster.Start(1);
        await prometheus.QuietAsync("LutraDataCorrupt");
    }

    [Fact]
    public async Task A_backup_that_is_damaged_and_then_disappears()
    {
        using var folder = new ProcessFolder();
        var backup = Path.Combine(folder.Path, "backup");
        await using var cluster = await RealCluster.StartAsync(1, $"--backup-to={backup}", "--backup-verify-interval=5s");
        using var prometheus = Scrape(cluster);
        await prometheus.UntilAsync("lutra_backup_verified_timestamp_seconds > 0");
        await prometheus.QuietAsync("LutraBackupBehind", "LutraBackupFails", "LutraBackupVerificationFailed", "LutraBackupVerificationOverdue");

        var log = Path.Combine(Assert.Single(Directory.GetDirectories(backup)), "log");
        await File.WriteAllTextAsync(Directory.GetFiles(log, "*", SearchOption.AllDirectories).Min(StringComparer.Ordinal)!, "damaged");
        await prometheus.FiresAsync("LutraBackupVerificationFailed");

        Directory.Move(backup, $"{backup}-unmounted");
        await prometheus.FiresAsync("LutraBackupFails", async () => await cluster.Client.PutAsync("name", "otter"));
        await prometheus.FiresAsync("LutraBackupBehind");
        await prometheus.FiresAsync("LutraBackupVerificationOverdue");

        Directory.Move($"{backup}-unmounted", backup);
        await prometheus.QuietAsync("LutraBackupBehind", "LutraBackupFails");
    }

    [Fact]
    public async Task A_backup_that_loses_its_history_and_gets_the_timeline_of_a_copy()
    {
        using var folder = new ProcessFolder();
        var backup = Path.Combine(folder.Path, "backup");
        await using var cluster = await RealCluster.StartAsync(1, $"--backup-to={backup}");
        using var prometheus = Scrape(cluster);
        await prometheus.UntilAsync("lutra_backup_gaps == 0");
        await prometheus.QuietAsync("LutraBackupHasGap", "LutraBackupDisagreement");

        await cluster.Client.PutAsync("name", "otter");
        var timeline = Assert.Single(Directory.GetDirectories(backup));
        Directory.Move(timeline, $"{timeline[..^1]}2");
        await prometheus.FiresAsync("LutraBackupHasGap", async () => await cluster.Client.PutAsync("name", "otter"));
        await prometheus.FiresAsync("LutraBackupDisagreement");

        using var http = new HttpClient();
        (await http.PostAsync(new Uri(cluster.Urls[0], "/backup/acknowledge"), null)).EnsureSuccessStatusCode();
        await prometheus.QuietAsync("LutraBackupHasGap", "LutraBackupDisagreement");
    }

    [Fact]
    public async Task A_follower_that_loses_its_source_and_gets_another_with_other_keys()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        var empty = await etcd.SaveAsync();
        await etcd.Client.PutAsync("name", "otter");
        await etcd.Client.PutAsync("last", "same");
        await lutra.FollowAsync();
        using var prometheus = new Prometheus(lutra.Addresses);
        await prometheus.UntilAsync("lutra_follow_equal_timestamp_seconds > 0");
        await prometheus.QuietAsync("LutraFollowBehind", "LutraFollowDiffers");

        etcd.KillAll();
        await prometheus.FiresAsync("LutraFollowBehind");

        // Only the hash shows this difference, because the cluster id and the newest revision are the same.
        lutra.KillAll();
        await etcd.RestoreAsync(empty);
        etcd.StartAll();
        await etcd.ReadyAsync();
        await etcd.Client.PutAsync("name", "beaver");
        await etcd.Client.PutAsync("last", "same");
        await lutra.FollowAsync();
        await lutra.RequestAsync(HttpMethod.Post, "/follow/compare");
        await prometheus.FiresAsync("LutraFollowDiffers");
        await prometheus.QuietAsync("LutraFollowBehind");
    }

    [Fact]
    public async Task A_certificate_that_is_not_renewed()
    {
        using var folder = new ProcessFolder();
        using var ca = CertificateAuthority.Create("ca", DateTimeOffset.UtcNow.AddDays(-10), TimeSpan.FromDays(100));
        var (files, metrics) = (Path.Combine(folder.Path, "node"), $"127.0.0.1:{LoopbackPorts.Next()}");
        TestCertificates.Issue(ca, files, days: 1);
        folder.Add(LutraProcess.Start(
            "serve", $"--addr=127.0.0.1:{LoopbackPorts.Next()}", $"--dir={folder.Path}/data", $"--listen-metrics={metrics}",
            $"--cert-file={files}.crt", $"--key-file={files}.key"));
        using var prometheus = new Prometheus(metrics);
        await prometheus.QuietAsync("LutraCertificateExpires");

        TestCertificates.Issue(ca, files, days: 7, ageDays: 6);
        await prometheus.FiresAsync("LutraCertificateExpires");
        await prometheus.QuietAsync("LutraCertificatesExpired");

        // It is valid when the node loads it.
        var (certificate, key) = ca.Issue(
            "node", ["127.0.0.1"], isServer: true, isClient: true, DateTimeOffset.UtcNow, TimeSpan.FromSeconds(30));
        await File.WriteAllTextAsync($"{files}.crt", certificate);
        await File.WriteAllTextAsync($"{files}.key", key);
        await prometheus.FiresAsync("LutraCertificatesExpired");

        TestCertificates.Issue(ca, files, days: 7);
        await prometheus.QuietAsync("LutraCertificatesExpired", "LutraCertificateExpires");
    }

    [Fact]
    public async Task A_node_whose_connections_are_all_taken()
    {
        using var folder = new ProcessFolder();
        var (address, metrics) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");
        folder.Add(LutraProcess.Under(
            ["prlimit", "--nofile=600"], ["serve", $"--addr={address}", $"--listen-metrics={metrics}", $"--dir={folder.Path}", .. Small]));
        using var prometheus = new Prometheus(metrics);
        await prometheus.QuietAsync("LutraConnectionsExhausted");

        // 600 open files allow 100 connections.
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        var watches = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => http.GetStreamAsync("/watch?prefix=name")));
        await prometheus.FiresAsync("LutraConnectionsExhausted");
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("/key/name"));
        await prometheus.UntilAsync("lutra_client_connections_refused_total > 0");

        Array.ForEach(watches, watch => watch.Dispose());
        await prometheus.QuietAsync("LutraConnectionsExhausted");
    }

    [Fact]
    public async Task A_cluster_that_gets_an_alarm()
    {
        await using var cluster = await RealCluster.StartAsync(3, Small);
        using var prometheus = Scrape(cluster);
        await cluster.Client.PutAsync("name", "otter");
        await prometheus.QuietAsync("LutraAlarmActive");

        await cluster.PostAsync("/v3/maintenance/alarm", """{"action":"ACTIVATE","memberID":"5","alarm":"NOSPACE"}""");
        await prometheus.FiresAsync("LutraAlarmActive");
    }

    private static Prometheus Scrape(RealCluster cluster) => new(cluster.Urls.Select(url => url.Authority));

    private static async Task FillAsync(LutraClient client, int megabytes)
    {
        var value = new byte[64 * 1024];
        new Random(1).NextBytes(value);
        for (var key = 0; key < megabytes * 16; key++)
            await client.PutAsync(new PutOperation(BitConverter.GetBytes(key), value));
    }
}
