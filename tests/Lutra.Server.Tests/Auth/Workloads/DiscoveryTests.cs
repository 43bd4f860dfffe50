using System.Security.Cryptography.X509Certificates;
using Lutra.Keyspace.Model;
using Lutra.Server.Calls.Auth.Workloads;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Auth.Workloads;

/// <summary>Which keys a node accepts from an issuer's OpenID Connect discovery document.</summary>
public sealed class DiscoveryTests : IAsyncLifetime
{
    private const string NotHttps = "Its jwks_uri is not an https URL.";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-discovery-").FullName;
    private X509Certificate2 certificate = null!;
    private FakeIssuer secure = null!;
    private FakeIssuer cleartext = null!;

    private string CaFile => Path.Combine(folder, "ca.crt");

    public async ValueTask InitializeAsync()
    {
        using var ca = new TestIssuer("ca");
        await File.WriteAllTextAsync(CaFile, ca.Pem);

        // Windows serves TLS only with a key that was imported.
        using var issued = ca.Issue("issuer", alias: "issuer");
        certificate = X509CertificateLoader.LoadPkcs12(issued.Export(X509ContentType.Pkcs12), password: null);
        secure = await FakeIssuer.StartAsync(TimeProvider.System, certificate);
        cleartext = await FakeIssuer.StartAsync(TimeProvider.System);
    }

    public async ValueTask DisposeAsync()
    {
        await secure.DisposeAsync();
        await cleartext.DisposeAsync();
        certificate.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Keys_are_read_over_https_only_from_a_trusted_server()
    {
        Assert.Equal(secure.Keys, await KeySource.ReadAsync(new(secure.Url, CaFile: CaFile)));
        var untrusted = await Assert.ThrowsAsync<HttpRequestException>(() => KeySource.ReadAsync(new(secure.Url)));
        Assert.Equal(HttpRequestError.SecureConnectionError, untrusted.HttpRequestError);
    }

    [Fact]
    public async Task The_document_of_another_issuer_is_refused() => Assert.Equal(
        $"It describes the issuer '{cleartext.Url}', not '{cleartext.Url}/tenant'.", await RefusalAsync(new($"{cleartext.Url}/tenant")));

    [Fact]
    public async Task An_https_issuer_may_not_name_cleartext_keys_even_on_loopback()
    {
        secure.KeysUrl = $"{cleartext.Url}/keys";
        Assert.Equal(NotHttps, await RefusalAsync(new(secure.Url, CaFile: CaFile)));
        Assert.Empty(cleartext.Authorizations);
    }

    [Fact]
    public async Task Cleartext_keys_must_be_on_loopback()
    {
        Assert.Equal(cleartext.Keys, await KeySource.ReadAsync(new(cleartext.Url)));

        // This is not a loopback address, but a request to it could reach only the test's own server.
        cleartext.KeysUrl = $"http://0.0.0.0:{new Uri(cleartext.Url).Port}/keys";
        Assert.Equal(NotHttps, await RefusalAsync(new(cleartext.Url)));
    }

    [Fact]
    public async Task A_relative_jwks_uri_is_refused()
    {
        cleartext.KeysUrl = "keys";
        Assert.Equal(NotHttps, await RefusalAsync(new(cleartext.Url)));
    }

    [Fact]
    public async Task A_configured_URL_of_the_keys_replaces_discovery()
    {
        Assert.Equal(cleartext.Keys, await KeySource.ReadAsync(new(secure.Url, KeysUrl: $"{cleartext.Url}/keys")));
        Assert.Empty(secure.Authorizations);
    }

    [Fact]
    public async Task The_nodes_token_is_also_sent_for_keys_on_the_same_server()
    {
        var token = secure.Token();
        var file = Path.Combine(folder, "token");
        await File.WriteAllTextAsync(file, token);
        await KeySource.ReadAsync(new(secure.Url, CaFile: CaFile, TokenFile: file));
        Assert.Equal([$"Bearer {token}", $"Bearer {token}"], secure.Authorizations);
    }

    private static async Task<string> RefusalAsync(IssuerSettings issuer) =>
        (await Assert.ThrowsAsync<IOException>(() => KeySource.ReadAsync(issuer))).Message;
}
