using System.Net;
using System.Runtime.CompilerServices;

namespace Lutra.Testing;

/// <summary>Keeps the settings and the proxy of the user's shell away from the tests, and from the programs that they start.</summary>
internal static class TestEnvironment
{
    private const string Loopback = "localhost,127.0.0.1,::1,[::1],127.0.0.0/8";

    private static readonly string[] ProductPrefixes = ["LUTRA_", "ETCD_", "ETCDCTL_", "OTEL_", "ConnectionStrings__", "NOTIFY_SOCKET"];

    private static readonly string[] TestSettings =
    [
        "ETCD_BIN", "LUTRA_ARM_ROOT", "LUTRA_DAMAGES", "LUTRA_DIFFERENTIAL_REQUESTS", "LUTRA_ETCD3_FOLDER",
        "LUTRA_FAULT_FIGURES", "LUTRA_KILLS", "LUTRA_MOVED_KEYS", "LUTRA_NEWEST_ETCD", "LUTRA_NOISY_SECONDS", "LUTRA_OPTIONAL_TOOLS",
        "LUTRA_OPTION_SEEDS", "LUTRA_PACKAGES", "LUTRA_PARTITIONS", "LUTRA_PAUSES", "LUTRA_PAUSE_SECONDS", "LUTRA_POWER_CUTS",
        "LUTRA_PYTHON", "LUTRA_RAFT_SEEDS", "LUTRA_RECORD", "LUTRA_REQUIRE_TOOLS", "LUTRA_RESTARTS", "LUTRA_REWRITE",
        "LUTRA_SEARCH_SECONDS", "LUTRA_SEED", "LUTRA_SOAK_CALLS", "LUTRA_SYNC_ERRORS", "LUTRA_TIER",
    ];

    public static bool IsCleared(string name) =>
        ProductPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        && !TestSettings.Contains(name)
        && !name.StartsWith("LUTRA_PROGRAM", StringComparison.Ordinal);

    [ModuleInitializer]
    internal static void Isolate()
    {
        string[] names = [.. Environment.GetEnvironmentVariables().Keys.Cast<string>()];
        foreach (var name in names.Where(IsCleared))
            Environment.SetEnvironmentVariable(name, null);

        // This process calls only its own servers. Its children keep the proxy, because builds among them download packages.
        HttpClient.DefaultProxy = new WebProxy();
        if (names.Any(name => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)))
            ExemptLoopback();
    }

    private static void ExemptLoopback()
    {
        string[] spellings = ["no_proxy", "NO_PROXY"];
        var exempt = spellings.Select(Environment.GetEnvironmentVariable).FirstOrDefault(hosts => !string.IsNullOrEmpty(hosts));

        // Most programs understand the asterisk only when it stands alone.
        foreach (var name in spellings)
            Environment.SetEnvironmentVariable(name, exempt == "*" ? exempt : $"{exempt},{Loopback}".TrimStart(','));
    }
}
