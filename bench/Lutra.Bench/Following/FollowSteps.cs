using System.Diagnostics;
using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Client;

namespace Lutra.Bench.Following;

/// <summary>The steps that the benchmarks of following share.</summary>
internal static class FollowSteps
{
    public const int ValueBytes = 32_000;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromHours(1);

    /// <summary>Stores about that much in values that do not compress.</summary>
    public static Task FillAsync(RealCluster cluster, int megabytes) => LoadGenerator.RunAsync(
        cluster,
        $"-op=preload -clients=8 -batch=4 -val-size={ValueBytes} -total={megabytes * 1_000_000L / ValueBytes} "
        + "-call-timeout=2m -max-time=1h");

    /// <summary>Starts nodes that follow a cluster of a <see cref="Deployment"/>.</summary>
    public static RealCluster StartFollower(string lutra, RealCluster source, int nodes, params string[] more)
    {
        var folder = source.Folder;
        string[] options =
        [
            $"--follow={source.Endpoints}", $"--follow-cacert={folder}/ca.crt", $"--follow-cert={folder}/node.crt",
            $"--follow-key={folder}/node.key", .. more,
        ];
        var standby = Stores.Lutra(lutra, $"{folder}/follower", nodes, options);
        standby.StartAll();
        return standby;
    }

    /// <summary>Waits until the first node's report of following has a field, and prints the node's log meanwhile if asked to.</summary>
    public static async Task UntilReportsAsync(RealCluster follower, string field, bool printsLog = false)
    {
        using var http = new HttpClient { BaseAddress = follower.Url(0), Timeout = StepTimeout };
        var (node, started) = (follower.Processes[0], Stopwatch.GetTimestamp());
        var printed = node.StandardError.Length;
        for (; !node.HasExited && Stopwatch.GetElapsedTime(started) < StepTimeout; await Task.Delay(100))
        {
            if (printsLog && node.StandardError[printed..] is { Length: > 0 } lines)
            {
                printed += lines.Length;
                await Console.Error.WriteLineAsync(lines.Trim());
            }

            try
            {
                if (JsonElement.Parse(await http.GetStringAsync("/follow")).TryGetProperty(field, out var value)
                    && value.ValueKind != JsonValueKind.Null)
                {
                    return;
                }
            }
            catch (HttpRequestException)
            {
                // The node is starting.
            }
        }

        throw new InvalidOperationException($"The follower does not report {field}.\n{node.Output}");
    }

    /// <param name="node">Null for all nodes.</param>
    public static LutraClient ClientOf(RealCluster cluster, int? node = null) =>
        cluster.Connect(node is { } one ? [cluster.Url(one)] : cluster.Urls, StepTimeout);
}
