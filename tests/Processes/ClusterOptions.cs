namespace Lutra.Testing;

internal enum MutualTls
{
    None,
    Clients,
    ClientsAndPeers,
}

/// <summary>How a <see cref="RealCluster"/> is started.</summary>
internal sealed record ClusterOptions(int Nodes)
{
    /// <summary>An option of Lutra and etcd for tests that expect no election, although a busy machine may stall the leader.</summary>
    public const string StableLeader = "--election-timeout=3000";

    /// <summary>The command that runs Lutra or, with <see cref="HasEtcdFlags"/>, etcd or <c>lutra etcd</c>.</summary>
    public string[] Program { get; init; } = LutraProcess.Program;

    /// <summary>Whether the nodes get etcd's flags instead of those of <c>lutra serve</c>.</summary>
    public bool HasEtcdFlags { get; init; }

    /// <summary>Additional options for every node.</summary>
    public string[] More { get; init; } = [];

    public MutualTls Tls { get; init; }

    public string Host { get; init; } = "localhost";

    public Func<int, string> NameOf { get; init; } = node => $"{node + 1}";

    /// <summary>A folder that outlives the cluster; null for a temporary one.</summary>
    public string? Folder { get; init; }

    /// <summary>For nodes on separate disks: the folder that contains each one's data directory.</summary>
    public Func<int, string>? FolderOf { get; init; }

    /// <summary>The timeout of the client of each single node.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The full tier has emulated nodes, which take minutes to start on a busy machine.</summary>
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromMinutes(Tier.Pick(5, full: 15));

    public static ClusterOptions Etcd(int nodes, params string[] program) =>
        new(nodes) { Program = program, HasEtcdFlags = true, Host = "127.0.0.1" };
}
