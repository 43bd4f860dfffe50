using Lutra.Acceptance.Etcd.Starting;

namespace Lutra.Acceptance.Deployments;

/// <summary>The chart follows a real etcd with client certificates and a login, by the commands of the manual.</summary>
[FullTier]
public sealed class ChartFollowTests : KubernetesTest
{
    private const string Page = "operating/kubernetes.md";
    private const string Root = "--user=root:secret";

    private static readonly string[] ThroughService = ["--endpoints=https://lutra:2379", "--cacert=/certs/ca.crt"];

    private readonly int port = LoopbackPorts.Next();

    private string Source => $"https://{Cluster.Bridge}:{port}";

    private string Etcdctl => $"etcdctl --endpoints={Source} --cacert=etcd-ca.crt --cert=client.crt --key=client.key --command-timeout=2m";

    [Fact]
    public async Task Three_pods_take_over_and_keep_the_data_and_the_users_without_the_source()
    {
        using var etcd = await StartEtcdAsync();
        await FollowAsync(replicas: 3);
        await Cluster.ShellAsync($"{Etcdctl} {Root} put later beaver");
        Assert.Equal("beaver", await Cluster.FirstPod.ExecAsync(["lutra", "get", "later", .. ThroughService]));
        Assert.Contains(Source, (await Cluster.FirstPod.TryExecAsync("lutra", "put", "mine", "1")).Output, StringComparison.Ordinal);

        await Cluster.FirstPod.ExecAsync("lutra", "follow", "takeover", "--yes");
        await Cluster.FirstPod.ExecAsync(["lutra", "put", "mine", "2", .. ThroughService]);
        await Cluster.ShellAsync($"{Etcdctl} {Root} alarm list | grep CORRUPT");
        etcd.Kill();

        await Cluster.ShellAsync(Manual.Commands(Page, "--set-json 'follow="));
        await Cluster.HealthyAsync(3, Root);
        Assert.DoesNotContain($"--follow={Source}", Cluster.Runner.Pods[0].Pod.Spec.Containers[0].Args);
        Assert.Equal("otter", await Cluster.FirstPod.ExecAsync("lutra", "get", "name", Root));
        Assert.Equal("2", await Cluster.FirstPod.ExecAsync("lutra", "get", "mine", Root));
        Assert.Equal(6, (await Cluster.FirstPod.TryExecAsync("lutra", "get", "name")).ExitCode);
    }

    [Fact]
    public async Task A_pod_whose_source_is_lost_is_ready_for_serializable_reads_and_a_forced_takeover()
    {
        using var etcd = await StartEtcdAsync();
        await FollowAsync(replicas: 1);
        etcd.Kill();

        // A new pod has never been ready while the source answered.
        await Cluster.ShellAsync("kubectl delete pod lutra-0");
        await Cluster.HealthyAsync(1);
        var ready = await Cluster.Client.ExecAsync("curl", "-sS", "http://127.0.0.1:2381/readyz");
        Assert.Contains("[-]source_read failed", ready, StringComparison.Ordinal);
        Assert.Equal("otter", await Cluster.FirstPod.ExecAsync(["lutra", "get", "name", "--local", .. ThroughService]));

        await Cluster.FirstPod.ExecAsync(["lutra", "follow", "takeover", "--force", "--yes", .. ThroughService]);
        await Cluster.FirstPod.ExecAsync(["lutra", "put", "mine", "1", .. ThroughService]);
    }

    private async Task<LutraProcess> StartEtcdAsync()
    {
        Tools.Require("curl");
        Tools.Require("etcdctl");
        var program = ReferenceEtcd.Program;
        await Cluster.StartAsync();
        await Cluster.ShellAsync($"""
            lutra cert init etcd={Cluster.Bridge} --client follower
            cp lutra-certs/ca.crt etcd-ca.crt; cp lutra-certs/follower.crt client.crt; cp lutra-certs/follower.key client.key
            """);
        var (certificates, peer) = ($"{Cluster.Home}/lutra-certs", $"http://127.0.0.1:{LoopbackPorts.Next()}");
        return LutraProcess.Run(
        [
            program, $"--data-dir={Cluster.Home}/etcd", "--bcrypt-cost=4", $"--listen-client-urls={Source}",
            $"--advertise-client-urls={Source}", $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
            $"--initial-cluster=default={peer}", $"--cert-file={certificates}/etcd.crt", $"--key-file={certificates}/etcd.key",
            $"--trusted-ca-file={certificates}/ca.crt", "--client-cert-auth",
        ]);
    }

    private async Task FollowAsync(int replicas)
    {
        await Cluster.ShellAsync($"""
            until {Etcdctl} put name otter; do sleep 1; done
            {Etcdctl} user add root:secret; {Etcdctl} role add root; {Etcdctl} user grant-role root root; {Etcdctl} auth enable
            ETCD={Source} ETCD_PASSWORD=secret
            {Manual.Commands(Page, "follow.userSecret=")} --set replicas={replicas},minReadySeconds=0
            """);
        await Cluster.HealthyAsync(replicas);
    }
}
