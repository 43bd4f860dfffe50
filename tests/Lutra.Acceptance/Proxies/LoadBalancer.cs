using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Proxies;

/// <summary>A real proxy in front of a cluster, configured as in the manual except for the addresses.</summary>
internal static class LoadBalancer
{
    public const string Page = "docs/using/proxies.md";

    /// <summary>The one code block of a page that contains the text.</summary>
    public static string Block(string page, string containing) => File.ReadAllText(Path.Combine(Repository.Root(), page)).Split("```")
        .Where((block, index) => index % 2 == 1 && block.Contains(containing, StringComparison.Ordinal)).Single().Split('\n', 2)[1];

    /// <param name="program">nginx or haproxy.</param>
    /// <param name="configuration">Null: the manual's.</param>
    public static async Task<string> StartAsync(string program, string? configuration, RealCluster cluster, ProcessFolder folder)
    {
        var address = $"127.0.0.1:{LoopbackPorts.Next()}";
        var text = (configuration ?? Block(Page, $"{program}\n"))
            .Replace(" :8080", $" {address}", StringComparison.Ordinal).Replace(" 8080", $" {address}", StringComparison.Ordinal);
        for (var node = 0; node < 3; node++)
            text = text.Replace($"db{node + 1}:2379", $"127.0.0.1:{cluster.Url(node % cluster.Nodes).Port}", StringComparison.Ordinal);

        var file = Path.Combine(folder.Path, "proxy.conf");
        await File.WriteAllTextAsync(file, program == "haproxy" ? $"global\n    maxconn 200\n{text}" : $$"""
            daemon off; master_process off; pid nginx.pid; error_log stderr warn; events {}
            http {
                access_log off;
                {{string.Concat("client_body proxy fastcgi uwsgi scgi".Split(' ').Select(use => $"{use}_temp_path temp;"))}}
                {{text}}
            }
            """);
        var proxy = folder.Add(LutraProcess.Run(program == "haproxy" ? [program, "-f", file] : [program, "-p", folder.Path, "-c", file]));
        using var http = new HttpClient();
        await Poll.UntilAsync(async () =>
        {
            Assert.False(proxy.HasExited, proxy.Output);
            return await Record.ExceptionAsync(() => http.GetStringAsync($"http://{address}/readyz")) is null;
        });
        return $"http://{address}";
    }
}
