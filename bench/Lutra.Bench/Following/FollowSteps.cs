using System.Diagnostics;
using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Bench.Following;

/// <summary>The steps that the benchmarks of following share.</summary>
internal static class FollowSteps
{
    public const int ValueBytes = 32_000;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromHours(1);

    /// <summary>Stores about that much in values that do not compress.</summary>
    public static Task FillAsync(ComparedCluster cluster, int megabytes) => LoadGenerator.RunAsync(
        cluster,
        $"-op=preload -clients=8 -batch=4 -val-size={ValueBytes} -total={megabytes * 1_000_000L / ValueBytes} "
        + "-call-timeout=2m -max-time=1h");

    /// <summary>Starts nodes that follow a cluster of a <see cref="Deployment"/>.</summary>
    public static ComparedCluster StartFollower(string lutra, ComparedCluster source, int nodes, params string[] more)
    {
        var folder = source.TlsFolder;
        string[] options =
        [
            $"--follow={string.Join(',', UrlsOf(source))}", $"--follow-cacert={folder}/ca.crt", $"--follow-cert={folder}/node.crt",
            $"--follow-key={folder}/node.key", .. more,
        ];
        return ComparedCluster.StartLutra(lutra, $"{folder}/follower", nodes, environment: null, options);
    }

    /// <summary>Waits until the first node's report of following has a field, and prints the node's log meanwhile if asked to.</summary>
    public static async Task UntilReportsAsync(ComparedCluster follower, string field, bool printsLog = false)
    {
        using var http = new HttpClient { BaseAddress = new Uri(UrlsOf(follower)[0]), Timeout = StepTimeout };
        var (node, started) = (follower.Processes[0], Stopwatch.GetTimestamp());
        for (; !node.Process.HasExited && Stopwatch.GetElapsedTime(started) < StepTimeout; await Task.Delay(100))
        {
            while (printsLog && node.Errors.TryDequeue(out var line))
                await Console.Error.WriteLineAsync(line);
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

        throw new InvalidOperationException($"The follower does not report {field}.\n{string.Join('\n', node.Errors)}");
    }

    /// <param name="node">Null for all nodes.</param>
    public static LutraClient ClientOf(ComparedCluster cluster, int? node = null) => new(new LutraClientOptions
    {
        Endpoints = [.. UrlsOf(cluster).Where((_, at) => node is null || at == node).Select(url => new Uri(url))],
        Tls = cluster.TlsFolder is { } folder
            ? new ClientTlsOptions { Files = new TlsFiles($"{folder}/node.crt", $"{folder}/node.key", $"{folder}/ca.crt") }
            : null,
        Timeout = StepTimeout,
    });

    /// <summary>Runs a program to its end, and returns its output. Throws if it fails.</summary>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        (program, arguments) = ChildProcess.CommandLine(program, arguments);
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? texts[0]
            : throw new InvalidOperationException($"{program} exited with code {process.ExitCode}.\n{texts[0]}{texts[1]}");
    }

    private static string[] UrlsOf(ComparedCluster cluster) =>
        [.. cluster.Endpoints.Split(',').Select(endpoint => $"{(cluster.TlsFolder is null ? "http" : "https")}://{endpoint}")];
}
