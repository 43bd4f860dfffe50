using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Tests.BadInput;
using Lutra.Tls;

namespace Lutra.Cli.Tests;

/// <summary><c>lutra init</c> and <c>lutra cert init</c> with CAs and certificates that they have not made.</summary>
public sealed class CompanyCaTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly ClusterDirectory cluster = new();
    private readonly CertificateAuthority company = CertificateAuthority.Create("Company", Now, TimeSpan.FromDays(900));

    public void Dispose()
    {
        cluster.Dispose();
        company.Dispose();
    }

    [Theory]
    [InlineData("server")]
    [InlineData("company")]
    public async Task A_renewal_keeps_a_certificate_of_the_company_and_names_its_expiry(string name)
    {
        await cluster.InitAsync("db1,lutra.example", "db2");
        var placed = Place($"db1/credentials/{name}", "*.example");
        var settings = await File.ReadAllTextAsync(cluster.In("db1/lutra.conf"));
        cluster.Write("db1/lutra.conf", settings.Replace("/server.", $"/{name}.", StringComparison.Ordinal));

        var run = await cluster.InitAsync();

        Assert.Subset(cluster.Contents().ToHashSet(), placed);
        var note = FormattableString.Invariant($"because CN=Company issued it. It expires on {Now.AddDays(90):yyyy-MM-dd}");
        Assert.Contains($"{name}.crt was kept, {note}", run.Output, StringComparison.Ordinal);
        Assert.Contains("node 1, partly renewed", run.Output, StringComparison.Ordinal);
        Assert.Equal(["db1", "lutra.example"], HostNames.In(cluster.In("db1/credentials/peer.crt"))!.Except(HostNames.Loopback));
        Assert.Contains("db3 still needs", (await cluster.InitAsync("db3")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renewal_keeps_a_certificate_that_it_cannot_read_and_its_key()
    {
        await cluster.InitAsync("db1");
        cluster.Write("db1/credentials/server.crt", "-----BEGIN PKCS7-----\nAAAA\n-----END PKCS7-----\n");
        cluster.Write("db1/credentials/server.key", company.KeyPem);

        var run = await cluster.InitAsync();

        Assert.Contains("server.crt was kept, but is no certificate", run.Output, StringComparison.Ordinal);
        Assert.Equal(company.KeyPem, await File.ReadAllTextAsync(cluster.In("db1/credentials/server.key")));
    }

    [Fact]
    public async Task A_client_may_have_the_name_of_a_company_CA_that_is_not_there()
    {
        string[] command = ["cert", "init", "1=db1", "--client=server-ca", "--dir", cluster.In("")];
        await CommandRun.OfAsync(command);

        var renewal = await CommandRun.OfAsync(command);

        Assert.Contains("server-ca.crt", renewal.Output, StringComparison.Ordinal);
        Assert.Equal("CN=Lutra CA", cluster.Certificate("1.crt").Issuer);
    }

    [Fact]
    public async Task Cert_init_keeps_the_certificates_of_the_company_and_names_the_clients_that_it_does_not_renew()
    {
        await CommandRun.OfAsync(["cert", "init", "1=db1", "--client=alice", "--dir", cluster.In("")]);
        HashSet<(string, string)> placed = [.. Place("1", "db1"), .. Place("client")];

        var run = await CommandRun.OfAsync(["cert", "init", "--dir", cluster.In("")]);

        Assert.Subset(cluster.Contents().ToHashSet(), placed);
        Assert.Contains("1.crt was kept", run.Output, StringComparison.Ordinal);
        Assert.Contains("To renew it, add --client alice", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task An_intermediate_issues_and_renews_the_server_certificates_and_no_node_trusts_it(bool isRsa, bool isLimited)
    {
        PlaceIntermediate("server-ca", isRsa, isLimited);
        await cluster.InitAsync("db1.example");
        var first = cluster.Certificate("db1.example/credentials/server.crt");

        await cluster.InitAsync();

        var sent = CertificateFile.All(cluster.In("db1.example/credentials/server.crt"));
        Assert.NotEqual(first, sent[0]);
        Assert.Null(CertificateTrust.FaultOfServer(sent[0], sent, [X509Certificate2.CreateFromPem(company.CertificatePem)]));
        foreach (var trusted in Authorities.Own.Select(name => CertificateFile.All(cluster.In($"db1.example/credentials/{name}.crt"))))
            Assert.StartsWith("CN=Lutra", Assert.Single(trusted).Subject, StringComparison.Ordinal);
        Assert.Contains("/server-ca.crt", await File.ReadAllTextAsync(cluster.In("env")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_the_CA_may_not_issue_is_refused()
    {
        PlaceIntermediate("server-ca", isRsa: false, isLimited: true);
        await cluster.InitAsync("db1.example");
        await cluster.RefusesAsync("cannot issue a certificate for db2.elsewhere", "db2.elsewhere");
    }

    [Fact]
    public async Task A_CA_of_the_company_that_also_decides_about_users_works_with_a_warning()
    {
        PlaceIntermediate("ca", isRsa: true, isLimited: false);
        await cluster.InitAsync("db1");

        var run = await cluster.InitAsync();

        Assert.Contains("node 1, renewed", run.Output, StringComparison.Ordinal);
        Assert.Contains("even root", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_is_not_the_CAs_is_refused_before_anything_is_written()
    {
        PlaceIntermediate("server-ca", isRsa: false, isLimited: false);
        cluster.Write("server-ca.key", company.KeyPem);
        await cluster.RefusesAsync("must be its unencrypted key", "db1");
    }

    private HashSet<(string, string)> Place(string path, params string[] hosts)
    {
        var (certificate, key) = company.Issue("theirs", hosts, isServer: true, isClient: true, Now, TimeSpan.FromDays(90));
        cluster.Write($"{path}.crt", certificate);
        cluster.Write($"{path}.key", key);
        return [($"{path}.crt", certificate), ($"{path}.key", key)];
    }

    /// <param name="isLimited">It may issue certificates only for names below "example".</param>
    private void PlaceIntermediate(string name, bool isRsa, bool isLimited)
    {
        using AsymmetricAlgorithm key = isRsa ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP384);
        var request = new CertificateRequest(new X500DistinguishedName("CN=Issuing"), new PublicKey(key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        if (isLimited)
        {
            var permitted = new AsnWriter(AsnEncodingRules.DER);
            using (permitted.PushSequence())
            using (permitted.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
            using (permitted.PushSequence())
                permitted.WriteCharacterString(UniversalTagNumber.IA5String, "example", new Asn1Tag(TagClass.ContextSpecific, 2));
            request.CertificateExtensions.Add(new X509Extension("2.5.29.30", permitted.Encode(), critical: true));
        }

        using var root = X509Certificate2.CreateFromPem(company.CertificatePem, company.KeyPem);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(root, true, false));
        using var rootKey = root.GetECDsaPrivateKey()!;
        using var issued = request.Create(root.SubjectName, X509SignatureGenerator.CreateForECDsa(rootKey), Now, Now.AddDays(800), [1]);
        cluster.Write($"{name}.crt", $"{issued.ExportCertificatePem()}\n{company.CertificatePem}");
        cluster.Write($"{name}.key", key.ExportPkcs8PrivateKeyPem());
    }
}
