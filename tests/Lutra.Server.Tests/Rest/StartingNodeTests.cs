using System.Net;
using Lutra.Server.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Rest;

/// <summary>Requests that arrive after the port has opened, but before the node has opened its data.</summary>
public sealed class StartingNodeTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-starting-");
    private readonly TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HttpClient http = new();

    public void Dispose()
    {
        http.Dispose();
        directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData("GET", "/watch?prefix=a&initial&require_leader")]
    [InlineData("POST", "/locks/job")]
    public async Task A_long_request_waits_for_the_start_and_a_health_check_does_not(string method, string target)
    {
        await using var node = Create(electionTimeoutMillis: 50_000);
        await using var server = await ServeAsync(node);
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        var waiting = http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await arrived.Task;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/readyz")).StatusCode);

        await node.StartAsync(CancellationToken.None);
        using var response = await waiting;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_watch_is_refused_if_the_start_takes_longer_than_an_election_timeout()
    {
        await using var node = Create(electionTimeoutMillis: 1000);
        await using var server = await ServeAsync(node);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/watch?prefix=a")).StatusCode);
    }

    private LutraNode Create(int electionTimeoutMillis) => LutraNode.Create(
        new LutraNodeOptions { Directory = directory.FullName, ElectionTimeoutMillis = electionTimeoutMillis });

    private async Task<WebApplication> ServeAsync(LutraNode node)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.Use((HttpContext context, RequestDelegate next) =>
        {
            var handling = next(context);
            arrived.TrySetResult();
            return handling;
        });
        server.MapLutra(node).AllowAnonymous();
        await server.StartAsync();
        http.BaseAddress = new Uri(server.Urls.First());
        return server;
    }
}
