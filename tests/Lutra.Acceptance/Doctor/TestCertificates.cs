using Lutra.Tls;

namespace Lutra.Acceptance.Doctor;

internal static class TestCertificates
{
    /// <summary>Writes <c>PATH.crt</c> for clients and servers on this machine, with <c>PATH.key</c> and <c>PATH.ca</c>.</summary>
    public static void Issue(CertificateAuthority ca, string path, int days, int ageDays = 0, string host = "127.0.0.1")
    {
        var (certificate, key) = ca.Issue(
            "node", [host], isServer: true, isClient: true, DateTimeOffset.UtcNow.AddDays(-ageDays), TimeSpan.FromDays(days));
        File.WriteAllText($"{path}.crt", certificate);
        File.WriteAllText($"{path}.key", key);
        File.WriteAllText($"{path}.ca", ca.CertificatePem);
    }
}
