using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.WebConsole;

public sealed class ProxyOriginTests
{
    [Theory]
    [InlineData("proxy.test", "https://proxy.test:8443", "same-origin", 200)]
    [InlineData("proxy.test", "http://proxy.test:8080", null, 200)]
    [InlineData("proxy.test", "http://localhost:8080", "same-origin", 200)]
    [InlineData("*", "https://proxy.test", "same-origin", 200)]
    [InlineData("proxy.test", "https://proxy.test:9", "same-site", 403)]
    [InlineData("proxy.test", "https://other.test", "same-origin", 403)]
    [InlineData("proxy.test", "http://192.0.2.1", null, 403)]
    [InlineData("proxy.test", "null", null, 403)]
    [InlineData("*", "http://other.test", null, 403)]
    [InlineData("*", "https://other.test", "cross-site", 403)]
    public async Task Only_a_page_of_an_allowed_proxy_may_write(string allowed, string origin, string? site, int status)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await LutraServer.StartAsync(
            node, new() { Address = "127.0.0.1:0", AllowedHosts = [allowed] });
        var headers = $"Origin: {origin}\r\n" + (site is null ? "" : $"Sec-Fetch-Site: {site}\r\n");
        var body = """{"then":[{"put":{"key":"k","value":"v"}}]}"""u8.ToArray();
        Assert.Equal(status, (await RawHttp.SendAsync(server.Address.Port, "POST", "/txn", headers, body)).Status);
    }
}
