using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Tls;

namespace Lutra.Testing;

/// <summary>A CA, and one certificate for all nodes and clients of a cluster. The keys are RSA, as kubeadm's are.</summary>
internal static class ClusterCertificates
{
    public static TlsFiles Write(string folder)
    {
        var (from, until) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(30));
        using var authorityKey = RSA.Create(2048);
        var request = new CertificateRequest("CN=ca", authorityKey, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using var authority = request.CreateSelfSigned(from, until);

        using var key = RSA.Create(2048);
        request = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
        using var node = request.Create(authority, from, until, [1]);

        var files = new TlsFiles($"{folder}/node.crt", $"{folder}/node.key", $"{folder}/ca.crt");
        File.WriteAllText(files.TrustedCaFile!, authority.ExportCertificatePem());
        File.WriteAllText(files.CertificateFile!, node.ExportCertificatePem());
        File.WriteAllText(files.KeyFile!, key.ExportPkcs8PrivateKeyPem());
        return files;
    }
}
