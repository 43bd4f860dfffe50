using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>
/// Decides whether the other side's certificate is trusted. Every certificate of a trust file is an anchor, whether it is a root or not, as
/// in programs written in Go.
/// </summary>
internal static class CertificateTrust
{
    public const string ServerUse = "1.3.6.1.5.5.7.3.1";
    public const string ClientUse = "1.3.6.1.5.5.7.3.2";

    // Both only say that the chain does not end in a self-signed certificate that is trusted.
    private const X509ChainStatusFlags NoTrustedRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns why the certificate of a client or dialling peer is not trusted, or null.</summary>
    /// <param name="shown">The certificate.</param>
    /// <param name="between">Intermediate certificates that were sent with it.</param>
    /// <param name="trusted">The only trusted CAs.</param>
    public static string? FaultOfClient(X509Certificate2 shown, X509Certificate2Collection between, X509Certificate2Collection trusted) =>
        Fault(shown, between, trusted, ClientUse);

    /// <summary>Creates a chain policy that trusts only these CAs (null: the machine's) and never downloads anything.</summary>
    public static X509ChainPolicy Policy(X509Certificate2Collection? trusted)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (trusted is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(trusted);
        }

        return policy;
    }

    /// <summary>
    /// Returns the check of a server's certificate. It throws <see cref="AuthenticationException"/> with the reason, which a result of false
    /// would hide.
    /// </summary>
    internal static RemoteCertificateValidationCallback CheckServer(X509Certificate2Collection trusted, RevokedCertificates? revoked) => (sender, shown, chain, errors) =>
    {
        var between = chain?.ChainPolicy.ExtraStore ?? [];
        if (shown is not X509Certificate2 certificate)
            throw new AuthenticationException("The server sent no certificate");
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            throw new AuthenticationException($"The server's certificate does not cover {(sender as SslStream)?.TargetHostName}");
        if (errors != SslPolicyErrors.None && FaultOfServer(certificate, between, trusted) is { } fault)
            throw new AuthenticationException($"The server's certificate is not trusted: {fault}");
        return revoked?.FaultOf([certificate, .. between]) is { } reason ? throw new AuthenticationException($"The server's certificate is refused: {reason}") : true;
    };

    internal static string? FaultOfServer(X509Certificate2 shown, X509Certificate2Collection between, X509Certificate2Collection trusted) =>
        Fault(shown, between, trusted, ServerUse);

    /// <summary>The trusted certificates in which the chain could end, judging by their names.</summary>
    internal static IEnumerable<X509Certificate2> AnchorsOf(
        X509Certificate2 shown, X509Certificate2Collection between, X509Certificate2Collection trusted) =>
        trusted.Where(anchor => IsSame(anchor, shown) || between.Prepend(shown).Any(one => IsIssuer(anchor, one)));

    private static string? Fault(X509Certificate2 shown, X509Certificate2Collection between, X509Certificate2Collection trusted, string use)
    {
        string? fault = null;
        foreach (var anchor in AnchorsOf(shown, between, trusted))
        {
            // One at a time: of two CAs with the same name, an old and a new one, only one has the right key.
            fault = FaultBelow(anchor, shown, between, use);
            if (fault is null)
                return null;
        }

        return fault ?? $"no trusted CA issued it (its issuer is {shown.Issuer})";
    }

    private static string? FaultBelow(X509Certificate2 anchor, X509Certificate2 shown, X509Certificate2Collection between, string use)
    {
        // OpenSSL does not check the dates of the last certificate in a chain that has no root.
        if (DateTime.UtcNow > anchor.NotAfter.ToUniversalTime())
            return $"the trusted certificate {anchor.Subject} has expired";
        if (DateTime.UtcNow < anchor.NotBefore.ToUniversalTime())
            return $"the trusted certificate {anchor.Subject} is not valid yet";
        using var chain = new X509Chain { ChainPolicy = Policy([anchor]) };
        chain.ChainPolicy.ExtraStore.AddRange(between);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(use));
        if (chain.Build(shown))
            return null;
        var faults = new List<X509ChainStatus>();
        foreach (var element in chain.ChainElements)
        {
            faults.AddRange(element.ChainElementStatus.Where(status => (status.Status & ~NoTrustedRoot) != 0));
            if (IsSame(element.Certificate, anchor))
                return faults.Count == 0 ? null : TextOf(faults);
        }

        return TextOf(chain.ChainStatus);
    }

    private static string TextOf(IEnumerable<X509ChainStatus> faults) =>
        string.Join(' ', faults.Select(status => status.StatusInformation.Trim()).Distinct(StringComparer.Ordinal));

    private static bool IsIssuer(X509Certificate2 issuer, X509Certificate2 of) => issuer.SubjectName.RawData.AsSpan().SequenceEqual(of.IssuerName.RawData);

    internal static bool IsSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);
}
