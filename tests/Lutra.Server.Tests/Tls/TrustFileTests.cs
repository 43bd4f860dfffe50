using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Client;
using Lutra.Server.Tests.Support;
using Lutra.Server.Tls;
using Lutra.Tls;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Tls;

/// <summary>A server and clients with the files that a company's CA provides.</summary>
public sealed class TrustFileTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-trust-").FullName;
    private readonly TestIssuer root = new("root");
    private readonly TestIssuer issuing;

    public TrustFileTests() => issuing = new TestIssuer("issuing", root);

    public void Dispose()
    {
        root.Dispose();
        issuing.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData("issuing")]
    [InlineData("old issuing")]
    [InlineData("issuing old")]
    public async Task Server_and_client_trust_each_other_by_their_issuing_ca_alone(string bundle)
    {
        using var old = new TestIssuer("issuing", root);
        var trusted = Save("trusted.crt", string.Concat(bundle.Split(' ').Select(name => name == "old" ? old.Pem : issuing.Pem)));
        await using var server = await StartAsync(trusted);
        await using var client = new LutraClient(Options(server, Pair("client", issuing.Issue("client"), trusted)));
        await client.PutAsync("a", "1");
        Assert.NotNull(await client.GetAsync("a"));

        using var stranger = new TestIssuer("issuing");
        await using var other = new LutraClient(Options(server, new TlsFiles(null, null, Save("stranger.crt", stranger.Pem))) with { ConnectTimeout = TimeSpan.FromSeconds(1) });
        var refusal = await Assert.ThrowsAsync<LutraException>(() => other.GetAsync("a").AsTask());
        Assert.Contains("The server's certificate is not trusted", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_is_refused_once_its_certificate_was_revoked()
    {
        using var lost = issuing.Issue("lost");
        using var kept = issuing.Issue("kept");
        var list = Path.Combine(folder, "clients.crl");
        await File.WriteAllBytesAsync(list, issuing.RevocationList());
        await using var server = await StartAsync(Save("trusted.crt", issuing.Pem), list);
        Assert.True(await IsAcceptedAsync(server, lost));
        issuing.Revoke(lost);
        await File.WriteAllBytesAsync(list, issuing.RevocationList());
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (await IsAcceptedAsync(server, lost))
            limit.Token.ThrowIfCancellationRequested();
        Assert.True(await IsAcceptedAsync(server, kept));
    }

    [Fact]
    public void An_expired_issuing_ca_is_not_trusted_but_its_renewal_beside_it_is()
    {
        using var shown = issuing.Issue("client");
        using var expired = root.IssueExpired(issuing);
        Assert.Equal("the trusted certificate CN=issuing has expired", CertificateTrust.FaultOfClient(shown, [], [expired]));
        Assert.NotNull(CertificateTrust.FaultOfServer(shown, [], [expired]));
        Assert.NotNull(CertificateTrust.FaultOfClient(shown, [expired], [root.Certificate]));
        Assert.Null(CertificateTrust.FaultOfClient(shown, [], [expired, issuing.Certificate]));
    }

    [Theory]
    [InlineData(1024, "an RSA key of 1024 bits")]
    [InlineData(2048, null)]
    public void A_weak_key_is_trusted_and_reported(int bits, string? weakness)
    {
        using var key = RSA.Create(bits);
        using var ca = new CertificateRequest("CN=old", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var trust = Credentials.Open(new TlsFiles(null, null, Save("old.crt", ca.ExportCertificatePem())), TimeProvider.System, _ => { });
        Assert.Null(trust.Current.FaultOfClient(ca, []));
        Assert.Equal(weakness, Assert.Single(CertificateInUse.Of(trust)).Weakness);
    }

    [Fact]
    public async Task The_metrics_have_the_lifetime_of_the_certificate()
    {
        var trusted = Save("trusted.crt", issuing.Pem);
        await using var server = await StartAsync(trusted);
        var tls = new ClientTlsOptions { Files = Pair("client", issuing.Issue("client"), trusted) };
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = tls.Load() });
        var metrics = await http.GetStringAsync($"https://localhost:{server.Port}/metrics");
        Assert.Matches("""lutra_certificate_lifetime_seconds\{use="server",kind="own"\} 1728\d\d""", metrics);
    }

    private static async Task<bool> IsAcceptedAsync(RunningServer server, X509Certificate2 shown)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
                ClientCertificateContext = SslStreamCertificateContext.Create(shown, null, offline: true),
            },
        })
        {
            Timeout = TimeSpan.FromMinutes(2),
        };
        try
        {
            return (await http.GetAsync($"https://localhost:{server.Port}/key/a")).StatusCode == System.Net.HttpStatusCode.NotFound;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private Task<RunningServer> StartAsync(string trusted, string? revocationList = null)
    {
        var files = Pair("server", issuing.Issue("server"), trusted) with { RevocationListFile = revocationList };
        return RunningServer.StartAsync(options => options with { Tls = new ServerTlsOptions { Files = files, ClientCertificateRequired = true } });
    }

    private static LutraClientOptions Options(RunningServer server, TlsFiles files) => new()
    {
        Transport = LutraTransport.Rest,
        Endpoints = [new Uri($"https://localhost:{server.Port}")],
        Timeout = TimeSpan.FromMinutes(2),
        Tls = new ClientTlsOptions { Files = files },
    };

    private TlsFiles Pair(string name, X509Certificate2 certificate, string trusted) => new(
        Save($"{name}.crt", certificate.ExportCertificatePem()), Save($"{name}.key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()), trusted);

    private string Save(string name, string text)
    {
        File.WriteAllText(Path.Combine(folder, name), text);
        return Path.Combine(folder, name);
    }
}
