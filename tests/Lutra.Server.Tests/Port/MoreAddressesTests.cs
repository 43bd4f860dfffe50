using System.Net;

namespace Lutra.Server.Tests.Port;

public sealed class MoreAddressesTests
{
    [Fact]
    public async Task Every_address_serves_clients_and_metrics_addresses_only_metrics_and_health()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        int[] ports = [LoopbackPorts.Next(), LoopbackPorts.Next()];
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions
        {
            Address = "127.0.0.1:0",
            MoreAddresses = [$"127.0.0.1:{ports[0]}"],
            MetricsAddresses = [$"127.0.0.1:{ports[1]}"],
        });
        using var http = new HttpClient();
        // The address for metrics does not serve the paths of openapi.json.
        http.DefaultRequestHeaders.Add("Lutra-Test", "1");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(server.Address.Port, "/openapi.json"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(ports[0], "/openapi.json"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(ports[1], "/version"));
        foreach (var path in (string[])["/openapi.json", "/key/a", "/v3/kv/range", "/metricsx", "/", "/healthy"])
            Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(ports[1], path));

        async Task<HttpStatusCode> StatusAsync(int port, string path)
        {
            using var answer = await http.GetAsync($"http://127.0.0.1:{port}{path}");
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Every_non_loopback_address_needs_tls()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await Assert.ThrowsAsync<Server.Port.ListenException>(() => LutraServer.StartAsync(
            node, new LutraServerOptions { Address = "127.0.0.1:0", MoreAddresses = ["0.0.0.0:0"] }));
    }
}
