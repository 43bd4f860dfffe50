using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Lutra.Keyspace.Model;

namespace Lutra.Server.Transport.Tls;

/// <summary>Reads the identity in an X.509 SVID: the only URI among the alternative names of a certificate that is no CA.</summary>
internal static class SpiffeId
{
    private const string Scheme = IssuerSettings.SpiffeScheme;

    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <returns>Null if the certificate is no SVID.</returns>
    public static string? Of(X509Certificate2 certificate)
    {
        if (certificate.Extensions["2.5.29.17"] is not { } alternatives
            || certificate.Extensions.Any(extension => extension is X509BasicConstraintsExtension { CertificateAuthority: true }))
            return null;
        var uris = new List<string>();
        try
        {
            for (var names = new AsnReader(alternatives.RawData, AsnEncodingRules.DER).ReadSequence(); names.HasData;)
            {
                if (names.PeekTag() == UriTag)
                    uris.Add(names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag));
                else
                    names.ReadEncodedValue();
            }
        }
        catch (AsnContentException)
        {
            return null;
        }

        return uris is [var id] && IsValid(id) ? id : null;
    }

    /// <summary>The scheme and the trust domain of a valid ID.</summary>
    public static string TrustDomainOf(string id) => id[..id.IndexOf('/', Scheme.Length)];

    // Bindings match prefixes, which a relative segment or an escape could leave.
    private static bool IsValid(string id) => id.StartsWith(Scheme, StringComparison.Ordinal)
        && id[Scheme.Length..].Split('/') is { Length: > 1 } parts
        && parts.All(part => part is not ("" or "." or "..") && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'));
}
