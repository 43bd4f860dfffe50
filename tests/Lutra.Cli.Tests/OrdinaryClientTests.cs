using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Tests.BadInput;
using Lutra.Server;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Cli.Tests;

/// <summary>A company's chain of a root, a middle CA and an issuing CA, as clients judge it that trust only the root.</summary>
public sealed class OrdinaryClientTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly ClusterDirectory cluster = new();
    private readonly ECDsa rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ECDsa middleKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ECDsa issuingKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose() => Array.ForEach<IDisposable>([cluster, rootKey, middleKey, issuingKey], each => each.Dispose());

    [Theory]
    [InlineData("expired")]
    [InlineData("missing")]
    [InlineData("last")]
    [InlineData("not signing")]
    [InlineData("for clients")]
    [InlineData("future")]
    public async Task A_CA_whose_certificates_would_be_refused_issues_none(string fault)
    {
        await cluster.InitAsync("db1");
        PlaceChain(fault == "missing" ? "" : Middle(fault));
        await cluster.RefusesAsync("server-ca.crt cannot issue");
    }

    // Python 3.13 and "openssl verify -x509_strict" refuse each of these.
    [Theory]
    [InlineData("Root", "keyUsage")]
    [InlineData("Middle", "keyUsage")]
    [InlineData("Issuing", "keyUsage")]
    [InlineData("Root", "basicConstraints")]
    [InlineData("Issuing", "subjectKeyIdentifier")]
    [InlineData("Middle", "authorityKeyIdentifier")]
    public async Task A_CA_that_lacks_an_extension_issues_none(string name, string extension)
    {
        await cluster.InitAsync("db1");
        PlaceChain(Middle(name == "Middle" ? extension : ""), name == "Issuing" ? extension : "", name == "Root" ? extension : "");
        await cluster.RefusesAsync($"CN={name} must be reissued with the extension {extension}");
    }

    [Fact]
    public async Task A_CA_that_is_in_use_renews_and_adds_machines_although_it_lacks_an_extension()
    {
        await cluster.InitAsync("db1");
        PlaceChain(Middle(""));
        Assert.Contains("and so do the nodes' certificates", Unwrapped(await cluster.InitAsync("--days", "3000")));

        PlaceChain(Middle(""), rootFault: "keyUsage");
        Assert.Contains("CN=Root must be reissued", Unwrapped(await cluster.InitAsync()));
        await cluster.InitAsync("db2");

        static string Unwrapped(CommandRun run) => (run.Output + run.Errors).ReplaceLineEndings(" ");
    }

    [Fact]
    public async Task Of_an_expired_CA_and_its_renewal_the_renewal_is_sent()
    {
        await cluster.InitAsync("db1");
        PlaceChain(Middle("expired") + Middle(""));
        await cluster.InitAsync();
        Assert.All(CertificateFile.All(cluster.In("db1/credentials/server.crt")), sent => Assert.True(sent.NotAfter > Now));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Init_and_doctor_refuse_a_certificate_without_its_intermediates(bool hasThem)
    {
        await cluster.InitAsync("localhost");
        PlaceChain(Middle(""));
        await cluster.InitAsync();
        File.Delete(cluster.In("server-ca.key"));
        var file = cluster.In("localhost/credentials/server.crt");
        if (!hasThem)
            await File.WriteAllTextAsync(file, CertificateFile.Leaf(file)!.ExportCertificatePem());
        await using var node = await LutraNode.StartInMemoryAsync();
        var tls = new ServerTlsOptions { Files = new TlsFiles(file, Path.ChangeExtension(file, "key"), null) };
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0", Tls = tls });

        var client = new ClientTlsOptions { Files = new TlsFiles(null, null, cluster.In("server-ca.crt")) };
        var findings = await ServedCertificates.CheckAsync([$"{server.Address}"], client, TimeSpan.FromMinutes(1), CancellationToken.None);
        Assert.Equal(hasThem ? [] : ["certificate_refused"], findings.Select(finding => finding.Code));
        var (exitCode, output) = await LutraProcess.RunAsync("init", $"--dir={cluster.In("")}");
        Assert.Equal((hasThem, hasThem), (exitCode == 0, !output.Contains("Clients refuse", StringComparison.Ordinal)));
    }

    private static string Ca(string name, ECDsa key, string issuer, ECDsa signer, string fault = "")
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, fault == "last", 0, fault != "basicConstraints"));
        var usage = fault == "not signing" ? X509KeyUsageFlags.CrlSign : X509KeyUsageFlags.KeyCertSign;
        if (fault != "keyUsage")
            request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, true));
        if (fault != "subjectKeyIdentifier")
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        var signerId = new X509SubjectKeyIdentifierExtension(new PublicKey(signer), false);
        if (fault != "authorityKeyIdentifier")
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(signerId));
        if (fault == "for clients")
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], false));
        using var made = request.Create(
            new X500DistinguishedName($"CN={issuer}"), X509SignatureGenerator.CreateForECDsa(signer),
            Now.AddDays(fault == "future" ? 1 : -9), Now.AddDays(fault == "expired" ? -1 : 900), [1, (byte)fault.Length]);
        return made.ExportCertificatePem() + "\n";
    }

    private string Middle(string fault) => Ca("Middle", middleKey, "Root", rootKey, fault);

    private void PlaceChain(string middle, string issuingFault = "", string rootFault = "")
    {
        var root = Ca("Root", rootKey, "Root", rootKey, rootFault);
        cluster.Write("server-ca.crt", Ca("Issuing", issuingKey, "Middle", middleKey, issuingFault) + middle + root);
        cluster.Write("server-ca.key", issuingKey.ExportPkcs8PrivateKeyPem());
    }
}
