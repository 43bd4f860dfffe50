using System.Collections.Concurrent;
using System.Net;
using Lutra.Client;
using Lutra.Keyspace.Model;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth.Workloads;
using Lutra.Server.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Server.Tests.Auth.Workloads;

public sealed class WorkloadTokenTests : IAsyncLifetime
{
    private const string Value = "the-value";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-workloads-").FullName;
    private readonly Clock time = new();
    private readonly HttpClient http = new();
    private FakeIssuer issuer = null!;
    private ServedNode served = null!;

    private string TokenFile => Path.Combine(folder, "token");

    public async ValueTask InitializeAsync()
    {
        issuer = await FakeIssuer.StartAsync(time);
        served = new ServedNode(auth: new AuthOptions { Time = time });
        await served.StartAsync(folder);
        http.BaseAddress = new Uri($"http://{served.Address}");
        AuthChange[] changes =
        [
            new AddUser("root", "pw"), new GrantRole("root", "root"), new AddRole("r"),
            new GrantPermission("r", new Permission(PermissionKind.ReadWrite, KeyRange.Prefix("a"u8.ToArray()))), new EnableAuth(),
        ];
        foreach (var change in changes)
            await served.Node.Users.ChangeAsync(change);
        await served.Node.PutAsync("a", Value);
        await TrustAsync("ci", new(issuer.Url, "lutra"));
        await ExpectAsync(Value, issuer.Token());
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await served.DisposeAsync();
        await issuer.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Claims_decide_and_a_refusal_says_why()
    {
        (string Claims, string Expected)[] cases =
        [
            ("""{"aud":["other","lutra"]}""", Value), ("""{"aud":"lutra/"}""", "audience lutra"), ("""{"aud":null}""", "audience lutra"),
            ("""{"aud":[1,{},null]}""", "invalid_token"), ("""{"aud":{}}""", "invalid_token"),
            ("""{"exp":null}""", "no expiry"), ("""{"exp":1700000000}""", "it expired"), ("""{"exp":"soon"}""", "invalid_token"),
            ("""{"nbf":1700000050}""", Value), ("""{"nbf":1700000500}""", "not valid before"), ("""{"exp":1e300}""", "invalid_token"),
            ("""{"iss":"other\u001b"}""", "no issuer has the URL other"), ("""{"iss":[1]}""", "invalid_token"),
            ("""{"sub":null}""", "subject is missing"), ("""{"sub":"root"}""", "denied"),
            ("""{"sub":"x","groups":["b","ops"]}""", Value), ("""{"sub":"x","groups":"ops"}""", Value),
            ("""{"sub":"x","groups":[null,{"a":"ops"}]}""", "denied"), ($$"""{"large":"{{new string('x', 10_000)}}"}""", Value),
        ];
        foreach (var (claims, expected) in cases)
            await ExpectAsync(expected, issuer.Token(claims));
    }

    [Fact]
    public async Task An_issuer_names_the_claim_of_its_subjects()
    {
        (string Claim, string Claims, string Expected)[] cases =
        [
            ("name", """{"sub":null,"name":"web"}""", "\"ci:web\""), ("name", """{"name":"x"}""", "No binding gives a role to ci:x"),
            ("name", "{}", "claim name"), ("name", """{"name":["web"]}""", "claim name"), ("name", """{"name":""}""", "claim name"),
            ("/a/1/b", """{"a":[0,{"b":"web"}]}""", "\"ci:web\""), ("/a/2", """{"a":["web"]}""", "claim /a/2"),
            ("https://a.example/b", """{"https://a.example/b":"web"}""", "\"ci:web\""),
            ("email", """{"email":"web","email_verified":true}""", "\"ci:web\""),
            ("email", """{"email":"web","email_verified":"true"}""", "\"ci:web\""),
            ("email", """{"email":"web","email_verified":false}""", "email_verified"), ("/email", """{"email":"web"}""", "email_verified"),
        ];
        foreach (var (claim, claims, expected) in cases)
        {
            await TrustAsync("ci", new(issuer.Url, "lutra", SubjectClaim: claim));
            await ExpectAsync(expected, issuer.Token(claims), "/console/me");
        }
    }

    [Fact]
    public async Task Only_a_leading_slash_makes_the_groups_claim_a_pointer()
    {
        (string Claim, string Claims, string Expected)[] cases =
        [
            ("/a/b", """{"sub":"x","a":{"b":[1,null,"ops"]}}""", Value), ("/a/b", """{"sub":"x","a":{"b":"ops"}}""", Value),
            ("/a/b", """{"sub":"x","a":"ops","groups":["ops"]}""", "denied"), ("/a/b", """{"sub":"x","/a/b":["ops"]}""", Value),
            ("a/b", """{"sub":"x","a":{"b":["ops"]}}""", "denied"), ("a.b", """{"sub":"x","a":{"b":["ops"]}}""", "denied"),
            ("a/b", """{"sub":"x","a/b":["ops"]}""", Value), ("/a~1b/~01", """{"sub":"x","a/b":{"~1":["ops"]}}""", Value),
        ];
        foreach (var (claim, claims, expected) in cases)
        {
            await TrustAsync("ci", new(issuer.Url, "lutra", GroupsClaim: claim));
            await ExpectAsync(expected, issuer.Token(claims));
        }
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_write_outlasts_a_refused_token_and_a_failure_of_the_callback(LutraTransport transport)
    {
        var runs = 0;
        await using var client = Connect(transport, ClientCredentials.FromTokenCallback(
            _ => ++runs == 2 ? throw new IOException("The issuer is down.") : Task.FromResult(issuer.Token())));
        await client.PutAsync("a1", "1");
        time.Advance(TimeSpan.FromMinutes(10));
        await client.PutAsync("a1", "2");
        Assert.Equal(3, runs);
    }

    [Fact]
    public async Task Only_a_signature_by_a_published_key_counts()
    {
        await ExpectAsync(Value, issuer.Token(header: """{"alg":"ES256"}"""));
        string[] headers =
        [
            """{"alg":"none"}""", """{"alg":"HS256"}""", """{"alg":"RS256"}""", """{"alg":"ES256","crit":["x"]}""", """{"alg":1}""",
            """{"alg":"ES256","kid":{}}""", """{"alg":"\ud800"}""", "[]", "{",
        ];
        foreach (var header in headers)
            await ExpectAsync("invalid_token", issuer.Token(header: header));
        var (web, other) = (issuer.Token().Split('.'), issuer.Token("""{"sub":"x"}""").Split('.'));
        await ExpectAsync("no key of its issuer", $"{web[0]}.{web[1]}.{other[2]}");
        await ExpectAsync("invalid_token", $"{web[0]}.{web[1]}.");
    }

    [Fact]
    public async Task A_cached_token_ends_with_its_time_its_audience_and_its_key()
    {
        var brief = issuer.Token($$"""{"exp":{{time.GetUtcNow().ToUnixTimeSeconds() + 30}}}""");
        await ExpectAsync(Value, brief);
        time.Advance(TimeSpan.FromSeconds(30));
        await ExpectAsync("it expired", brief);

        var token = issuer.Token();
        await ExpectAsync(Value, token);
        await TrustAsync("ci", new(issuer.Url, "other"));
        await ExpectAsync("audience other", token);
        await TrustAsync("ci", new(issuer.Url, "lutra"));

        issuer.Rotate();
        await ExpectAsync(Value, issuer.Token());
        await ExpectAsync("no key of its issuer", token);
    }

    [Fact]
    public async Task A_rotation_is_logged_once()
    {
        var (log, oldKey, oldToken) = (new ConcurrentQueue<string>(), issuer.KeyId, issuer.Token());
        served.Node.Lifecycle.Audit.Log = happened => log.Enqueue(happened.Message);
        issuer.Rotate();
        await ExpectAsync(Value, issuer.Token());
        await ExpectAsync("no key of its issuer", oldToken);
        Assert.Equal(
            $"""Audit: issuer "ci": add keys ["{issuer.KeyId}"], withdraw keys ["{oldKey}"]""",
            Assert.Single(log, line => line.Contains("add keys", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Known_keys_outlast_a_failing_issuer_and_a_restart_and_the_doctor_reports_it()
    {
        var (token, root) = (issuer.Token(), await served.Node.Users.LoginAsync("root", "pw"));
        Assert.DoesNotContain("issuer_keys", await GetAsync(root, "/doctor"), StringComparison.Ordinal);
        issuer.Rotate();
        var keys = issuer.Keys;
        issuer.Keys = """{"error":"sealed"}""";
        time.Advance(TimeSpan.FromMinutes(1));
        await Poll.UntilAsync(async () => (await GetAsync(root, "/doctor")).Contains("not a JSON Web Key Set", StringComparison.Ordinal));
        Assert.DoesNotContain(issuer.Url, await GetAsync(token, "/doctor"), StringComparison.Ordinal);

        await served.Node.StopAsync();
        await served.StartAsync(folder);
        await served.Node.WaitUntilReadyAsync();
        await ExpectAsync(Value, token);
        Assert.Contains("cannot read its issuer", await GetAsync(issuer.Token()), StringComparison.Ordinal);
        issuer.Keys = keys;
        await ExpectAsync(Value, issuer.Token());
        await Poll.UntilAsync(async () => !(await GetAsync(issuer.Token(), "/doctor")).Contains("issuer_keys", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Issuers_with_one_URL_are_told_apart_by_their_keys()
    {
        await using var second = await FakeIssuer.StartAsync(time);
        var file = Path.Combine(folder, "keys");
        await File.WriteAllTextAsync(file, second.Keys);
        await TrustAsync("second", new(issuer.Url, "lutra", KeysFile: file));
        await ExpectAsync("\"second:web\"", second.Token($$"""{"iss":"{{issuer.Url}}"}"""), "/console/me");
        await ExpectAsync("\"ci:web\"", issuer.Token(), "/console/me");
    }

    [Fact]
    public async Task A_new_key_works_at_once_if_one_URL_has_two_audiences()
    {
        await TrustAsync("second", new(issuer.Url, "other"));
        issuer.Rotate();
        await ExpectAsync(Value, issuer.Token());
    }

    [Fact]
    public async Task Refreshes_are_shared_and_send_the_current_token_only_to_the_configured_server()
    {
        await using var configured = await FakeIssuer.StartAsync(time);
        configured.KeysUrl = $"{issuer.Url}/keys";
        var set = new KeySet(new(configured.Url, TokenFile: TokenFile), null, time);
        await File.WriteAllTextAsync(TokenFile, "a secret of another kind");
        await set.RefreshAsync();
        Assert.Contains("does not contain a JWT", set.Fault, StringComparison.Ordinal);

        var own = configured.Token();
        await File.WriteAllTextAsync(TokenFile, own);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => set.RefreshAsync()));
        Assert.Single(set.Keys);
        Assert.InRange(configured.Authorizations.Count, 1, 10);
        Assert.Equal($"Bearer {own}", configured.Authorizations.First());
        Assert.Equal("", string.Concat(issuer.Authorizations));
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_token_is_a_password_under_any_name(LutraTransport transport)
    {
        await using var client = Connect(transport, new("root", $"rest:of:name:{issuer.Token()}"));
        await client.PutAsync("a1", "1");
        Assert.NotNull(await client.GetAsync("a1", new ReadOptions(Consistency.Local)));
        Assert.Equal(LutraError.Denied, (await Assert.ThrowsAsync<LutraException>(() => client.PutAsync("b", "1").AsTask())).Error);
        time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(LutraError.LoginFailed, (await Assert.ThrowsAsync<LutraException>(() => client.PutAsync("a1", "2").AsTask())).Error);
    }

    [Theory]
    [CheckTier]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_watch_and_a_lease_outlast_the_tokens_in_a_file(LutraTransport transport)
    {
        // Streams end by the node's clock, which is the real one.
        var expiry = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 2;
        await File.WriteAllTextAsync(TokenFile, issuer.Token($$"""{"exp":{{expiry}}}"""));
        await using var client = Connect(transport, ClientCredentials.FromTokenFile(TokenFile));
        await client.GrantLeaseAsync(600, lease: 7);
        await File.WriteAllTextAsync(TokenFile, issuer.Token($$"""{"exp":{{expiry + 3600}}}"""));
        await using var watch = client.WatchAsync(new WatchOperation(KeyRange.Prefix("a"u8.ToArray()))).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        await Poll.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() >= expiry);
        time.SetUtcNow(DateTimeOffset.UtcNow);
        var put = await served.Node.PutAsync("a1", "1");
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal((put.Revision, 1), (watch.Current.Revision, watch.Current.Events.Length));
        await client.KeepAliveAsync(7);
    }

    private LutraClient Connect(LutraTransport transport, ClientCredentials credentials) => new(new LutraClientOptions
    {
        Endpoints = [http.BaseAddress!],
        Transport = transport,
        Credentials = credentials,
        Timeout = TimeSpan.FromSeconds(120),
    });

    private async Task TrustAsync(string name, IssuerSettings settings)
    {
        var trusted = new Issuer(name, settings, [new(BindingKind.Subject, "web", ["r"]), new(BindingKind.Group, "ops", ["r"])]);
        await served.Node.Host.Users.ReplaceAsync(new(served.Node.Auth.Revision, [], [], [(name, trusted)]), Caller.Inside, default);
    }

    private async Task ExpectAsync(string words, string token, string path = "/key/a")
    {
        time.Advance(TimeSpan.FromSeconds(1));
        var body = await GetAsync(token, path);
        Assert.True(body.Contains(words, StringComparison.Ordinal), $"Expected '{words}' in {body}");
    }

    private async Task<string> GetAsync(string token, string path = "/key/a")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { Authorization = new("Bearer", token) } };
        using var response = await http.SendAsync(request);
        Assert.NotEqual(HttpStatusCode.InternalServerError, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>The pause between refreshes passes by itself; timeouts and tokens end only when the test says so.</summary>
    private sealed class Clock() : FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000))
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            dueTime.TotalSeconds is > 0 and <= 1
                ? System.CreateTimer(callback, state, dueTime, period)
                : base.CreateTimer(callback, state, dueTime, period);
    }
}
