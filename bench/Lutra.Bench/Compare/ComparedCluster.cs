using System.Globalization;

namespace Lutra.Bench.Compare;

/// <summary>A running cluster of either system, and what its processes use.</summary>
internal sealed class ComparedCluster(ChildProcess[] processes, int[] ports) : IDisposable
{
    /// <summary>The etcd that ETCD_BIN names, or the installed one.</summary>
    public static string Etcd => Environment.GetEnvironmentVariable("ETCD_BIN") ?? "etcd";

    public string Endpoints => string.Join(',', ports.Select(port => $"{(TlsFolder is null ? "localhost" : "127.0.0.1")}:{port}"));

    /// <summary>The directory with the certificates that clients need; null without TLS.</summary>
    public string? TlsFolder { get; init; }

    /// <summary>Delays the links between the nodes.</summary>
    public ChildProcess? Proxy { get; init; }

    public IReadOnlyList<ChildProcess> Processes => processes;

    /// <summary>CPU time of all processes since their start.</summary>
    public TimeSpan CpuTime => TimeSpan.FromTicks(processes.Sum(one =>
    {
        one.Process.Refresh();
        return one.Process.TotalProcessorTime.Ticks;
    }));

    /// <summary>The highest peak memory among the processes.</summary>
    public long PeakBytes => processes.Max(one =>
    {
        one.Process.Refresh();
        return one.Process.PeakWorkingSet64;
    });

    public static async Task<ComparedCluster> LutraAsync(string lutra, string folder, int nodes, Dictionary<string, string>? environment = null, params string[] more)
    {
        var cluster = StartLutra(lutra, folder, nodes, environment, more);
        foreach (var endpoint in cluster.Endpoints.Split(','))
            await ChildProcess.WaitForAsync($"http://{endpoint}/readyz", TimeSpan.FromSeconds(60));
        return cluster;
    }

    /// <summary>Does not wait until the nodes are ready.</summary>
    public static ComparedCluster StartLutra(string lutra, string folder, int nodes, Dictionary<string, string>? environment, string[] more)
    {
        int[] ports = [.. Enumerable.Range(0, nodes).Select(_ => ChildProcess.FreePort())];
        string[] peers = nodes == 1 ? [] : [$"--peers={string.Join(',', ports.Select((port, at) => $"{at + 1}=localhost:{port}"))}"];
        ChildProcess[] processes = [.. ports.Select((port, at) => ChildProcess.StartNode(lutra, at + 1, port, folder, [.. peers, .. more], environment))];
        return new ComparedCluster(processes, ports);
    }

    /// <summary>Starts <see cref="Etcd"/> with its defaults, which sync every write too.</summary>
    public static async Task<ComparedCluster> EtcdAsync(string folder, int nodes)
    {
        int[] ports = [.. Enumerable.Range(0, nodes).Select(_ => ChildProcess.FreePort())];
        int[] peers = [.. Enumerable.Range(0, nodes).Select(_ => ChildProcess.FreePort())];
        var cluster = string.Join(',', peers.Select((port, at) => string.Create(CultureInfo.InvariantCulture, $"n{at}=http://localhost:{port}")));
        ChildProcess[] processes = [.. ports.Select((port, at) => new ChildProcess(
            Etcd, "--name", $"n{at}", "--data-dir", Path.Combine(folder, $"n{at}"), "--log-level", "error",
            "--listen-client-urls", $"http://localhost:{port}", "--advertise-client-urls", $"http://localhost:{port}",
            "--listen-peer-urls", $"http://localhost:{peers[at]}", "--initial-advertise-peer-urls", $"http://localhost:{peers[at]}",
            "--initial-cluster", cluster, "--quota-backend-bytes", "8589934592"))];
        foreach (var port in ports)
            await ChildProcess.WaitForAsync($"http://localhost:{port}/health", TimeSpan.FromSeconds(60));
        return new ComparedCluster(processes, ports);
    }

    public void Dispose()
    {
        foreach (var one in processes)
            one.Dispose();
        Proxy?.Dispose();
    }
}
