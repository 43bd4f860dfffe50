namespace Lutra.Acceptance.Deployments;

/// <summary>What the chart must do itself, because the StatefulSet controller does not.</summary>
[FullTier]
public sealed class ChartRolloutTests : KubernetesTest
{
    private const string Upgrade = "helm upgrade lutra deploy/helm/lutra --reuse-values";

    [Fact]
    public async Task With_the_default_values_a_rollout_pauses_between_pods_and_refuses_no_connection()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync("helm install lutra deploy/helm/lutra");
        await using var load = await StartLoadAsync();
        await load.CheckAsync(3);

        var before = Cluster.Runner.Pods;
        await Cluster.ShellAsync($"{Upgrade} --set quota=1Gi");
        await load.CheckAsync(3);
        var after = Cluster.Runner.Pods;
        Assert.All([0, 1], pod => Assert.InRange((before[pod].DeletedAt!.Value - after[pod + 1].StartedAt).TotalSeconds, 30, 300));
        Assert.Equal(0, load.Refusals);
    }

    [Fact]
    public async Task An_upgrade_that_would_stop_a_second_pod_is_refused()
    {
        await InstallAsync("replicas=3");
        await Cluster.HealthyAsync(3);
        var images = Cluster.Runner.Containers.Images;
        (images["lutra:next"], images["lutra:last"]) = (LutraProcess.Program, LutraProcess.Program);

        // Kubernetes updates the highest pod first, so a rollout that is stuck there can be corrected.
        await Cluster.HelmAsync("image.tag=missing");
        await TwoAreReadyAsync();
        await Cluster.HelmAsync("image.tag=next");
        await Cluster.HealthyAsync(3);

        images.TryRemove("lutra:next", out _);
        await Cluster.ShellAsync("kubectl delete pod lutra-0");
        await TwoAreReadyAsync();
        var running = Cluster.Runner.Pods;
        Assert.Contains("Not ready: lutra-0.", await Cluster.ShellAsync($"! {Upgrade} --set image.tag=last"), StringComparison.Ordinal);
        await Cluster.HelmAsync("disruptionBudget.enabled=false");
        await Cluster.UntilAsync(async () => (await running[0].Container.TryExecAsync("lutra", "put", "name", "otter")).ExitCode == 0);
        Assert.All(running, pod => Assert.Null(pod.DeletedAt));

        await Cluster.HelmAsync("image.tag=last,ignoreDownPods={lutra-0}");
        await WaitsAsync(running[1]);
        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "delete pod lutra-0"));
        await Cluster.HealthyAsync(3);
    }

    [Fact]
    public async Task A_rollout_without_Helm_waits_for_a_pod_that_is_down_and_has_lost_its_volume()
    {
        await InstallAsync("replicas=3");
        await using var load = await StartLoadAsync();
        await load.CheckAsync(3);
        var images = Cluster.Runner.Containers.Images;
        var image = images.Single();
        images.Clear();
        await Cluster.ShellAsync("kubectl delete pod lutra-0");
        await TwoAreReadyAsync();

        var running = Cluster.Runner.Pods;
        await Cluster.ShellAsync("kubectl rollout restart statefulset/lutra");
        await WaitsAsync(running[1]);
        await Cluster.UntilAsync(async () => (await running[0].Container.TryExecAsync("lutra", "put", "name", "otter")).ExitCode == 0);
        Assert.False(running[1].HasExited);

        await Cluster.ShellAsync("kubectl delete pvc data-lutra-0 --wait=false; kubectl delete pod lutra-0");
        images[image.Key] = image.Value;
        await load.CheckAsync(3);
    }

    [Fact]
    public async Task Scaling_down_keeps_a_majority_even_if_the_new_pods_cannot_start()
    {
        await InstallAsync("replicas=5");
        await Cluster.HealthyAsync(5);
        await using var load = await StartLoadAsync();
        var running = Cluster.Runner.Pods;

        // The list of peers changes too, so the controller stops lutra-2 together with the two surplus pods.
        await Cluster.HelmAsync("replicas=3,image.tag=missing");
        await Cluster.UntilAsync(() => running[2..].Intersect(Cluster.Runner.Pods).All(IsWaiting));
        await Cluster.UntilAsync(() => running[2..].Intersect(Cluster.Runner.Pods).Count() <= 1);
        await Cluster.UntilAsync(async () => (await running[0].Container.TryExecAsync("lutra", "put", "name", "otter")).ExitCode == 0);

        await Cluster.HelmAsync("image.tag=");
        await load.CheckAsync(3);
    }

    private Task WaitsAsync(RunningPod pod) => Cluster.UntilAsync(() => IsWaiting(pod));

    private static bool IsWaiting(RunningPod pod) => pod.Log.Contains("Not stopping yet", StringComparison.Ordinal);

    private Task TwoAreReadyAsync() => Cluster.UntilAsync(async () =>
        Cluster.Runner.Pods.Length == 2
        && (await Cluster.ShellAsync("kubectl get statefulset lutra -o jsonpath='{.status.readyReplicas}'")).Trim() == "2");
}
