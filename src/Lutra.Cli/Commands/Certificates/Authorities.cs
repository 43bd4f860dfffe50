using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Output;
using Lutra.Tls;

namespace Lutra.Cli.Certificates;

/// <summary>
/// The two CAs of a directory: one for clients and one for peers, so that no client can connect as a member. Each is created when it is
/// first needed and never replaced, because running nodes and their clients would not trust the certificates of another.
/// </summary>
/// <remarks>A certificate and its key are named by their common path without the extension.</remarks>
internal sealed class Authorities(string folder, DateTimeOffset now, TimeSpan validity)
{
    public const string ClientCa = "ca";
    public const string PeerCa = "peer-ca";

    private static readonly TimeSpan CaValidity = TimeSpan.FromDays(3650);
    private static readonly string[] Loopback = ["localhost", "127.0.0.1", "::1"];

    /// <summary>Call before anything is written.</summary>
    /// <param name="mustExist">Certificates of both CAs are known to be in use.</param>
    /// <exception cref="IOException">A file of a CA is missing.</exception>
    public void Check(bool mustExist)
    {
        foreach (var name in (string[])[ClientCa, PeerCa])
        {
            string[] files = [Path.Combine(folder, $"{name}.crt"), Path.Combine(folder, $"{name}.key")];
            if (Array.Find(files, file => !File.Exists(file)) is { } missing && (mustExist || files.Any(File.Exists)))
            {
                throw new IOException(
                    $"{missing} is missing. Put it back to keep the existing CA, or use another --dir to create a new one.");
            }
        }
    }

    /// <summary>Writes the two certificates of a node, which also cover loopback.</summary>
    public void IssueNode(string id, IEnumerable<string> hosts, string serverPath, string peerPath)
    {
        string[] covered = [.. hosts.Concat(Loopback).Distinct(StringComparer.OrdinalIgnoreCase)];
        using var ca = Open(ClientCa, "Lutra CA");
        using var peerCa = Open(PeerCa, "Lutra peer CA");
        Save(serverPath, ca.Issue(id, covered, isServer: true, isClient: false, now, validity));
        Save(peerPath, peerCa.Issue(id, covered, isServer: true, isClient: true, now, validity));
    }

    public void IssueClient(string name, string path)
    {
        using var ca = Open(ClientCa, "Lutra CA");
        Save(path, ca.Issue(name, [], isServer: false, isClient: true, now, validity));
    }

    private CertificateAuthority Open(string name, string title)
    {
        var path = Path.Combine(folder, name);
        if (File.Exists($"{path}.crt"))
            return Read($"{path}.crt", $"{path}.key");
        var made = CertificateAuthority.Create(title, now, CaValidity);
        Save(path, (made.CertificatePem, made.KeyPem));
        return made;
    }

    private CertificateAuthority Read(string certificate, string key)
    {
        try
        {
            using var stored = X509Certificate2.CreateFromPem(PemText.Read(certificate, PemText.Certificate));
            if (stored.NotAfter <= now)
                throw new IOException($"{certificate} has expired, and so would its certificates. Use another --dir to create a new CA.");
            return CertificateAuthority.Read(PemText.Read(certificate, PemText.Certificate), PemText.Read(key, PemText.PrivateKey));
        }
        catch (Exception fault) when (fault is ArgumentException or CryptographicException)
        {
            throw new IOException($"{certificate} and {key} are not a valid CA certificate and key: {fault.Message}", fault);
        }
    }

    private static void Save(string path, (string Certificate, string Key) pair)
    {
        OutputFile.WriteText($"{path}.key", pair.Key, isSecret: true);
        OutputFile.WriteText($"{path}.crt", pair.Certificate, isSecret: false);
    }
}
