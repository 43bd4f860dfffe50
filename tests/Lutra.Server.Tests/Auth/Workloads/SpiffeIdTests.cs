using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Server.Transport.Tls;

namespace Lutra.Server.Tests.Auth.Workloads;

public sealed class SpiffeIdTests
{
    [Theory]
    [InlineData("spiffe://example.org/ns/shop", false, true)]
    [InlineData("spiffe://example.org/ns/shop", true, false)]
    [InlineData("spiffe://example.org/a spiffe://example.org/b", false, false)]
    [InlineData("spiffe://example.org", false, false)]
    [InlineData("spiffe://example.org:1/a", false, false)]
    [InlineData("spiffe://example.org/a?b", false, false)]
    [InlineData("https://example.org/a", false, false)]
    public void Only_a_leaf_with_one_well_formed_URI_has_an_ID(string uris, bool isCa, bool hasId)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("web");
        foreach (var uri in uris.Split(' '))
            names.AddUri(new Uri(uri));
        var request = new CertificateRequest("CN=web", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddHours(1));
        Assert.Equal(hasId ? uris : null, SpiffeId.Of(certificate));
    }
}
