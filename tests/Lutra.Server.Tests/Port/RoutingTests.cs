using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Port;

/// <summary>The route that is checked is the one that runs, however its path is spelled.</summary>
public sealed class RoutingTests
{
    private const string Json = "Content-Type: application/json\r\nLutra-Test: artificial\r\n";

    [Fact]
    public void Only_metrics_health_and_version_are_for_monitoring() => Assert.Equal(
        ["GET /health", "GET /livez", "GET /livez/{check}", "GET /metrics", "GET /readyz", "GET /readyz/{check}", "GET /version"],
        RestRoutes.All.Where(route => route.Audience == Audience.Monitoring).Select(route => route.Name).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("/key/a/../../metrics", "a/../../metrics")]
    [InlineData("/key/%2e%2E/health", "../health")]
    [InlineData("http://localhost/key/../livez/a", "../livez/a")]
    [InlineData("/key/../v3/kv/put", "../v3/kv/put")]
    public async Task A_key_that_resembles_another_path_is_written_only_at_a_client_address(string target, string key)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var metricsPort = LoopbackPorts.Next();
        await using var server = await LutraServer.StartAsync(
            node, new LutraServerOptions { Address = "127.0.0.1:0", MetricsAddresses = [$"127.0.0.1:{metricsPort}"] });
        Assert.Equal(404, await PutAsync(metricsPort, target));
        Assert.Null(await node.GetAsync(key));
        Assert.Equal(200, await PutAsync(server.Address.Port, target));
        Assert.NotNull(await node.GetAsync(key));
    }

    [Fact]
    public async Task A_host_application_that_admits_only_health_checks_admits_no_write()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var application = builder.Build();
        application.Use((http, next) =>
        {
            if (http.Request.Path == "/store/livez")
                return next(http);
            http.Response.StatusCode = 403;
            return Task.CompletedTask;
        });
        application.MapLutra(node, "/store").AllowAnonymous();
        await application.StartAsync();
        var port = new Uri(application.Urls.Single()).Port;
        Assert.Equal(200, (await RawHttp.SendAsync(port, "GET", "/store/livez")).Status);
        Assert.Equal(404, await PutAsync(port, "/store/key/a/../../livez"));
    }

    private static async Task<int> PutAsync(int port, string target) =>
        (await RawHttp.SendAsync(port, "PUT", target, Json, """{"value":"v"}"""u8.ToArray())).Status;
}
