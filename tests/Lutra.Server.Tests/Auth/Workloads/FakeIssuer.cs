using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Tests.Auth.Workloads;

/// <summary>An OpenID Connect issuer on loopback, with one key.</summary>
internal sealed class FakeIssuer : IAsyncDisposable
{
    private readonly WebApplication server;
    private readonly ECDsa key = ECDsa.Create();
    private readonly TimeProvider time;

    private FakeIssuer(TimeProvider time, X509Certificate2? certificate)
    {
        this.time = time;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            if (certificate is not null)
                listen.UseHttps(certificate);
        }));
        server = builder.Build();
        server.Run(RespondAsync);
        Rotate();
    }

    public string Url => server.Urls.First();

    public Guid KeyId { get; private set; }

    /// <summary>The body of /keys.</summary>
    public string Keys { get; set; } = "";

    /// <summary>Replaces /keys in the discovery document.</summary>
    public string? KeysUrl { get; set; }

    /// <summary>The changes to the claims of the tokens that /token and /github issue to anybody.</summary>
    public Func<string> IssuedClaims { get; set; } = () => "{}";

    /// <summary>The header of each request.</summary>
    public ConcurrentQueue<string> Authorizations { get; } = new();

    public static async Task<FakeIssuer> StartAsync(TimeProvider time, X509Certificate2? certificate = null)
    {
        var issuer = new FakeIssuer(time, certificate);
        await issuer.server.StartAsync();
        return issuer;
    }

    public void Rotate()
    {
        key.GenerateKey(ECCurve.NamedCurves.nistP256);
        KeyId = Guid.NewGuid();
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        Keys = $$"""{"keys":[{"kty":"EC","crv":"P-256","kid":"{{KeyId}}","x":"{{x}}","y":"{{y}}"}]}""";
    }

    /// <summary>A token of the subject "web" that lasts ten minutes.</summary>
    /// <param name="changes">Claims to replace, or with null, to remove.</param>
    public string Token(string changes = "{}", string? header = null)
    {
        var claims = new JsonObject
        {
            ["iss"] = Url,
            ["aud"] = "lutra",
            ["sub"] = "web",
            ["exp"] = time.GetUtcNow().ToUnixTimeSeconds() + 600,
        };
        foreach (var (name, value) in JsonNode.Parse(changes)!.AsObject())
        {
            claims.Remove(name);
            if (value is not null)
                claims[name] = value.DeepClone();
        }

        var signed = $"{Part(header ?? $$"""{"alg":"ES256","kid":"{{KeyId}}"}""")}.{Part(claims.ToJsonString())}";
        return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }

    public ValueTask DisposeAsync()
    {
        key.Dispose();
        return server.DisposeAsync();
    }

    private Task RespondAsync(HttpContext http)
    {
        Authorizations.Enqueue(http.Request.Headers.Authorization.ToString());
        if (http.Request is { Path.Value: "/authorize", Query: var query })
        {
            http.Response.Redirect($"{query["redirect_uri"]}?code=1&state={Uri.EscapeDataString(query["state"].ToString())}");
            return Task.CompletedTask;
        }

        http.Response.ContentType = "application/json; charset=utf8";
        return http.Response.WriteAsync(http.Request.Path.Value switch
        {
            "/keys" => Keys,
            "/token" => $$"""{"id_token":"{{Token(IssuedClaims())}}","access_token":"unused","expires_in":600}""",
            "/github" => $$"""{"value":"{{Token(IssuedClaims())}}"}""",
            _ => $$"""
                {"issuer":"{{Url}}","jwks_uri":"{{KeysUrl ?? Url + "/keys"}}","id_token_signing_alg_values_supported":["ES256"],
                 "authorization_endpoint":"{{Url}}/authorize","token_endpoint":"{{Url}}/token"}
                """,
        });
    }

    private static string Part(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}
