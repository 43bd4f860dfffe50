using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>
/// The certificates that revocation lists (RFC 5280, section 5) name, by issuer and serial number. A list's signature and age do not count,
/// as in etcd: whoever can write the file could replace the trusted CAs as well.
/// </summary>
internal sealed class RevokedCertificates
{
    internal const string Label = "X509 CRL";

    private const string OtherIssuer = "2.5.29.29";

    private readonly HashSet<(string Issuer, string Serial)> revoked = [];

    /// <exception cref="TlsException">The text has no list, or an invalid one.</exception>
    internal static RevokedCertificates Parse(string file, string text)
    {
        var all = new RevokedCertificates();
        var lists = 0;
        for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var found); rest = rest[found.Location.End..])
        {
            if (!rest[found.Label].SequenceEqual(Label))
                continue;
            lists++;
            try
            {
                all.Add(Convert.FromBase64String(rest[found.Base64Data].ToString()));
            }
            catch (Exception fault) when (fault is AsnContentException or CryptographicException)
            {
                throw new TlsException($"{file} has an invalid revocation list: {fault.Message}", fault);
            }
        }

        return lists > 0 ? all : throw new TlsException($"{file} has no revocation list (-----BEGIN {Label}-----).");
    }

    /// <summary>Returns why one of these certificates must be refused, or null.</summary>
    internal string? FaultOf(IEnumerable<X509Certificate2> certificates) =>
        certificates.FirstOrDefault(one => revoked.Contains((one.Issuer, Convert.ToHexString(one.SerialNumberBytes.Span)))) is { } found
            ? $"the certificate {found.SerialNumber} of {found.Subject} was revoked"
            : null;

    private void Add(byte[] der)
    {
        var list = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
            list.ReadInteger();
        list.ReadSequence();
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        ReadTime(list);
        if (list.HasData && IsTime(list))
            ReadTime(list);
        if (!list.HasData || list.PeekTag() != Asn1Tag.Sequence)
            return;
        for (var entries = list.ReadSequence(); entries.HasData;)
        {
            var entry = entries.ReadSequence();
            revoked.Add((issuer, Convert.ToHexString(entry.ReadIntegerBytes().Span)));
            ReadTime(entry);
            if (entry.HasData)
                CheckExtensions(entry.ReadSequence());
        }
    }

    private static void CheckExtensions(AsnReader extensions)
    {
        while (extensions.HasData)
        {
            if (extensions.ReadSequence().ReadObjectIdentifier() == OtherIssuer)
                throw new CryptographicException("Indirect CRLs are not supported. Use a separate list for each issuer.");
        }
    }

    private static bool IsTime(AsnReader reader) => reader.PeekTag() == Asn1Tag.UtcTime || reader.PeekTag() == Asn1Tag.GeneralizedTime;

    private static void ReadTime(AsnReader reader)
    {
        if (!IsTime(reader))
            throw new AsnContentException("A date is missing.");
        reader.ReadEncodedValue();
    }
}
