using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>The certificate of the other side of an open connection, which may lose the trust that it had at the handshake.</summary>
internal sealed class AcceptedCertificate
{
    // Encoded, because the connection disposes of its certificates, and parsed ones are several times as large.
    private readonly byte[][] chain;
    private readonly Func<LoadedCredentials> current;
    private LoadedCredentials checkedWith;
    private DateTimeOffset nextExpiry;

    /// <param name="accepted">The credentials that were used in the handshake.</param>
    /// <param name="current">Returns the same object until the files change.</param>
    public AcceptedCertificate(
        X509Certificate2 shown, X509Certificate2Collection between, LoadedCredentials accepted, Func<LoadedCredentials> current)
    {
        (chain, checkedWith, this.current) = ([shown.RawData, .. between.Select(one => one.RawData)], accepted, current);
        nextExpiry = NextExpiry(shown, between, DateTimeOffset.UtcNow);
    }

    public bool IsServer { get; init; }

    /// <summary>False for peers, so that a forgotten renewal does not stop a running cluster.</summary>
    public bool EndsAtExpiry { get; init; }

    /// <summary>Returns why it is no longer trusted, or null. Not thread-safe.</summary>
    public string? Check()
    {
        var (loaded, now) = (current(), DateTimeOffset.UtcNow);
        var mayHaveExpired = EndsAtExpiry && now >= nextExpiry;
        if (ReferenceEquals(loaded, checkedWith) && !mayHaveExpired)
            return null;

        var all = Array.ConvertAll(chain, encoded => X509CertificateLoader.LoadCertificate(encoded));
        var (shown, between, trusted) = (all[0], new X509Certificate2Collection(all[1..]), loaded.Trusted!);
        var fault = loaded.Revoked?.FaultOf(all);
        if (mayHaveExpired || !AnchorsOf(shown, between).All(anchor => trusted.Any(ca => CertificateTrust.IsSame(ca, anchor))))
        {
            fault ??= IsServer
                ? CertificateTrust.FaultOfServer(shown, between, trusted)
                : CertificateTrust.FaultOfClient(shown, between, trusted);
        }

        checkedWith = loaded;
        nextExpiry = NextExpiry(shown, between, now);
        Array.ForEach(all, one => one.Dispose());
        return fault;
    }

    private IEnumerable<X509Certificate2> AnchorsOf(X509Certificate2 shown, X509Certificate2Collection between) =>
        CertificateTrust.AnchorsOf(shown, between, checkedWith.Trusted!);

    // A certificate is valid through its last second. Those that have expired already are not needed for the chain.
    private DateTimeOffset NextExpiry(X509Certificate2 shown, X509Certificate2Collection between, DateTimeOffset now) =>
        AnchorsOf(shown, between).Concat(between).Select(one => one.NotAfter.ToUniversalTime()).Where(end => end > now.AddSeconds(-1))
            .Append(shown.NotAfter.ToUniversalTime()).Min();
}
