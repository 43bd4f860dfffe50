using System.Net.Sockets;
using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.Doctor;

/// <summary>Mistakes of an operator: the doctor reports each, its advice cures it, and the finding clears.</summary>
public sealed class MistakeTests
{
    [Fact]
    public async Task A_peer_certificate_that_was_not_renewed()
    {
        await using var cluster = new DoctorCluster();
        using var ca = CertificateAuthority.Create("ca", DateTimeOffset.UtcNow.AddDays(-100), TimeSpan.FromDays(200));
        foreach (var node in cluster.Nodes)
            TestCertificates.Issue(ca, Files(node), days: 100, ageDays: node == 2 ? 98 : 0);
        cluster.SeparatePeerPorts();
        cluster.AddOptions(node =>
            [$"--peer-cert-file={Files(node)}.crt", $"--peer-key-file={Files(node)}.key", $"--peer-trusted-ca-file={Files(node)}.ca"]);
        foreach (var node in cluster.Nodes)
            cluster.Start(node);
        var finding = await cluster.FindsAsync("The peer certificate of node 2 expires", advice: $"Replace {Files(2)}.crt");
        Assert.Equal("problem", finding.Level);

        TestCertificates.Issue(ca, Files(2), days: 100);
        await cluster.HealthyAsync();

        string Files(int node) => cluster.PathOf($"peer{node}");
    }

    [Theory]
    [InlineData("server", "The certificate")]
    [InlineData("peer", "The peer certificate")]
    public async Task A_certificate_that_was_renewed_for_another_name(string kind, string name)
    {
        await using var cluster = new DoctorCluster();
        using var ca = CertificateAuthority.Create("ca", DateTimeOffset.UtcNow, TimeSpan.FromDays(200));
        foreach (var node in cluster.Nodes)
            Array.ForEach(["server", "peer"], each => TestCertificates.Issue(ca, Files(each, node), days: 100));
        cluster.Tls = new() { SkipVerification = true };
        cluster.SeparatePeerPorts();
        cluster.AddOptions(node =>
        [
            $"--cert-file={Files("server", node)}.crt", $"--key-file={Files("server", node)}.key",
            $"--peer-cert-file={Files("peer", node)}.crt", $"--peer-key-file={Files("peer", node)}.key",
            $"--peer-trusted-ca-file={Files("peer", node)}.ca",
        ]);
        foreach (var node in cluster.Nodes)
            cluster.Start(node);
        await cluster.HealthyAsync();

        TestCertificates.Issue(ca, Files(kind, 2), days: 100, host: "db.example.org");
        var finding = await cluster.FindsAsync($"{name} of node 2 does not cover 127.0.0.1", advice: $"Replace {Files(kind, 2)}.crt");
        Assert.Equal("warning", finding.Level);

        TestCertificates.Issue(ca, Files(kind, 2), days: 100);
        await cluster.HealthyAsync();

        string Files(string use, int node) => cluster.PathOf($"{use}{node}");
    }

    [Fact]
    [FullTier]
    public async Task An_option_that_was_changed_on_one_node_only()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster.Start(2, "--max-txn-ops=16");
        await cluster.FindsAsync("different transaction limits: .* on nodes 1, 3; 16 operations on node 2", advice: "Set --max-txn-ops");

        cluster.Start(2);
        await cluster.HealthyAsync();
    }

    [Fact]
    public async Task A_node_that_was_restored_from_an_older_image()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        FolderCopy.Make(cluster.DirectoryOf(3), cluster.PathOf("image"));
        cluster.Start(3);
        await cluster.HealthyAsync();
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        Directory.Move(cluster.PathOf("image"), cluster.DirectoryOf(3));
        cluster[2].Kill();
        cluster.Start(3);
        await cluster.FindsAsync("Node 3 was started on an older copy", advice: "once all members are running");
        cluster[3].Kill();
        cluster.Start(2);
        var finding = await cluster.FindsAsync("Node 3 was started on an older copy", advice: "empty that copy");

        await ReplaceAsync(cluster, finding);
    }

    [Fact]
    [FullTier]
    public async Task A_snapshot_that_was_restored_on_one_node_only()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        await cluster.RunAsPrintedAsync("lutra snapshot save one.snapshot");
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.RunAsPrintedAsync($"lutra snapshot restore one.snapshot --id=3 --dir={cluster.DirectoryOf(3)}");
        cluster.Start(3);
        var finding = await cluster.FindsAsync("Node 3 was restored from a snapshot", advice: "empty the restored directory");

        await ReplaceAsync(cluster, finding);
    }

    [Fact]
    [FullTier]
    public async Task A_stale_entry_in_the_peer_list_of_a_new_node()
    {
        await using var other = await DoctorCluster.StartAsync(1);
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.RunAsPrintedAsync("lutra member remove 3");
        var usual = cluster.CommandOf;
        cluster.CommandOf = node => [.. usual(node).SkipLast(1), $"--peers=2={other.Address(1)}"];
        cluster.Start(3, "--join");
        await cluster.FindsAsync("waiting", advice: "is listed as 2, .* correct the list", at: 3);
        Assert.Single((await other.Client(1).MembersAsync()).Members);

        cluster.CommandOf = usual;
        cluster.Start(3, "--join");
        await cluster.HealthyAsync();
    }

    [Fact]
    [FullTier]
    public async Task A_living_member_that_is_removed_just_after_another_has_died()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        await Assert.ThrowsAsync<LutraException>(() => cluster.Client(1).ChangeMembersAsync(new RemoveMember("2")).AsTask());
        await cluster.Client(1).PutAsync("writes", "go on");
        await cluster.FindsAsync("Node 3 is unreachable", advice: "Start the node");

        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    [Fact]
    [FullTier]
    public async Task A_second_cluster_at_the_address_of_a_member()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        var usual = cluster.CommandOf;
        cluster.CommandOf = node => ["serve", $"--id={node}", $"--addr={cluster.Address(node)}", $"--dir={cluster.DirectoryOf(node)}"];
        cluster.Start(3, "--create-cluster");
        await cluster.Client(3).PutAsync("in", "the second cluster");
        await cluster.FindsAsync("belongs to another cluster", advice: "keep clients away", at: 3);
        var finding = await cluster.FindsAsync("the address of node 3, belongs to another cluster", advice: "empty its directory");

        cluster.CommandOf = usual;
        await ReplaceAsync(cluster, finding);
    }

    [Fact]
    [FullTier]
    public async Task A_clone_of_a_running_member()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Pause();
        Assert.Equal(0, Tool.Run("cp", "-a", cluster.DirectoryOf(3), cluster.PathOf("clone")).ExitCode);
        cluster[3].Continue();
        await cluster.HealthyAsync();
        var clone = cluster.Run([], [.. cluster.CommandOf(3).Select(word => word
            .Replace(cluster.Address(3), cluster.PeerAddress(3), StringComparison.Ordinal)
            .Replace(cluster.DirectoryOf(3), cluster.PathOf("clone"), StringComparison.Ordinal))]);
        Assert.Null((await cluster.FindsAsync("A second process ran as node 3", advice: "Stop the clone")).Command);

        clone.Kill();
        await cluster.HealthyAsync();
    }

    [Fact]
    public async Task Backups_that_nobody_reads()
    {
        const int SnapshotsMax = 8;
        await using var cluster = await DoctorCluster.StartAsync(1, "--memory-limit=4GiB", "--memtable-size=1MiB");
        for (var key = 0; key < 16; key++)
            await cluster.Client(1).PutAsync($"{key}", Incompressible.Text(1_000_000));
        TcpClient[] frozen = [.. Enumerable.Range(0, SnapshotsMax).Select(_ => new TcpClient { ReceiveBufferSize = 4096 })];
        try
        {
            foreach (var receiver in frozen)
            {
                await receiver.ConnectAsync("127.0.0.1", cluster.Url(1).Port);
                await receiver.GetStream().WriteAsync("GET /snapshot HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
            }

            var port = ((System.Net.IPEndPoint)frozen[0].Client.LocalEndPoint!).Port;
            await cluster.FindsAsync($"{SnapshotsMax} stalled backup downloads", advice: $"127.0.0.1:{port}");
            await cluster.RunAsPrintedAsync("lutra snapshot save new.snapshot");
            await cluster.FindsAsync($"{SnapshotsMax - 1} stalled backup downloads");
        }
        finally
        {
            foreach (var receiver in frozen)
                receiver.Dispose();
        }

        await cluster.HealthyAsync();
    }

    private static async Task ReplaceAsync(DoctorCluster cluster, Finding finding)
    {
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.RunAsPrintedAsync(finding.Command);
        cluster.Start(3);
        await cluster.HealthyAsync();
    }
}
