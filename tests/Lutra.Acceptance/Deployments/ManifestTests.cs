using Lutra.Acceptance.Upgrades;

namespace Lutra.Acceptance.Deployments;

[FullTier]
public sealed class ManifestTests : KubernetesTest
{
    private static readonly string[] OldClientOptions = ["--endpoints=https://localhost:2379", "--cacert=/certs/ca.crt"];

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

    [Theory]
    [InlineData("deploy/kubernetes/lutra.yaml")]
    [InlineData("--take-ownership")]
    public async Task A_cluster_of_0_2_0_is_upgraded_under_load(string procedure)
    {
        await InstallOldAsync(repair: "s|.*- --dir=/data|&\\n            - --trusted-ca-file=/certs/ca.crt|");
        await Cluster.HealthyAsync(3, OldClientOptions);
        await using var load = new ServiceLoad(Cluster, await Cluster.SecretAsync("lutra-certs", "ca.crt"), "");
        await load.CheckAsync(3, OldClientOptions);
        await Cluster.ShellAsync(Manual.Commands("../CHANGELOG.md", procedure));
        await load.CheckAsync(3);
        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "delete pvc data-lutra-1"));
        await load.CheckAsync(3);
    }

    [Fact]
    public async Task An_installation_of_0_2_0_that_never_formed_a_cluster_forms_one()
    {
        await InstallOldAsync(repair: "");
        await Cluster.UntilAsync(() => Cluster.Runner.Pods.Count(pod => pod.Log.Contains("is not trusted", StringComparison.Ordinal)) == 3);
        await Cluster.ShellAsync(
            $"kubectl apply -f deploy/kubernetes/lutra.yaml\n{Manual.Commands("operating/kubernetes.md", "delete pod -l")}");
        await Cluster.HealthyAsync(3);
    }

    /// <param name="repair">A sed script for the released manifest.</param>
    private async Task InstallOldAsync(string repair)
    {
        var release = OldRelease.Of("0.2.0");
        var program = await release.ProgramAsync();
        await Cluster.StartAsync();
        Cluster.Runner.Containers.Images["lutra:0.2.0"] = program;
        await File.WriteAllTextAsync(
            Path.Combine(Cluster.Home, "old.yaml"), await LutraProcess.SucceedAsync("git", "-C", Repository.Root(), "show", $"{release.Commit}:deploy/kubernetes/lutra.yaml"));
        await Cluster.ShellAsync($"""
            '{string.Join("' '", program)}' cert init lutra-0=lutra-0.lutra-peers,lutra lutra-1=lutra-1.lutra-peers,lutra lutra-2=lutra-2.lutra-peers,lutra
            rm lutra-certs/ca.key lutra-certs/peer-ca.key
            kubectl create secret generic lutra-certs --from-file=lutra-certs
            sed '{repair}' old.yaml | kubectl apply -f -
            """);
    }
}
