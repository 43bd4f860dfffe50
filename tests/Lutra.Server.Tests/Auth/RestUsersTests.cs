using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Lutra.Server.Tests.Auth;

/// <summary>REST accepts the same users, with Basic and Bearer.</summary>
public sealed class RestUsersTests(AuthNode node) : IClassFixture<AuthNode>
{
    [Theory]
    [InlineData("GET /key/m/x", null, 401)]
    [InlineData("GET /key/m/x", "reader", 404)]
    [InlineData("GET /key/m/x", "writer", 403)]
    [InlineData("GET /key/other", "reader", 403)]
    [InlineData("GET /keys?prefix=m/", "reader", 200)]
    [InlineData("GET /keys", "reader", 403)]
    [InlineData("GET /keys", "root", 200)]
    [InlineData("GET /kv/all", "reader", 403)]
    [InlineData("PUT /key/m/y {\"value\":\"\"}", "reader", 403)]
    [InlineData("PUT /key/m/y {\"value\":\"\"}", null, 401)]
    [InlineData("PUT /key/m/y {\"value\":\"\"}", "writer", 200)]
    [InlineData("PUT /key/m/y?return_previous {\"value\":\"\"}", "writer", 403)]
    [InlineData("POST /kv/put {\"key\":\"other\",\"value\":\"\"}", "both", 403)]
    [InlineData("POST /txn {\"then\":[{\"get\":{\"key\":\"other\"}}]}", "both", 403)]
    [InlineData("GET /watch?prefix=other", "reader", 403)]
    [InlineData("GET /watch", null, 401)]
    [InlineData("GET /history?prefix=m/", "reader", 200)]
    [InlineData("GET /history?prefix=m/", "writer", 403)]
    [InlineData("GET /history", "reader", 403)]
    [InlineData("GET /history?prefix=m/", null, 401)]
    [InlineData("GET /diff?from_revision=1&prefix=m/", "reader", 200)]
    [InlineData("GET /diff?from_revision=1&key=other", "reader", 403)]
    [InlineData("GET /revision?at=2999-01-01T00:00:00Z", "nothing", 200)]
    [InlineData("GET /revision?at=2999-01-01T00:00:00Z", null, 401)]
    [InlineData("GET /key/other?at=2999-01-01T00:00:00Z", "reader", 403)]
    [InlineData("POST /undo?revision=1&prefix=other", "both", 403)]
    [InlineData("POST /undo?revision=1", null, 401)]
    [InlineData("POST /revert?to_revision=1&prefix=other", "both", 403)]
    [InlineData("POST /revert?to_revision=1", null, 401)]
    [InlineData("POST /revert?prefix=m/", "both", 400)]
    [InlineData("POST /revert?prefix=m/&to_time=2999-01-01T00:00:00Z", "both", 400)]
    [InlineData("POST /revert?prefix=m/&to_revision=1 {\"dry_run\":true}", "both", 400)]
    [InlineData("POST /leases {\"ttl\":60}", "nothing", 200)]
    [InlineData("POST /leases {\"ttl\":60}", null, 401)]
    [InlineData("POST /compact {\"revision\":1}", "both", 403)]
    [InlineData("GET /snapshot", "both", 403)]
    [InlineData("GET /snapshot", null, 401)]
    [InlineData("GET /status", "nothing", 200)]
    [InlineData("GET /status", null, 401)]
    [InlineData("GET /members", "nothing", 200)]
    [InlineData("POST /members {\"address\":\"localhost:9\"}", "both", 403)]
    [InlineData("POST /leader {}", "both", 403)]
    [InlineData("POST /backup/acknowledge", "both", 403)]
    [InlineData("GET /users", "both", 403)]
    [InlineData("GET /users", "root", 200)]
    [InlineData("GET /users/both", "both", 200)]
    [InlineData("POST /users {\"name\":\"x\",\"password\":\"x\"}", "both", 403)]
    [InlineData("POST /auth/disable", "both", 403)]
    [InlineData("GET /auth/accounts", "both", 403)]
    [InlineData("PUT /auth/accounts?dry_run {}", "both", 403)]
    [InlineData("PUT /auth/accounts {\"users\":[null]}", "root", 400)]
    [InlineData("PUT /auth/accounts {\"user\":[]}", "root", 400)]
    [InlineData("PUT /auth/accounts?auth_revision=1 {\"roles\":[{\"name\":\"late\"}]}", "root", 409)]
    [InlineData("POST /auth/disable", null, 401)]
    [InlineData("GET /auth", null, 200)]
    [InlineData("GET /health", null, 200)]
    [InlineData("GET /readyz", null, 200)]
    [InlineData("GET /livez", null, 200)]
    [InlineData("GET /version", null, 200)]
    [InlineData("GET /metrics", null, 200)]
    [InlineData("GET /openapi.json", null, 200)]
    public async Task Requests_are_admitted_by_permission(string line, string? user, int status)
    {
        Assert.Equal(status, (int)(await SendAsync(line, user is null ? null : Basic(user, AuthNode.Password))).StatusCode);
        if (user is not null)
            Assert.Equal(status, (int)(await SendAsync(line, new AuthenticationHeaderValue("Bearer", await node.LoginAsync(user)))).StatusCode);
    }

    [Fact]
    public async Task A_refused_login_names_the_accepted_schemes()
    {
        var refused = await SendAsync("GET /status", Basic("reader", "wrong"));
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.Equal(["Basic", "Bearer"], refused.Headers.WwwAuthenticate.Select(one => one.Scheme));
        Assert.Contains("\"code\":\"login_failed\"", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        foreach (var header in new[] { Basic("none", "x"), Basic("certified", ""), new("Basic", "%%"), new("Basic", ""), Basic("a", new string('x', 9000)), new("Bearer", "abcdefghijklmnop.1"), new("Digest", "x") })
            Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync("GET /status", header)).StatusCode);
    }

    [Fact]
    public async Task A_cached_password_is_dropped_with_its_user()
    {
        await node.ChangeAsync(new AddUser("remembered", "one"));
        for (var time = 0; time < 3; time++)
            Assert.Equal(HttpStatusCode.OK, (await SendAsync("GET /status", Basic("remembered", "one"))).StatusCode);
        await node.ChangeAsync(new SetPassword("remembered", "two"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync("GET /status", Basic("remembered", "one"))).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("GET /status", Basic("remembered", "two"))).StatusCode);
        await node.ChangeAsync(new DeleteUser("remembered"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync("GET /status", Basic("remembered", "two"))).StatusCode);
    }

    [Fact]
    public async Task Login_works_over_rest()
    {
        var answer = await SendAsync($$"""POST /auth/login {"name":"reader","password":"{{AuthNode.Password}}"}""", null);
        var token = System.Text.Json.JsonElement.Parse(await answer.Content.ReadAsStringAsync()).GetProperty("token").GetString();
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("GET /keys?prefix=m/", new("Bearer", token))).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync("""POST /auth/login {"name":"reader","password":"no"}""", null)).StatusCode);
    }

    [Fact]
    public async Task The_report_names_only_prefixes_that_the_user_may_read()
    {
        const string Largest = "\"name\":\"Largest\",\"text\":\"m/ 100 %.\"";
        await node.Node.PutAsync(new PutOperation("m/1"u8.ToArray(), new byte[1000]));
        await Poll.ValueAsync(() => ReportAsync("root"), report => report.Contains(Largest, StringComparison.Ordinal));
        Assert.Contains(Largest, await ReportAsync("reader"), StringComparison.Ordinal);
        Assert.DoesNotContain("m/", await ReportAsync("writer"), StringComparison.Ordinal);

        async Task<string> ReportAsync(string user) => await (await SendAsync("GET /doctor/cluster", Basic(user, AuthNode.Password))).Content.ReadAsStringAsync();
    }

    private static AuthenticationHeaderValue Basic(string user, string password) => new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    private async Task<HttpResponseMessage> SendAsync(string line, AuthenticationHeaderValue? header)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Served.Address}") };
        var parts = line.Split(' ', 3);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]) { Headers = { Authorization = header } };
        if (parts.Length > 2)
            request.Content = new StringContent(parts[2], Encoding.UTF8, "application/json");
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
