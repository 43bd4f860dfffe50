namespace Lutra.Acceptance.Deployments;

[FullTier]
public sealed class ManifestTests : KubernetesTest
{
    [Fact]
    public async Task The_documented_installation_scales_and_enables_authentication()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync(Manual.Commands("getting-started/install.md", "lutra cert init"));
        await using var load = new ServiceLoad(Cluster, await Cluster.SecretAsync("lutra-certs", "ca.crt"), "PASSWORD");
        await load.CheckAsync(3);
        foreach (var replicas in new[] { 5, 3, 5, 3 })
        {
            await Cluster.ShellAsync($"kubectl scale statefulset lutra --replicas={replicas}");
            await load.CheckAsync(replicas);
        }

        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "kubectl set env"));
        await load.CheckAsync(3, "--user=root:PASSWORD");
        Assert.Equal(6, (await Cluster.FirstPod.TryExecAsync("lutra", "keys")).ExitCode);
    }
}
