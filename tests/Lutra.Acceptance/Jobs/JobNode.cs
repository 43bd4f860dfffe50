namespace Lutra.Acceptance.Jobs;

/// <summary>One node for the tests of a class, which use different keys.</summary>
public sealed class JobNode : IAsyncLifetime
{
    private RealCluster cluster = null!;

    public ILutraClient Client => cluster.Client;

    public string Address => cluster.Address(0);

    public async ValueTask InitializeAsync() => cluster = await RealCluster.StartAsync(1);

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
