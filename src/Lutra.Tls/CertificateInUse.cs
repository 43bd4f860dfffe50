using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

internal enum CertificateKind
{
    /// <summary>The certificate that this side presents.</summary>
    Own,

    Intermediate,

    /// <summary>The trusted CA that issued this side's certificate. If none did: the trusted CA that expires last.</summary>
    Ca,

    /// <summary>Any other trusted CA, unless a later one has the same name.</summary>
    OtherCa,
}

/// <summary>A certificate that is loaded. It differs from the content of its file while that is invalid.</summary>
internal sealed record CertificateInUse(CertificateKind Kind, string Subject, string File, DateTimeOffset Start, DateTimeOffset End)
{
    /// <summary>The name of the CA of certificates that a node generates for itself.</summary>
    public const string GeneratedCaName = "Lutra --auto-tls";

    /// <summary>The name of the CA that <c>lutra init</c> creates for peers. Its successor has the same name.</summary>
    public const string PeerCaName = "Lutra peer CA";

    /// <summary>It is Lutra's CA for peers, and an older one is still trusted.</summary>
    public bool HasPredecessor { get; private init; }

    /// <summary>It is Lutra's CA for peers, and a newer one is already trusted.</summary>
    public bool HasSuccessor { get; private init; }

    /// <summary>This side's own revocation list names it.</summary>
    public bool IsRevoked { get; private init; }

    public bool IsGenerated { get; private init; }

    /// <inheritdoc cref="CertificateStrength.WeaknessOf"/>
    public string? Weakness { get; private init; }

    public static IEnumerable<CertificateInUse> Of(Credentials credentials)
    {
        var (files, loaded) = (credentials.Files, credentials.Current);
        X509Certificate2[] chain = loaded.Own is { } own ? [own.TargetCertificate, .. own.IntermediateCertificates] : [];
        for (var depth = 0; depth < chain.Length; depth++)
            yield return Describe(depth == 0 ? CertificateKind.Own : CertificateKind.Intermediate, chain[depth], files.CertificateFile!);
        if (loaded.Trusted is not { } trusted)
            yield break;

        X509Certificate2[] latestFirst = [.. trusted.OrderByDescending(ca => ca.NotAfter)];
        var main = latestFirst.FirstOrDefault(ca => chain.Any(issued => HasIssued(ca, issued))) ?? latestFirst[0];
        var namesakes = trusted.Where(ca => ca.Subject == $"CN={PeerCaName}" && ca.Subject == main.Subject && !ca.Equals(main)).ToArray();
        yield return Describe(CertificateKind.Ca, main, files.TrustedCaFile!) with
        {
            HasPredecessor = namesakes.Any(ca => ca.NotBefore <= main.NotBefore),
            HasSuccessor = namesakes.Any(ca => ca.NotBefore > main.NotBefore),
        };
        foreach (var ca in latestFirst.DistinctBy(ca => ca.Subject).Where(ca => ca.Subject != main.Subject))
            yield return Describe(CertificateKind.OtherCa, ca, files.TrustedCaFile!);

        CertificateInUse Describe(CertificateKind kind, X509Certificate2 one, string file) =>
            new(kind, one.Subject, file, one.NotBefore, one.NotAfter)
            {
                IsRevoked = loaded.Revoked?.FaultOf([one]) is not null,
                Weakness = kind == CertificateKind.OtherCa ? null : CertificateStrength.WeaknessOf(one, kind == CertificateKind.Ca),
                IsGenerated = one.Issuer == $"CN={GeneratedCaName}",
            };
    }

    // A CA that was replaced often has the name of its successor, so the key identifiers decide where there are any.
    public static bool HasIssued(X509Certificate2 ca, X509Certificate2 issued) => ca.Subject == issued.Issuer
        && (issued.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is not { } wanted
            || ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is not { } key
            || wanted.Span.SequenceEqual(key.SubjectKeyIdentifierBytes.Span));
}
