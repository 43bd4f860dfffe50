namespace Lutra.Bench;

/// <summary>The two stores as the benchmarks run them. Both sync every write.</summary>
internal static class Stores
{
    /// <summary>The etcd that ETCD_BIN names, or the installed one.</summary>
    public static string EtcdProgram => Environment.GetEnvironmentVariable("ETCD_BIN") ?? "etcd";

    /// <summary>The program of an earlier release that LUTRA_BASELINE names, or null.</summary>
    public static string? Baseline => Environment.GetEnvironmentVariable("LUTRA_BASELINE") is { Length: > 0 } program ? program : null;

    public static string[] EtcdFlags => ["--log-level=error", "--quota-backend-bytes=17179869184"];

    /// <summary>With TLS, etcd uses its faster gRPC server only if HTTP has a port of its own.</summary>
    public static string[] HttpPortOf(RealCluster cluster) =>
        cluster.Program[0] == EtcdProgram ? [$"--listen-client-http-urls=https://{cluster.Options.Host}:{LoopbackPorts.Next()}"] : [];

    /// <param name="folder">Null for a temporary one.</param>
    public static RealCluster Lutra(string lutra, string? folder, int nodes, params string[] more) =>
        new(new(nodes) { Program = LutraProcess.CommandOf(lutra), Folder = folder, More = ["--until-input-ends", .. more] });

    public static RealCluster Etcd(string? folder, int nodes) =>
        new(ClusterOptions.Etcd(nodes, EtcdProgram) with { Folder = folder, More = EtcdFlags });
}
