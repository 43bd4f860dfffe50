namespace Lutra.Bench.Compare;

/// <summary>Runs <c>lutra bench kubernetes</c> against one new node of either store, with mutual TLS.</summary>
internal static class KubernetesBench
{
    /// <param name="store"><c>etcd</c> or <c>lutra</c>.</param>
    /// <param name="options">Those of <c>lutra bench kubernetes</c>.</param>
    public static async Task<int> RunAsync(string lutra, string store, string[] options)
    {
        using var directory = new DataDirectory();
        var (deployment, folder) = (new Deployment(Nodes: 1, RoundTripMillis: 0), directory.Path);
        await using var cluster = await (store == "etcd"
            ? deployment.StartEtcdAsync(folder)
            : deployment.StartLutraAsync(lutra, folder, "--memory-limit=2GiB"));
        var exitCode = await Programs.ShowAsync(lutra,
        [
            "bench", "kubernetes", $"--endpoints={cluster.Endpoints}", $"--cacert={folder}/ca.crt", $"--cert={folder}/node.crt",
            $"--key={folder}/node.key", .. options,
        ]);
        Console.WriteLine($"Peak memory of {store}: {cluster.PeakBytes >> 20} MiB");
        return exitCode;
    }
}
