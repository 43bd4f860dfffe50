using System.Text.Json;

namespace Lutra.Bench.Compare;

/// <summary>Runs the program in <c>bench/load</c>, which uses etcd's own gRPC stubs, so that the client favours neither store.</summary>
internal static class LoadGenerator
{
    /// <summary><c>bench/run</c> builds it here.</summary>
    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "load");

    /// <param name="flags">Separated by spaces.</param>
    /// <param name="endpoints">Null for all nodes.</param>
    public static async Task<JsonElement> RunAsync(RealCluster cluster, string flags, string? endpoints = null)
    {
        endpoints ??= string.Join(',', cluster.Addresses);
        string[] arguments = [$"-endpoints={endpoints}", $"-tls={(cluster.Tls is null ? "" : cluster.Folder)}", .. flags.Split(' ')];
        return JsonElement.Parse(await Programs.RunAsync(Program, arguments));
    }

    /// <summary>Starts a run that the caller ends.</summary>
    public static LutraProcess Start(string endpoints, string flags) =>
        LutraProcess.Run([Program, $"-endpoints={endpoints}", .. flags.Split(' ')]);

    /// <summary>Put before a command, this delays each of its syncs.</summary>
    public static string[] SlowSyncs(int millis) => [Program, "-op=slow-sync", $"-sync-delay={millis}ms"];

    /// <summary>The position of the leader among the nodes, and the endpoints of the others.</summary>
    public static async Task<(int Leader, string Followers)> FindLeaderAsync(RealCluster cluster)
    {
        var leader = (int)(await RunAsync(cluster, "-op=leader")).Figure("leader");
        return (leader, string.Join(',', cluster.Addresses.Where((_, node) => node != leader)));
    }

    /// <summary>0 if the result has no such figure.</summary>
    public static double Figure(this JsonElement result, string name) => result.TryGetProperty(name, out var figure) ? figure.GetDouble() : 0;
}
