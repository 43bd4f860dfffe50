namespace Lutra.Acceptance.Etcd;

/// <summary>A cluster with etcd's API that tests share: Lutra, or etcd, which validates the tests.</summary>
public abstract class EtcdTarget : IAsyncLifetime
{
    private readonly ClusterOptions options;
    private readonly string[] tools;
    private RealCluster? cluster;

    private protected EtcdTarget(ClusterOptions options, params string[] tools) =>
        (this.options, this.tools) = (options with { More = [.. options.More, "--bcrypt-cost=4"] }, ["etcdctl", .. tools]);

    /// <summary>The host:port of every member.</summary>
    public IReadOnlyList<string> Endpoints => cluster?.Addresses ?? [];

    /// <summary>Skips or fails the test if a tool is missing.</summary>
    public void Require() => Array.ForEach(tools, Tools.Require);

    public async ValueTask InitializeAsync()
    {
        if (tools.All(Tools.Exists))
            cluster = await Create(options).StartedAsync();
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private protected virtual RealCluster Create(ClusterOptions chosen) => new(chosen);
}

public sealed class OneLutra() : EtcdTarget(new ClusterOptions(1));

public sealed class ThreeLutras() : EtcdTarget(new ClusterOptions(3) { More = [ClusterOptions.StableLeader] });

public sealed class OneEtcd() : EtcdTarget(ClusterOptions.Etcd(1, "etcd"), "etcd");

public sealed class ThreeEtcds() : EtcdTarget(ClusterOptions.Etcd(3, "etcd") with { More = [ClusterOptions.StableLeader] }, "etcd");

[CollectionDefinition(Name)]
public sealed class OnLutra : ICollectionFixture<OneLutra>
{
    public const string Name = "etcdctl on a node of Lutra";
}

[CollectionDefinition(Name)]
public sealed class OnThreeLutras : ICollectionFixture<ThreeLutras>
{
    public const string Name = "etcdctl on three nodes of Lutra";
}

[CollectionDefinition(Name)]
public sealed class OnEtcd : ICollectionFixture<OneEtcd>
{
    public const string Name = "etcdctl on a member of etcd";
}

[CollectionDefinition(Name)]
public sealed class OnThreeEtcds : ICollectionFixture<ThreeEtcds>
{
    public const string Name = "etcdctl on three members of etcd";
}
