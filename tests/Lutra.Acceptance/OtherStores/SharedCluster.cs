using System.Net;
using System.Net.Http.Headers;

namespace Lutra.Acceptance.OtherStores;

/// <summary>Three nodes for all rows that need a running cluster and do not change it. Each row has its own keys.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromSeconds(60) };

    internal RealCluster Nodes { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Nodes = await RealCluster.StartAsync(3, ClusterOptions.StableLeader);

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await Nodes.DisposeAsync();
    }

    /// <summary>Sends a request like <c>curl -X METHOD host:port/path -d body</c>, with the content type of a form.</summary>
    internal async Task<(HttpStatusCode Status, string Body)> CurlAsync(int node, string method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{Nodes.Address(node)}{path}");
        if (body is not null)
            request.Content = new StringContent(body, new MediaTypeHeaderValue("application/x-www-form-urlencoded"));
        using var answer = await http.SendAsync(request);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>The output of <c>lutra shell</c> for these lines, with one node or a list of servers.</summary>
    internal static async Task<(int ExitCode, string Output)> ShellAsync(string servers, string lines)
    {
        using var shell = LutraProcess.Start("shell", servers);
        await shell.WriteAsync(lines);
        shell.EndInput();
        await shell.ExitedAsync(TimeSpan.FromSeconds(60));
        return (shell.ExitCode, shell.Output);
    }
}
