using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Output;
using Lutra.Storage.Files;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>
/// The CAs of a directory. There is one for clients and one for peers, so that no client can connect as a member. Each is created when it
/// is first needed and never replaced, because running nodes and their clients would not trust the certificates of another.
/// </summary>
/// <remarks>
/// The operator may add a company's CA for the nodes' server certificates. No node trusts it, because it also issues certificates to
/// others. A certificate and its key are named by their common path without the extension. In the file of a CA, its own certificate comes
/// first.
/// </remarks>
internal sealed class Authorities(string folder, DateTimeOffset now)
{
    public const string ClientCa = "ca";
    public const string PeerCa = "peer-ca";
    public const string ServerCa = "server-ca";

    /// <summary>The CAs that Lutra creates and the nodes trust.</summary>
    public static readonly IReadOnlyList<string> Own = [ClientCa, PeerCa];

    private const string ClientTitle = "Lutra CA";
    private const string PeerTitle = CertificateInUse.PeerCaName;

    private static readonly TimeSpan CaValidity = TimeSpan.FromDays(3650);

    /// <summary>Whether this run has created a CA.</summary>
    public bool AreNew { get; private set; }

    /// <summary>A node or a client of <c>cert init</c> may have the same name as a company's CA, but Lutra has issued that.</summary>
    public bool HasCompanyCa => File.Exists(CertificateOf(ServerCa)) && !IsOfLutra(CertificateFile.Leaf(CertificateOf(ServerCa))?.Issuer);

    /// <summary>The file by which clients recognise the nodes.</summary>
    public string TrustedByClients => CertificateOf(HasCompanyCa ? ServerCa : ClientCa);

    /// <summary>The name of the CA that issues server certificates.</summary>
    public string ForServers => HasCompanyCa && File.Exists(KeyOf(ServerCa)) ? ServerCa : ClientCa;

    public static bool IsOfLutra(string? subject) => subject is $"CN={ClientTitle}" or $"CN={PeerTitle}";

    public string CertificateOf(string name) => Path.Combine(folder, $"{name}.crt");

    public string KeyOf(string name) => Path.Combine(folder, $"{name}.key");

    /// <summary>Call before anything is written.</summary>
    /// <param name="mustExist">Certificates of both CAs are known to be in use.</param>
    /// <param name="advice">What to do if a file is lost for good.</param>
    /// <exception cref="IOException">A file of a CA is missing, or the company's CA is invalid.</exception>
    public void Check(bool mustExist, string advice)
    {
        if (File.Exists(KeyOf(ServerCa)) && !File.Exists(CertificateOf(ServerCa)))
            throw new IOException($"{CertificateOf(ServerCa)} is missing, although its key is here.");
        foreach (var name in Own)
        {
            string[] files = [CertificateOf(name), KeyOf(name)];
            if (Array.Find(files, file => !File.Exists(file)) is { } missing && (mustExist || files.Any(File.Exists)))
                throw new IOException($"{missing} is missing. Put it back to keep the existing CA, or {advice}.");
        }

        if (ForServers == ServerCa)
            Read(ServerCa).Dispose();
    }

    public CertificateAuthority Open(string name)
    {
        if (File.Exists(CertificateOf(name)))
            return Read(name);

        // In a directory that has other uses, such as that of a project, only the secrets are ignored.
        var hasOtherUses = !Directory.EnumerateFileSystemEntries(folder).All(IsCredential);
        GitIgnore.Add(folder, hasOtherUses ? ["*.key", "*root-password", "lutra.env"] : [GitIgnore.Everything]);
        var made = CertificateAuthority.Create(name == PeerCa ? PeerTitle : ClientTitle, now, CaValidity);
        OutputFile.WriteText(KeyOf(name), made.KeyPem, isSecret: true);
        OutputFile.WriteText(CertificateOf(name), made.CertificatePem, isSecret: false);
        AreNew = true;
        return made;
    }

    /// <summary>Rewrites the file of a CA, so that it has its own certificate and then these.</summary>
    public void Trust(string name, IEnumerable<X509Certificate2> others)
    {
        using var ca = Open(name);
        var all = others.Select(other => other.ExportCertificatePem() + "\n").Prepend(ca.CertificatePem).Distinct();
        OutputFile.WriteText(CertificateOf(name), string.Concat(all), isSecret: false);
    }

    private CertificateAuthority Read(string name)
    {
        var (certificate, key) = (CertificateOf(name), KeyOf(name));
        try
        {
            using var stored = X509Certificate2.CreateFromPem(PemText.Read(certificate, PemText.Certificate));
            if (stored.NotAfter <= now)
                throw new IOException($"{certificate} has expired, and so would its certificates. Replace the CA: {Manual.ReplacingCa}");
            return CertificateAuthority.Read(PemText.Read(certificate, PemText.Certificate), PemText.Read(key, PemText.PrivateKey));
        }
        catch (Exception fault) when (fault is ArgumentException or CryptographicException)
        {
            throw new IOException($"{certificate} must begin with the certificate of a CA, and {key} must be its unencrypted key: "
                + fault.Message, fault);
        }
    }

    private static bool IsCredential(string path) => Path.GetExtension(path) is ".crt" or ".key"
        || Path.GetFileName(path) is "root-password" or "rotation"
        || Directory.Exists(Path.Combine(path, "credentials"));
}

/// <summary>The sections of the manual that messages about credentials refer to.</summary>
internal static class Manual
{
    public const string ReplacingAll = "docs/operating/deploy.md#replacing-all-credentials";
    public const string ReplacingCa = "docs/operating/tls.md#replacing-a-ca";
    public const string CompanyCa = "docs/operating/deploy.md#using-your-companys-ca";
}
