using Lutra.Tls;

namespace Lutra.Server.Metrics;

/// <summary>For each use and kind of certificate, the one that expires first.</summary>
internal static class CertificateMetrics
{
    public static void Write(MetricsText text, Credentials? server, PeerTls? peers)
    {
        (string[] Labels, CertificateInUse First)[] all =
            [.. Of("server", server is null ? [] : [server]), .. Of("peer", peers?.VerifiedCredentials ?? [])];
        text.Family("lutra_certificate_expiry_timestamp_seconds", MetricKind.Gauge, "When a certificate in use expires.");
        foreach (var (labels, first) in all)
            text.Sample(first.End.ToUnixTimeSeconds(), labels);
        text.Family("lutra_certificate_lifetime_seconds", MetricKind.Gauge, "The whole validity period of that certificate.");
        foreach (var (labels, first) in all)
            text.Sample((first.End - first.Start).TotalSeconds, labels);
    }

    private static IEnumerable<(string[], CertificateInUse)> Of(string use, IEnumerable<Credentials> credentials) =>
        from certificate in credentials.SelectMany(CertificateInUse.Of)
        where certificate.Kind != CertificateKind.OtherCa
        group certificate by MetricsText.NameOf(certificate.Kind) into kind
        select (new[] { "use", use, "kind", kind.Key }, kind.MinBy(one => one.End)!);
}
