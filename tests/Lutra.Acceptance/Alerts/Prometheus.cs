using System.Text.Json;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Alerts;

/// <summary>A real Prometheus with the shipped rules.</summary>
internal sealed partial class Prometheus : IDisposable
{
    private readonly ProcessFolder folder = new();
    private readonly HttpClient http = new() { BaseAddress = new Uri($"http://127.0.0.1:{LoopbackPorts.Next()}") };

    /// <summary>Shortens a <c>for</c> of minutes to as many seconds, and one of seconds to a little more than a scrape interval.</summary>
    public Prometheus(params IEnumerable<string> targets)
        : this(Minutes().Replace(Seconds().Replace(Rules, "5s"), "s"), [("", targets)])
    {
    }

    private Prometheus(string rules, (string Namespace, IEnumerable<string> Targets)[] clusters)
    {
        var groups = clusters.Select(cluster => new { targets = cluster.Targets, labels = new { @namespace = cluster.Namespace } });
        File.WriteAllText(Path.Combine(folder.Path, "alerts.yaml"), rules);
        File.WriteAllText(Path.Combine(folder.Path, "prometheus.yaml"), $$"""
            global: { scrape_interval: 4s, scrape_timeout: 4s, evaluation_interval: 1s }
            rule_files: [alerts.yaml]
            scrape_configs:
              - job_name: lutra
                static_configs: {{JsonSerializer.Serialize(groups)}}
            """);
        folder.Add(LutraProcess.Run(
            ["prometheus", $"--config.file={folder.Path}/prometheus.yaml", $"--storage.tsdb.path={folder.Path}/data", $"--web.listen-address={http.BaseAddress!.Authority}"]));
    }

    public static string Rules => File.ReadAllText(Path.Combine(Repository.Root(), "deploy", "prometheus", "alerts.yaml"));

    /// <summary>Uses the rules as they are shipped, with their full waits.</summary>
    /// <param name="clusters">They share the job. An empty namespace is no label.</param>
    public static Prometheus Unshortened(params (string Namespace, IEnumerable<string> Targets)[] clusters) => new(Rules, clusters);

    /// <summary>Waits until all targets have been scraped a few times and the alerts are neither pending nor firing.</summary>
    public Task QuietAsync(params string[] alerts) =>
        UntilAsync($"min(sum_over_time(up[1h])) >= 2 unless on () ALERTS{{alertname=~'{string.Join('|', alerts)}'}}");

    /// <inheritdoc cref="UntilAsync"/>
    public Task FiresAsync(string alert, Func<Task>? cause = null) => UntilAsync($"ALERTS{{alertname='{alert}',alertstate='firing'}}", cause);

    /// <summary>Waits until a query has a result.</summary>
    /// <param name="cause">Repeated meanwhile. The store may refuse it.</param>
    public async Task UntilAsync(string query, Func<Task>? cause = null)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        while (!await HasResultAsync(query))
        {
            Assert.False(timeout.IsCancellationRequested || folder.Started[0].HasExited, $"No result for {query}\n{folder.Story}");
            try
            {
                await Task.WhenAll(cause?.Invoke() ?? Task.CompletedTask, Task.Delay(200));
            }
            catch (LutraException)
            {
                // Refusals are part of most conditions.
            }
        }
    }

    /// <summary>The series of an instant query.</summary>
    /// <exception cref="HttpRequestException">The query is invalid, or Prometheus is still starting.</exception>
    public async Task<JsonElement[]> QueryAsync(string query)
    {
        var response = JsonElement.Parse(await http.GetStringAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}"));
        return [.. response.GetProperty("data").GetProperty("result").EnumerateArray()];
    }

    public void Dispose()
    {
        http.Dispose();
        folder.Dispose();
    }

    private async Task<bool> HasResultAsync(string query)
    {
        try
        {
            return (await QueryAsync(query)).Length > 0;
        }
        catch (HttpRequestException)
        {
            // It is still starting.
            return false;
        }
    }

    [GeneratedRegex(@"(?<=for: \d+)m")]
    private static partial Regex Minutes();

    [GeneratedRegex(@"(?<=for: )\d+s")]
    private static partial Regex Seconds();
}
