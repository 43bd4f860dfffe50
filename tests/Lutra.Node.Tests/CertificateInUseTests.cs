using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Tls;

namespace Lutra.Node.Tests;

/// <summary>Which certificates a node reports to <c>lutra doctor</c>.</summary>
public sealed class CertificateInUseTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly string directory = Directory.CreateTempSubdirectory("lutra-certificates-").FullName;
    private readonly HurriedTime time = new();

    private TlsFiles Files =>
        new(Path.Combine(directory, "own.crt"), Path.Combine(directory, "own.key"), Path.Combine(directory, "ca.crt"));

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void During_a_rotation_the_ca_that_issued_the_certificate_counts()
    {
        using var old = CertificateAuthority.Create("ca", Now, TimeSpan.FromDays(10));
        using var successor = CertificateAuthority.Create("ca", Now, TimeSpan.FromDays(100));
        using var clients = CertificateAuthority.Create("clients", Now, TimeSpan.FromDays(20));
        File.WriteAllText(Files.TrustedCaFile!, old.CertificatePem + successor.CertificatePem + clients.CertificatePem);
        Issue(old, days: 5);
        var credentials = Credentials.Open(Files, time, _ => { });
        Assert.Equal(["Own 5", "Ca 10", "OtherCa 20"], InUse(credentials));

        Issue(successor, days: 50);
        Assert.Equal(["Own 50", "Ca 100", "OtherCa 20"], InUse(credentials));
    }

    [Theory]
    [InlineData(CertificateInUse.PeerCaName, true)]
    [InlineData("Company", false)]
    public void The_rounds_of_a_rotation_are_told_apart_for_the_ca_of_lutra(string name, bool isReported)
    {
        using var old = CertificateAuthority.Create(name, Now.AddDays(-1), TimeSpan.FromDays(100));
        using var successor = CertificateAuthority.Create(name, Now, TimeSpan.FromDays(10));
        File.WriteAllText(Files.TrustedCaFile!, successor.CertificatePem + old.CertificatePem);
        Issue(old, days: 5);
        var credentials = Credentials.Open(Files, time, _ => { });
        Assert.Equal((false, isReported), Namesakes());

        Issue(successor, days: 5);
        Assert.Equal((isReported, false), Namesakes());

        File.WriteAllText(Files.TrustedCaFile!, successor.CertificatePem + successor.CertificatePem);
        Assert.Equal((false, false), Namesakes());

        (bool, bool) Namesakes() => CertificateInUse.Of(credentials).Where(one => one.Kind == CertificateKind.Ca)
            .Select(ca => (ca.HasPredecessor, ca.HasSuccessor)).Single();
    }

    [Fact]
    public void A_renewal_that_cannot_be_loaded_does_not_count_and_is_reported()
    {
        using var ca = CertificateAuthority.Create("ca", Now, TimeSpan.FromDays(100));
        File.WriteAllText(Files.TrustedCaFile!, ca.CertificatePem);
        Issue(ca, days: 5);
        var credentials = Credentials.Open(Files, time, _ => { });
        var oldKey = File.ReadAllText(Files.KeyFile!);
        Issue(ca, days: 50);
        File.WriteAllText(Files.KeyFile!, oldKey);
        Assert.Equal(["Own 5", "Ca 100"], InUse(credentials));
        Assert.Contains("is not the private key", credentials.ReloadFault, StringComparison.Ordinal);

        Issue(ca, days: 50);
        Assert.Equal(["Own 50", "Ca 100"], InUse(credentials));
        Assert.Null(credentials.ReloadFault);
    }

    [Fact]
    public void An_expired_intermediate_is_listed()
    {
        using var root = Authority("root", issuer: null, days: 100);
        using var between = Authority("between", root, days: -1);
        using var leaf = Authority("leaf", between, days: 50);
        using var key = leaf.GetECDsaPrivateKey()!;
        File.WriteAllText(Files.TrustedCaFile!, root.ExportCertificatePem());
        File.WriteAllText(Files.CertificateFile!, $"{leaf.ExportCertificatePem()}\n{between.ExportCertificatePem()}");
        File.WriteAllText(Files.KeyFile!, key.ExportPkcs8PrivateKeyPem());

        Assert.Equal(["Own 50", "Intermediate -1", "Ca 100"], InUse(Credentials.Open(Files, time, _ => { })));
    }

    private static X509Certificate2 Authority(string name, X509Certificate2? issuer, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var signer = X509SignatureGenerator.CreateForECDsa(issuerKey ?? key);
        using var issued = request.Create(issuer?.SubjectName ?? request.SubjectName, signer, Now.AddDays(-9), Now.AddDays(days), [1]);
        return issued.CopyWithPrivateKey(key);
    }

    private void Issue(CertificateAuthority ca, int days)
    {
        var (certificate, key) = ca.Issue("node", ["localhost"], isServer: true, isClient: true, Now, TimeSpan.FromDays(days));
        File.WriteAllText(Files.CertificateFile!, certificate);
        File.WriteAllText(Files.KeyFile!, key);
    }

    private static string[] InUse(Credentials credentials) =>
        [.. CertificateInUse.Of(credentials).Select(one => $"{one.Kind} {Math.Round((one.End - Now).TotalDays)}")];

    /// <summary>A second passes with each reading, so the files are checked every time.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        private long seconds;

        public override long GetTimestamp() => ++seconds * TimestampFrequency;
    }
}
