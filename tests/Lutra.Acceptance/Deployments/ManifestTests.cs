namespace Lutra.Acceptance.Deployments;

[FullTier]
public sealed class ManifestTests : KubernetesTest
{
    [Fact]
    public async Task The_documented_installation_scales_and_needs_a_password()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync(Manual.Commands("getting-started/install.md", "lutra cert init"));
        var password = await Cluster.SecretAsync("lutra-auth", "password");
        await using var load = new ServiceLoad(Cluster, await Cluster.SecretAsync("lutra-certs", "ca.crt"), password);
        await load.CheckAsync(3);
        foreach (var replicas in new[] { 5, 3, 5, 3 })
        {
            await Cluster.ShellAsync($"kubectl scale statefulset lutra --replicas={replicas}");
            await load.CheckAsync(replicas);
        }

        Assert.Equal(6, (await Cluster.FirstPod.TryExecAsync("lutra", "keys", "--user=root:wrong", "--timeout=60")).ExitCode);
    }
}
