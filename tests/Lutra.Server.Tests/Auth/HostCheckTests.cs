using System.Net;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Tests.Auth;

/// <summary>DNS rebinding: browsers are refused under foreign names, and other programs are not.</summary>
public sealed class HostCheckTests
{
    private const string Foreign = "site.example:2379";
    private const string ChromiumAgent = "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0";
    private const string FirefoxAgent = "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:153.0) Gecko/20100101 Firefox/153.0";
    private const string Defaults = "Accept-Language: en-US,en;q=0.9\r\nAccept-Encoding: gzip, deflate";
    private const string Browser = $"{ChromiumAgent}\r\n{Defaults}\r\n";

    [Theory]
    [InlineData(ChromiumAgent, Defaults)]
    [InlineData(FirefoxAgent, Defaults)]
    [InlineData(ChromiumAgent)]
    [InlineData(FirefoxAgent)]
    [InlineData($"Origin: http://{Foreign}")]
    [InlineData("Sec-Fetch-Mode: cors", "Sec-Fetch-Site: same-origin")]
    [InlineData("User-Agent: curl/8.5.0", Defaults)]
    [InlineData("User-Agent: node", "Accept-Language: *", "Accept-Encoding: gzip, deflate")]
    [InlineData("User-Agent:", "Accept-Language:", "Accept-Encoding: gzip, deflate")]
    [InlineData("User-Agent:", "Accept-Language:", "Accept-Encoding: identity", "Range: bytes=0-")]
    public async Task A_browser_is_refused_whatever_headers_its_page_sets(params string[] headers)
    {
        await using var server = await RunningServer.StartAsync();
        var answer = await RawHttp.SendAsync(server.Port, "GET", "/keys", Lines(headers), host: Foreign);
        Assert.Equal((403, "denied"), (answer.Status, answer.Json.GetProperty("code").GetString()));
        Assert.Contains("LutraServerOptions.AllowedHosts", answer.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("User-Agent: curl/8.5.0", "Accept: */*")]
    [InlineData("User-Agent: curl/8.5.0", "Accept-Encoding: deflate, gzip, br, zstd")]
    [InlineData("User-Agent: Go-http-client/1.1", "Accept-Encoding: gzip", "Referer: http://site.example/redirected")]
    [InlineData("User-Agent: python-requests/2.32.3", "Accept-Encoding: gzip, deflate")]
    [InlineData("User-Agent: Python-urllib/3.11", "Accept-Encoding: identity")]
    [InlineData("user-agent: node", "accept-language: *", "sec-fetch-mode: cors", "accept-encoding: gzip, deflate")]
    [InlineData("user-agent: Deno/2.1.0", "accept-language: *", "accept-encoding: gzip,br")]
    [InlineData("User-Agent: Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.6", "Accept-Encoding: gzip, deflate, br")]
    [InlineData("User-Agent: Java/1.8.0", "Accept: text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2")]
    [InlineData("User-Agent: kube-probe/1.31", "Accept: */*")]
    [InlineData("User-Agent: Prometheus/3.0.0", "Accept-Encoding: gzip")]
    [InlineData("Via: 1.1 proxy", "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Host: other.example")]
    public async Task Another_program_may_send_any_host(params string[] headers)
    {
        await using var server = await RunningServer.StartAsync();
        Assert.Equal(200, (await RawHttp.SendAsync(server.Port, "GET", "/keys", Lines(headers), host: Foreign)).Status);
    }

    [Theory]
    [InlineData("localhost:2379", true)]
    [InlineData("LocalHost.", true)]
    [InlineData("app.localhost:2379", true)]
    [InlineData("127.0.0.1:2379", true)]
    [InlineData("192.0.2.1", true)]
    [InlineData("[::1]:2379", true)]
    [InlineData("[::1]", true)]
    [InlineData("lutra.example", true)]
    [InlineData("lutra.example.:8080", true)]
    [InlineData("www.lutra.example", false)]
    [InlineData("lutra.example.site.example", false)]
    [InlineData("localhost.site.example", false)]
    [InlineData("notlocalhost", false)]
    [InlineData("127.0.0.1.site.example", false)]
    [InlineData("xn--0", false)]
    [InlineData("*", false)]
    [InlineData("", false)]
    public void A_browser_may_use_addresses_localhost_and_the_listed_names(string host, bool isAllowed) =>
        Assert.Equal(isAllowed, new HostCheck(["Lutra.Example"], new LutraNodeOptions()).Refusal(FromBrowser(host)) is null);

    [Fact]
    public async Task A_browser_may_use_the_names_that_the_node_advertises()
    {
        await using var node = LutraNode.Create(
            new() { InMemory = true, Address = "DB1.example:2379", PeerAddress = "peer1.example:2380" });
        var check = new HostCheck([], node.Options);
        Assert.Null(check.Refusal(FromBrowser("db1.example:8080")));
        Assert.Null(check.Refusal(FromBrowser("peer1.example")));
        Assert.NotNull(check.Refusal(FromBrowser("db2.example:2379")));
    }

    [Fact]
    public void Any_name_is_allowed_with_an_asterisk_or_over_TLS()
    {
        var request = FromBrowser(Foreign);
        Assert.Null(new HostCheck(["*"], new LutraNodeOptions()).Refusal(request));
        request.IsHttps = true;
        Assert.Null(new HostCheck([], new LutraNodeOptions()).Refusal(request));
    }

    [Theory]
    [InlineData("PUT", "/key/name")]
    [InlineData("GET", "/watch?prefix=")]
    [InlineData("GET", "/snapshot")]
    [InlineData("POST", "/v3/kv/range")]
    [InlineData("GET", "/console/")]
    [InlineData("GET", "/metrics")]
    [InlineData("GET", "/raft/stream")]
    public async Task No_route_is_exempt(string method, string target)
    {
        await using var server = await RunningServer.StartAsync();
        var answer = await RawHttp.SendAsync(server.Port, method, target, Browser, host: Foreign);
        Assert.Equal("Host not allowed", answer.Json.GetProperty("title").GetString());
        Assert.Null(await server.Store.GetAsync("name"));
    }

    [Fact]
    public async Task The_address_for_metrics_and_HTTP_2_are_checked_too()
    {
        var metricsPort = LoopbackPorts.Next();
        await using var server = await RunningServer.StartAsync(
            options => options with { MetricsAddresses = [$"127.0.0.1:{metricsPort}"] });
        Assert.Equal(403, (await RawHttp.SendAsync(metricsPort, "GET", "/version", Browser, host: Foreign)).Status);

        using var request = new HttpRequestMessage(HttpMethod.Get, "/keys")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "Host", Foreign }, { "Sec-Fetch-Site", "same-origin" } },
        };
        using var response = await server.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task A_page_is_refused_in_plain_text_with_a_shortened_host()
    {
        await using var server = await RunningServer.StartAsync();
        var answer = await RawHttp.SendAsync(server.Port, "GET", "/", $"{Browser}Accept: text/html,*/*\r\n", host: new string('a', 5000));
        Assert.Equal("text/plain; charset=utf-8", answer.Headers["Content-Type"]);
        Assert.InRange(answer.Text.Length, 100, 400);
    }

    [Theory]
    [InlineData("")]
    [InlineData("http://lutra.example")]
    [InlineData("lutra.example:2379")]
    [InlineData("*.example")]
    [InlineData(".example")]
    [InlineData("bücher.example")]
    public async Task An_entry_that_can_never_match_is_refused_at_the_start(string entry)
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(
            () => RunningServer.StartAsync(options => options with { AllowedHosts = ["::1", "[::1]", "db_1", entry] }));
        Assert.StartsWith($"LutraServerOptions.AllowedHosts has \"{entry}\"", refused.Message, StringComparison.Ordinal);
    }

    private static string Lines(string[] headers) => string.Concat(headers.Select(header => $"{header}\r\n"));

    private static HttpRequest FromBrowser(string host)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Host = host;
        request.Headers["Sec-Fetch-Site"] = "same-origin";
        return request;
    }
}
