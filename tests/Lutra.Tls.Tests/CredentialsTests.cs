using System.IO.Pipes;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Lutra.Tls.Tests;

/// <summary>Files with certificates and keys: read, read again, and refused.</summary>
public sealed class CredentialsTests : IDisposable
{
    // Made with openssl, because .NET cannot use such keys. They are valid for 100 years.
    private const string Ed25519Certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBQDCB86ADAgECAhR9rMqk5ForG16rBhBrX2C71cbjDjAFBgMrZXAwFTETMBEG
        A1UEAwwKRWQyNTUxOSBDQTAgFw0yNjEyMjIyMjIxMjNaGA8yMTI2MTEyODIyMjEy
        M1owFTETMBEGA1UEAwwKRWQyNTUxOSBDQTAqMAUGAytlcAMhAGPCpl0w4K7EUfvS
        YfubrhEqelZv8FXLXJFA/HzT05Ioo1MwUTAdBgNVHQ4EFgQU1wCm1qD+gwWSt/iP
        zBDYXfbq6UMwHwYDVR0jBBgwFoAU1wCm1qD+gwWSt/iPzBDYXfbq6UMwDwYDVR0T
        AQH/BAUwAwEB/zAFBgMrZXADQQBlCP3M1FaSZgNFwM4ZHN8xeZXSQk9WtiltOQMf
        D91jZtbo94Hjl39z54cjcfrISxTlXO/w9ppcxEKdWLxUkOkL
        -----END CERTIFICATE-----
        """;

    private const string Ed25519Key = """
        -----BEGIN PRIVATE KEY-----
        MC4CAQAwBQYDK2VwBCIEIGfEy4DUZds1CiMzxorv03yacgYFw/Wd0XbzzBW1FMUe
        -----END PRIVATE KEY-----
        """;

    private const string IssuedByEd25519 = """
        -----BEGIN CERTIFICATE-----
        MIIBlDCCAUagAwIBAgIUJvmXuB7o2EbQ/p03Xnoq9xiXpKkwBQYDK2VwMBUxEzAR
        BgNVBAMMCkVkMjU1MTkgQ0EwIBcNMjYxMjIyMjIyMTIzWhgPMjEyNjExMjcyMjIx
        MjNaMA8xDTALBgNVBAMMBG5vZGUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARO
        qcl87YbtC+M5wKetHfhexmCoVw8mCUeN2lrgqu8vgJV9y781XCcC/JfpFMhm57tU
        txhM85UDOf01AIPq3jiPo30wezAaBgNVHREEEzARgglsb2NhbGhvc3SHBH8AAAEw
        HQYDVR0lBBYwFAYIKwYBBQUHAwEGCCsGAQUFBwMCMB0GA1UdDgQWBBR58atOdNoO
        sPRUw70fdZHXguDnZzAfBgNVHSMEGDAWgBTXAKbWoP6DBZK3+I/MENhd9urpQzAF
        BgMrZXADQQBrRBg2e/8xV5P0xRxTl2SI7OvXjd7co+KXh1FCx09AhU/4C66L47KN
        AiME95CKOxAe3MnDWh5ilau8vGGSjLoJ
        -----END CERTIFICATE-----
        """;

    private readonly TestCertificates certificates = new();
    private readonly StandingTime time = new();
    private readonly List<string> told = [];

    public void Dispose() => certificates.Dispose();

    [Fact]
    public void Changed_files_are_reloaded_within_a_second_unless_invalid()
    {
        var files = certificates.Peer("a.example");
        var credentials = Credentials.Open(files, time, told.Add);
        var first = credentials.Current;
        certificates.Peer("b.example");
        Assert.Same(first, credentials.Current);
        time.Now += TimeSpan.FromSeconds(1);
        var second = credentials.Current;
        Assert.NotEqual(first.Own!.TargetCertificate.Thumbprint, second.Own!.TargetCertificate.Thumbprint);

        certificates.Save("peer.key", "garbage");
        time.Now += TimeSpan.FromSeconds(1);
        Assert.Same(second, credentials.Current);
        File.Delete(certificates.PathOf("peer.crt"));
        time.Now += TimeSpan.FromSeconds(1);
        Assert.Same(second, credentials.Current);
        Assert.Equal(3, told.Count);

        certificates.Peer("c.example");
        time.Now += TimeSpan.FromSeconds(1);
        Assert.NotSame(second, credentials.Current);
    }

    [Fact]
    public void A_pipe_is_read_once_and_each_change_of_the_other_files_is_logged()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "There is no /dev/fd.");
        var files = certificates.Peer("a.example");
        var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        using var reader = writer.ClientSafePipeHandle;
        using (writer)
            writer.Write(File.ReadAllBytes(files.TrustedCaFile!));
        var credentials = Credentials.Open(files with { TrustedCaFile = $"/dev/fd/{reader.DangerousGetHandle()}" }, time, told.Add);
        for (var renewals = 1; renewals <= 2; renewals++)
        {
            var before = credentials.Current;
            certificates.Peer("a.example");
            time.Now += TimeSpan.FromSeconds(1);
            Assert.NotSame(before, credentials.Current);
            Assert.Equal(renewals, told.Count);
        }
    }

    [Theory]
    [InlineData("", "has 0 certificates")]
    [InlineData("garbage", "has 0 certificates")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "invalid certificate")]
    public void An_unreadable_certificate_is_refused_by_file_name(string text, string fault)
    {
        var files = certificates.Peer("a.example");
        certificates.Save("peer.crt", text);
        var refusal = Assert.Throws<TlsException>(() => Credentials.Open(files, time, told.Add));
        Assert.Contains("peer.crt", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(fault, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_mismatched_key_is_refused()
    {
        var files = certificates.Peer("a.example");
        certificates.Save("peer.key", certificates.Clients.KeyPem);
        Assert.Contains("is not the private key of", Assert.Throws<TlsException>(() => Credentials.Open(files, time, told.Add)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_certificate_may_follow_its_intermediates_and_share_a_file_with_its_key()
    {
        using var root = new TestIssuer("root");
        using var issuing = new TestIssuer("issuing", root);
        using var leaf = issuing.Issue("node");
        var file = certificates.Save("all.pem", $"{leaf.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}\n{issuing.Pem}{leaf.ExportCertificatePem()}\n");
        var own = Credentials.Open(new TlsFiles(file, file, null), time, told.Add).Current.Own!;
        Assert.Equal(leaf.Thumbprint, own.TargetCertificate.Thumbprint);
        Assert.Equal(issuing.Certificate.Thumbprint, Assert.Single(own.IntermediateCertificates).Thumbprint);
    }

    [Fact]
    public void Files_in_DER_form_are_read()
    {
        using var ca = new TestIssuer("ca");
        using var leaf = ca.Issue("node");
        string Save(string name, byte[] bytes)
        {
            File.WriteAllBytes(certificates.PathOf(name), bytes);
            return certificates.PathOf(name);
        }

        var files = new TlsFiles(Save("a.cer", leaf.RawData), Save("a.key", leaf.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey()), Save("ca.cer", ca.Certificate.RawData));
        Assert.Null(Credentials.Open(files, time, told.Add).Current.FaultOfClient(leaf, []));
    }

    [Fact]
    public void An_Ed25519_certificate_is_refused_with_the_kinds_that_work()
    {
        var files = new TlsFiles(certificates.Save("ed.crt", Ed25519Certificate), certificates.Save("ed.key", Ed25519Key), null);
        var refusal = Assert.Throws<TlsException>(() => Credentials.Open(files, time, told.Add)).Message;
        Assert.Contains("Ed25519", refusal, StringComparison.Ordinal);
        Assert.Contains("ECDSA", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void An_Ed25519_CA_is_trusted()
    {
        using var leaf = System.Security.Cryptography.X509Certificates.X509Certificate2.CreateFromPem(IssuedByEd25519);
        var files = new TlsFiles(null, null, certificates.Save("ed.crt", Ed25519Certificate));
        Assert.Null(Credentials.Open(files, time, told.Add).Current.FaultOfClient(leaf, []));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Revoked_certificates_are_refused_as_soon_as_the_list_has_changed(bool isPem)
    {
        using var ca = new TestIssuer("ca");
        using var other = new TestIssuer("other");
        using var kept = ca.Issue("kept");
        using var lost = ca.Issue("lost");
        var list = certificates.PathOf("ca.crl");
        void SaveList() => File.WriteAllBytes(list, isPem ? Encoding.ASCII.GetBytes(PemEncoding.WriteString("X509 CRL", ca.RevocationList())) : ca.RevocationList());
        SaveList();
        var credentials = Credentials.Open(new TlsFiles(null, null, certificates.Save("ca.crt", ca.Pem)) { RevocationListFile = list }, time, told.Add);
        Assert.Null(credentials.Current.FaultOfClient(lost, []));
        ca.Revoke(lost);
        SaveList();
        time.Now += TimeSpan.FromSeconds(1);
        Assert.Contains("was revoked", credentials.Current.FaultOfClient(lost, []), StringComparison.Ordinal);
        Assert.Null(credentials.Current.FaultOfClient(kept, []));
        Assert.Single(told);

        File.WriteAllText(list, "garbage");
        time.Now += TimeSpan.FromSeconds(1);
        Assert.NotNull(credentials.Current.FaultOfClient(lost, []));
    }

    [Theory]
    [InlineData("garbage", "has no revocation list")]
    [InlineData("-----BEGIN X509 CRL-----\nMAA=\n-----END X509 CRL-----\n", "invalid revocation list")]
    public void An_unreadable_revocation_list_is_refused(string text, string fault)
    {
        var files = certificates.Peer("a.example") with { RevocationListFile = certificates.Save("ca.crl", text) };
        Assert.Contains(fault, Assert.Throws<TlsException>(() => Credentials.Open(files, time, told.Add)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_or_oversized_file_is_refused()
    {
        var files = certificates.Peer("a.example");
        Assert.Throws<TlsException>(() => Credentials.Open(files with { TrustedCaFile = certificates.PathOf("nothing") }, time, told.Add));
        certificates.Save("peer-ca.crt", new string('x', (4 * 1024 * 1024) + 1));
        Assert.Contains("larger", Assert.Throws<TlsException>(() => Credentials.Open(files, time, told.Add)).Message, StringComparison.Ordinal);
    }

    private sealed class StandingTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
