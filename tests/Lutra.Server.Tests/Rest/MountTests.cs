using System.Text.Json;
using Lutra.Server.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;

namespace Lutra.Server.Tests.Rest;

/// <summary>The API within another application.</summary>
public sealed class MountTests
{
    [Fact]
    public async Task The_api_works_under_a_prefix_beside_other_endpoints()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = await StartAsync(app =>
        {
            app.MapGet("/hello", () => "hello");
            app.MapLutra(node, "/store").AllowAnonymous();
        });
        using var http = Client(application);
        Assert.Equal("hello", await http.GetStringAsync("/hello"));
        Assert.Equal("b", await RoundTripAsync(http, "/store/key/a%2Fb"));
        Assert.Equal(200, (int)(await http.GetAsync("/store/readyz/non_learner")).StatusCode);
        Assert.Equal(405, (int)(await http.PostAsync("/store/keys", null)).StatusCode);
        Assert.Equal(404, (int)(await http.GetAsync("/key/a%2Fb")).StatusCode);
        var page = JsonElement.Parse(await http.GetStringAsync("/store/keys"));
        Assert.Equal("a/b", page.GetProperty("keys")[0].GetProperty("key").GetString());
    }

    [Fact]
    public async Task Route_groups_and_path_bases_are_skipped()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = await StartAsync(app =>
        {
            app.UsePathBase("/base");
            app.UseRouting();
            app.MapGroup("/group").MapLutra(node, "/store").AllowAnonymous();
        });
        using var http = Client(application);
        Assert.Equal("b", await RoundTripAsync(http, "/base/group/store/key/x"));
        Assert.Equal("b", await RoundTripAsync(http, "/group/store/key/y"));
    }

    [Fact]
    public async Task A_lower_limit_of_the_host_is_reported()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = await StartAsync(
            app => app.MapLutra(node).AllowAnonymous(), kestrel => kestrel.Limits.MaxRequestBodySize = 100);
        using var http = Client(application);
        using var content = new ByteArrayContent(new byte[101]);
        content.Headers.ContentType = new("application/octet-stream");
        using var answer = await http.PutAsync("/key/a", content);
        Assert.Equal(413, (int)answer.StatusCode);
        var problem = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal("too_large", problem.GetProperty("code").GetString());
        Assert.Contains("host application", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100_000, 100_001, 413)]
    [InlineData(3_000_000, 2_000_000, 200)]
    public async Task The_size_limit_of_the_node_applies(int limitBytes, int valueBytes, int status)
    {
        await using var node = await LutraNode.StartAsync(new() { InMemory = true, RequestSizeBytesMax = limitBytes });
        await node.WaitUntilReadyAsync();
        await using var application = await StartAsync(app => app.MapLutra(node).AllowAnonymous());
        using var http = Client(application);
        using var content = new ByteArrayContent(new byte[valueBytes]);
        content.Headers.ContentType = new("application/octet-stream");
        using var answer = await http.PutAsync("/key/a", content);
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("store")]
    [InlineData("/store/")]
    [InlineData("/")]
    [InlineData("/{id}")]
    public async Task An_invalid_prefix_is_refused(string prefix)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = WebApplication.CreateSlimBuilder().Build();
        Assert.Throws<ArgumentException>(() => application.MapLutra(node, prefix));
    }

    [Fact]
    public async Task Without_a_decision_of_the_host_only_probes_are_served_until_users_are_enabled()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = await StartAsync(app => app.MapLutra(node));
        using var http = Client(application);
        foreach (var path in (string[])["/keys", "/snapshot", "/status", "/readyz?verbose"])
        {
            using var refused = await http.GetAsync(path);
            Assert.Equal(503, (int)refused.StatusCode);
            Assert.Contains("AllowAnonymous()", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        Assert.Equal(200, (int)(await http.GetAsync("/livez")).StatusCode);
        foreach (var change in (AuthChange[])[new AddUser("root", "secret"), new GrantRole("root", "root"), new EnableAuth()])
            await node.Users.ChangeAsync(change);
        Assert.Equal(401, (int)(await http.GetAsync("/keys")).StatusCode);
        Assert.Equal(200, (int)(await http.GetAsync("/readyz")).StatusCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_with_data_stops_unless_the_host_authorizes_callers(bool isAuthorized)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync("name", "otter");
        await using var application = await StartAsync(app =>
        {
            var group = app.MapGroup("/admin");
            group.MapLutra(node);
            if (isAuthorized)
                group.RequireAuthorization();
        });
        Assert.Equal(isAuthorized, node.Lifecycle.Users.Demand is null);
        if (!isAuthorized)
            Assert.Contains("MapLutra", (await Assert.ThrowsAsync<LutraException>(() => node.Stopped)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_condition_that_a_route_cannot_honor_is_refused()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = await StartAsync(app => app.MapLutra(node).AllowAnonymous());
        using var http = Client(application);
        http.DefaultRequestHeaders.Add("If-Match", "\"99\"");
        using var body = new StringContent("""{"ttl":60}""", new System.Net.Http.Headers.MediaTypeHeaderValue("application/json"));
        foreach (var path in (string[])["/txn", "/leases"])
            Assert.Contains("entity tag", await (await http.PostAsync(path, body)).Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static async Task<string?> RoundTripAsync(HttpClient http, string path)
    {
        using var body = new StringContent("""{"value":"b"}""");
        body.Headers.ContentType = new("application/json");
        (await http.PutAsync(path, body)).EnsureSuccessStatusCode();
        return JsonElement.Parse(await http.GetStringAsync(path)).GetProperty("value").GetString();
    }

    private static async Task<WebApplication> StartAsync(
        Action<WebApplication> map, Action<Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions>? kestrel = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.WebHost.ConfigureKestrel(options => kestrel?.Invoke(options));
        var application = builder.Build();
        map(application);
        await application.StartAsync();
        return application;
    }

    private static HttpClient Client(WebApplication application) =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(application.Urls.First()) };
}
