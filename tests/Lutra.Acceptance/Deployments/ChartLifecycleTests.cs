using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Lutra.Acceptance.Deployments;

public sealed class ChartLifecycleTests : KubernetesTest
{
    [Fact]
    public async Task The_documented_installation_forms_a_cluster_with_TLS_and_authentication()
    {
        await Cluster.StartAsync();
        await PackAsync();
        await Cluster.ShellAsync(Manual.Commands("getting-started/install.md", "helm install"));
        await Cluster.HealthyAsync(3);
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");

        var user = await Cluster.ShellAsync($"{Manual.Commands("getting-started/install.md", "get secret lutra-auth")}\necho \"$LUTRA_USER\"");
        string[] get = ["lutra", "get", "name", "--endpoints=https://lutra.default.svc:2379", "--cacert=/home/ca.crt"];
        Assert.Equal("otter", await Cluster.Client.ExecAsync([.. get, $"--user={user}"]));
        Assert.Equal(6, (await Cluster.Client.TryExecAsync([.. get, "--timeout=60"])).ExitCode);
    }

    [Fact]
    [FullTier]
    public async Task Scaling_a_rolling_upgrade_and_lost_volumes_lose_no_write()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        await using var load = await StartLoadAsync();
        foreach (var replicas in new[] { 5, 3, 5 })
        {
            await Cluster.HelmAsync($"replicas={replicas}");
            await load.CheckAsync(replicas);
        }

        Cluster.Runner.Containers.Images["lutra:next"] = LutraProcess.Program;
        await Cluster.HelmAsync("image.tag=next");
        await load.CheckAsync(5);

        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "delete pvc data-lutra-1"));
        await load.CheckAsync(5);
        await Cluster.ShellAsync("kubectl delete pvc data-lutra-0 data-lutra-3 --wait=false; kubectl delete pod lutra-0 lutra-3 --force --wait=false");
        await load.CheckAsync(5);
        foreach (var pod in new[] { 0, 1, 3 })
            Assert.Contains($"Removing member lutra-{pod}: a node with an empty data directory", Cluster.Runner.Logs, StringComparison.Ordinal);
    }

    [Fact]
    [FullTier]
    public async Task A_pod_on_an_older_volume_continues_without_a_lost_member_once_the_loss_is_accepted()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");
        var volume = $"node/{await Cluster.ShellAsync("kubectl get pvc data-lutra-1 -o jsonpath={.metadata.uid}")}";
        await WhileStoppedAsync($"cp -a {volume} older");
        await Cluster.HealthyAsync(3);
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "beaver");
        await WhileStoppedAsync($"rm -r {volume}; mv older {volume}; kubectl delete pvc data-lutra-2");
        await Cluster.UntilAsync(() => Cluster.Runner.Logs.Contains("once with --accept-older-copy", StringComparison.Ordinal));

        await Cluster.HelmAsync("acceptOlderCopy=true");
        await Cluster.ShellAsync("kubectl delete pod lutra-1");

        await Cluster.HealthyAsync(3);
        var pods = Cluster.Runner.Pods;
        await Cluster.HelmAsync("acceptOlderCopy=false");
        await Cluster.HealthyAsync(3);
        Assert.Equal(pods, Cluster.Runner.Pods);
        Assert.Equal("beaver", await Cluster.FirstPod.ExecAsync("lutra", "get", "name"));

        async Task WhileStoppedAsync(string script)
        {
            await Cluster.HelmAsync("replicas=0");
            await Cluster.HealthyAsync(0);
            await Cluster.ShellAsync(script);
            await Cluster.HelmAsync("replicas=3");
        }
    }

    [Fact]
    [FullTier]
    public async Task Every_size_can_be_reached_and_unsafe_steps_are_refused()
    {
        await InstallAsync("replicas=1");
        await using var load = await StartLoadAsync();
        await load.CheckAsync(1);
        await Cluster.HelmAsync("replicas=7");
        await load.CheckAsync(7);
        await AssertRefusedAsync(3);
        await Cluster.HelmAsync("replicas=5");
        await load.CheckAsync(5);
        await Cluster.HelmAsync("replicas=0");
        await Cluster.HealthyAsync(0);
        await AssertRefusedAsync(1);
        await Cluster.HelmAsync("replicas=3");
        await load.CheckAsync(3);

        async Task AssertRefusedAsync(int replicas) =>
            Assert.Contains("not a majority", await Cluster.ShellAsync($"! helm upgrade lutra deploy/helm/lutra --set replicas={replicas}"), StringComparison.Ordinal);
    }

    [Fact]
    [FullTier]
    public async Task A_failed_installation_can_be_repaired_and_credentials_survive_rendering_and_reinstalling()
    {
        await InstallAsync("image.tag=missing");
        await Cluster.HelmAsync("image.tag=");
        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "delete pod -l"));
        await using var load = await StartLoadAsync();
        await load.CheckAsync(3);

        var pods = Cluster.Runner.Pods;
        await Cluster.HelmAsync("replicas=3");
        await load.CheckAsync(3);
        Assert.Equal(pods, Cluster.Runner.Pods);

        Assert.Contains("immutable", await Cluster.ShellAsync("! helm template lutra deploy/helm/lutra -s templates/secrets.yaml | kubectl apply -f -"), StringComparison.Ordinal);
        await Cluster.ShellAsync("helm uninstall lutra");
        await Cluster.UntilAsync(() => Cluster.Runner.Pods.Length == 0);
        await Cluster.HelmAsync("replicas=3");
        await load.CheckAsync(3);
    }

    [Fact]
    [FullTier]
    public async Task After_losing_all_volumes_the_pods_wait_until_a_snapshot_is_restored()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        await Cluster.HelmAsync("replicas=3");
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");
        await Cluster.FirstPod.Redirect($"> {Cluster.Home}/store.lutra").ExecAsync("lutra", "snapshot", "save", "-");

        await Cluster.ShellAsync("kubectl delete pvc --all --wait=false; kubectl delete pod --all --wait=false");
        await Cluster.UntilAsync(() => Cluster.Runner.Pods.Count(pod => pod is { HasStarted: true, IsReady: false } && pod.Log.Contains("--join forbids", StringComparison.Ordinal)) == 3);
        foreach (var pod in Cluster.Runner.Pods)
        {
            var (exitCode, output) = await pod.Container.Redirect($"< {Cluster.Home}/store.lutra").TryExecAsync("lutra", "snapshot", "restore", "-", "--id", pod.Pod.Name(), "--dir", "/data/restored");
            Assert.True(exitCode == 0, output);
        }

        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "persistence.directory="));
        await Cluster.HealthyAsync(3);
        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "delete pvc data-lutra-1"));
        await Cluster.HealthyAsync(3);
        Assert.Equal("otter", await Cluster.Runner.Pods[1].Container.ExecAsync("lutra", "get", "name"));
    }

    /// <summary>Pods cannot reach a store on loopback, so the manual's commands use a shared claim in place of the bucket.</summary>
    [Fact]
    [FullTier]
    public async Task After_losing_all_volumes_the_pods_are_restored_from_the_continuous_backup()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        await CreateSharedClaimAsync();
        await Cluster.ShellAsync($$"""
            helm() { command helm "$@" --dry-run=server; }
            {{Manual.Commands("operating/kubernetes.md", "backup.destination=s3")}}
            """);
        await Cluster.HelmAsync("backup.destination=/backup,backup.existingClaim=shared,backup.keySecret=lutra-backup-key");
        await Cluster.HealthyAsync(3);
        await Cluster.UntilAsync(async () =>
            (await Cluster.FirstPod.TryExecAsync("lutra", "doctor")).Output.Contains("denied", StringComparison.OrdinalIgnoreCase));
        await Cluster.ShellAsync(
            $"GROUP={PodContainers.SharedVolumeGroup}\n{Manual.Commands("operating/kubernetes.md", "supplementalGroups")}");
        await Cluster.HealthyAsync(3);
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");
        await Cluster.UntilAsync(async () => (await Cluster.FirstPod.TryExecAsync("lutra", "backup", "export", "/backup")) is (0, var keys) && keys.Contains("otter", StringComparison.Ordinal));

        await Cluster.ShellAsync("kubectl delete pvc data-lutra-{0,1,2} --wait=false; kubectl delete pod --all --wait=false");
        await Cluster.UntilAsync(() => Cluster.Runner.Pods.Count(pod => pod is { HasStarted: true, IsReady: false } && pod.Log.Contains("--join forbids", StringComparison.Ordinal)) == 3);
        var timeline = JsonNode.Parse((await Cluster.FirstPod.TryExecAsync("lutra", "backup", "list", "/backup", "-o", "json")).Output)!["timelines"]![0]!;
        Assert.NotNull(timeline["key"]);
        foreach (var pod in Cluster.Runner.Pods)
        {
            var (exitCode, output) = await pod.Container.TryExecAsync(
                "lutra", "backup", "restore", "/backup", "--timeline", $"{timeline["timeline"]}", "--revision", $"{timeline["intervals"]![0]!["to"]!["revision"]}", "--id", pod.Pod.Name(), "--dir", "/data/restored");
            Assert.True(exitCode == 0, output);
        }

        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "persistence.directory="));
        await Cluster.HealthyAsync(3);
        Assert.Equal("otter", await Cluster.Runner.Pods[1].Container.ExecAsync("lutra", "get", "name"));
    }

    [Fact]
    [FullTier]
    public async Task A_shared_volume_that_belongs_to_root_is_made_writable()
    {
        await InstallAsync("replicas=1");
        await CreateSharedClaimAsync();
        await Cluster.HealthyAsync(1);
        await Cluster.ShellAsync("kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=baseline");
        await Cluster.ShellAsync($"CLAIM=shared\n{Manual.Commands("operating/kubernetes.md", "backup.setOwner=true")}");
        await Cluster.HealthyAsync(1);
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");
        await Cluster.UntilAsync(async () => await Cluster.FirstPod.TryExecAsync("lutra", "backup", "export", "/backup") is (0, var keys)
            && keys.Contains("otter", StringComparison.Ordinal));
    }

    [Fact]
    [FullTier]
    public async Task Only_one_pod_can_be_evicted_at_a_time()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        await Cluster.UntilAsync(async () => (await Cluster.Api.PolicyV1.ReadNamespacedPodDisruptionBudgetAsync("lutra", KubernetesCluster.Namespace)).Status.DisruptionsAllowed > 0);

        // Without its image the evicted pod does not return.
        Cluster.Runner.Containers.Images.Clear();
        await EvictAsync("lutra-0");
        Assert.Equal(HttpStatusCode.TooManyRequests, (await Assert.ThrowsAsync<HttpOperationException>(() => EvictAsync("lutra-1"))).Response.StatusCode);

        Task EvictAsync(string pod) => Cluster.Api.CoreV1.CreateNamespacedPodEvictionAsync(new V1Eviction { Metadata = new() { Name = pod } }, pod, KubernetesCluster.Namespace);
    }

    private Task<string> CreateSharedClaimAsync() => Cluster.ShellAsync("""
        kubectl create -f - <<END
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: { name: shared }
        spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } } }
        END
        """);
}
