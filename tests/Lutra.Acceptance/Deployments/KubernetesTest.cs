namespace Lutra.Acceptance.Deployments;

/// <summary>Gives each test a cluster of its own. The tests run one at a time, because each starts many processes and a network.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public abstract class KubernetesTest : IAsyncDisposable
{
    private protected KubernetesCluster Cluster { get; } = new();

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await Cluster.DisposeAsync();
    }

    private protected async Task InstallAsync(string values)
    {
        await Cluster.StartAsync();
        await Cluster.HelmAsync(values);
    }

    /// <summary>Creates the archive that the manual's commands install.</summary>
    private protected Task PackAsync() => LutraProcess.SucceedAsync(Path.Combine(Repository.Root(), "pack"), Path.Combine(Cluster.Home, "artifacts"), "chart");

    /// <summary>Starts writing with the generated credentials, which must then stay valid.</summary>
    private protected async Task<ServiceLoad> StartLoadAsync() => new(Cluster, await Cluster.SecretAsync("lutra-ca", "ca.crt"), await Cluster.SecretAsync("lutra-auth", "password"));
}
