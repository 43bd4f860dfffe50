using System.Diagnostics;
using System.Text.Json;

namespace Lutra.Bench.Compare;

/// <summary>Runs the program in <c>bench/load</c>, which uses etcd's own gRPC stubs, so that the client favours neither store.</summary>
internal static class LoadGenerator
{
    /// <summary><c>bench/run</c> builds it here.</summary>
    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "load");

    /// <param name="flags">Separated by spaces.</param>
    public static Task<JsonElement> RunAsync(ComparedCluster cluster, string flags) => RunAsync(cluster.Endpoints, flags);

    /// <inheritdoc cref="RunAsync(ComparedCluster, string)"/>
    public static async Task<JsonElement> RunAsync(string endpoints, string flags)
    {
        using var load = Process.Start(new ProcessStartInfo(Program, [$"-endpoints={endpoints}", .. flags.Split(' ')]) { RedirectStandardOutput = true })!;
        var output = await load.StandardOutput.ReadToEndAsync();
        await load.WaitForExitAsync();
        return load.ExitCode == 0 ? JsonElement.Parse(output) : throw new InvalidOperationException($"'load {flags}' exited with code {load.ExitCode}.");
    }

    /// <summary>0 if the result has no such figure.</summary>
    public static double Figure(this JsonElement result, string name) => result.TryGetProperty(name, out var figure) ? figure.GetDouble() : 0;
}
