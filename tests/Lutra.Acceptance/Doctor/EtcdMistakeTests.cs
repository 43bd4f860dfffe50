using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.Doctor;

/// <summary>Mistakes with nodes that have etcd's options, and so take their peer addresses from the cluster.</summary>
public sealed class EtcdMistakeTests
{
    [Fact]
    public async Task A_peer_URL_that_was_updated_with_a_wrong_port()
    {
        Tools.Require("etcdctl");
        await using var cluster = await StartAsync(3);
        var member = (await cluster.Client(1).MembersAsync()).Members.Single(member => member.Label == "m3");
        await cluster.RunAsPrintedAsync($"etcdctl member update {member.Id} --peer-urls=http://127.0.0.1:{LoopbackPorts.Next()}");
        var finding = await cluster.FindsAsync($"Node m3 does not answer at its peer address .* {cluster.PeerAddress(3)}");

        await cluster.RunAsPrintedAsync(finding.Command);
        await cluster.HealthyAsync();
    }

    [Fact]
    [FullTier]
    public async Task Directories_that_were_swapped()
    {
        await using var cluster = await StartAsync(3);
        Swap();
        await cluster.FindsAsync("Node m2 does not answer at its peer address", advice: "start each node with its own directory");

        Swap();
        await cluster.HealthyAsync();

        void Swap()
        {
            cluster[2].Kill();
            cluster[3].Kill();
            Directory.Move(cluster.DirectoryOf(2), cluster.PathOf("swap"));
            Directory.Move(cluster.DirectoryOf(3), cluster.DirectoryOf(2));
            Directory.Move(cluster.PathOf("swap"), cluster.DirectoryOf(3));
            cluster.Start(2);
            cluster.Start(3);
        }
    }

    [Fact]
    public async Task A_clone_is_reported_at_its_own_address()
    {
        await using var cluster = await StartAsync(3);
        cluster[3].Pause();
        Assert.Equal(0, Tool.Run("cp", "-a", cluster.DirectoryOf(3), cluster.PathOf("clone")).ExitCode);
        cluster[3].Continue();
        await cluster.HealthyAsync();
        var peer = $"127.0.0.1:{LoopbackPorts.Next()}";
        cluster.Run([], Command("m3", cluster.PathOf("clone"), $"127.0.0.1:{LoopbackPorts.Next()}", peer));
        await cluster.FindsAsync($"A second process ran as node m3 at {peer}");
    }

    [Fact]
    public async Task A_new_node_whose_list_leads_to_another_cluster_joins_only_once_it_is_added()
    {
        await using var cluster = await StartAsync(1);
        var peer = $"127.0.0.1:{LoopbackPorts.Next()}";
        var node = cluster.Run([], [
            .. Command("prod2", cluster.PathOf("new"), $"127.0.0.1:{LoopbackPorts.Next()}", peer), "--initial-cluster-state=existing",
            $"--initial-cluster=prod1=http://{cluster.PeerAddress(1)},prod2=http://{peer}"]);
        await LoggedAsync(node, "is listed as prod1");
        Assert.Single((await cluster.Client(1).MembersAsync()).Members);

        string[] peerURLs = [$"http://{peer}"];
        using var added = await cluster.Http().PostAsJsonAsync(new Uri(cluster.Url(1), "/v3/cluster/member/add"), new { peerURLs });
        await LoggedAsync(node, "ready to serve client requests");
    }

    // The members must dial within the first second of the empty node, which an overloaded machine does not guarantee.
    [Theory]
    [FullTier]
    [InlineData("https")]
    [InlineData("http")]
    public async Task A_first_node_that_is_set_up_again_without_the_CA_of_its_cluster(string scheme)
    {
        await using var cluster = new DoctorCluster();
        string[] Certificate(string name)
        {
            using var ca = CertificateAuthority.Create(name, DateTimeOffset.UtcNow, TimeSpan.FromDays(100));
            var files = cluster.PathOf(name);
            TestCertificates.Issue(ca, files, days: 100);
            return [$"--peer-cert-file={files}.crt", $"--peer-key-file={files}.key", $"--peer-trusted-ca-file={files}.ca"];
        }

        var certificate = Certificate("first");
        cluster.CommandOf = node => [.. Command(cluster, node, "https"), List(cluster, "https"), .. certificate];
        await cluster.StartAllAsync();
        cluster[1].Kill();
        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        cluster.CommandOf = node => Command(cluster, node, scheme);
        await LoggedAsync(cluster.Start(1, scheme == "https" ? Certificate("second") : []), "keeps calling this address");

        cluster.CommandOf = node => [.. Command(cluster, node, "https"), .. certificate];
        cluster.Start(1);
        var finding = await cluster.FindsAsync("Node m1 has lost its data", advice: "run this command", at: 2);
        await cluster.RunAsPrintedAsync($"{finding.Command} -s {cluster.Url(2)}");
        await cluster.HealthyAsync();
    }

    private static async Task<DoctorCluster> StartAsync(int nodes)
    {
        var cluster = new DoctorCluster(nodes);
        cluster.CommandOf = node => [.. Command(cluster, node, "http"), List(cluster, "http")];
        try
        {
            await cluster.StartAllAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Task LoggedAsync(LutraProcess process, string words) =>
        process.UntilAsync(() => process.Output.Contains(words, StringComparison.Ordinal));

    private static string List(DoctorCluster cluster, string scheme) =>
        $"--initial-cluster={string.Join(',', cluster.Nodes.Select(node => $"m{node}={scheme}://{cluster.PeerAddress(node)}"))}";

    private static string[] Command(DoctorCluster cluster, int node, string scheme) =>
        Command($"m{node}", cluster.DirectoryOf(node), cluster.Address(node), cluster.PeerAddress(node), scheme);

    private static string[] Command(string name, string directory, string client, string peer, string scheme = "http") =>
    [
        "etcd", $"--name={name}", $"--data-dir={directory}", $"--listen-client-urls=http://{client}",
        $"--advertise-client-urls=http://{client}", $"--listen-peer-urls={scheme}://{peer}",
        $"--initial-advertise-peer-urls={scheme}://{peer}",
    ];
}
