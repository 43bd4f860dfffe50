using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>
/// The open connections of a server's clients, each with the certificate that it was shown. A client that has missed a new CA keeps working
/// until it connects again, so nothing else reveals it. Thread-safe.
/// </summary>
internal sealed class TlsConnections
{
    private const string AuthorityKey = "2.5.29.35";

    private readonly ConcurrentDictionary<object, (X509Certificate2 Shown, string Host)> open = new();

    public void Add(object connection, X509Certificate2 shown, string host) => open[connection] = (shown, host);

    public void Remove(object connection) => open.TryRemove(connection, out _);

    /// <summary>The remote host of each connection that was opened under a certificate of another CA than this one's.</summary>
    public string[] OpenedUnderOtherCa(X509Certificate2 current) =>
    [
        .. open.Values.GroupBy(each => each.Shown, each => each.Host)
            .Where(same => IssuerOf(same.Key) != IssuerOf(current)).SelectMany(same => same),
    ];

    // The successor of a CA often has its name.
    private static (string Name, string Key) IssuerOf(X509Certificate2 certificate) =>
        (certificate.Issuer, Convert.ToHexString(certificate.Extensions[AuthorityKey]?.RawData ?? []));
}
