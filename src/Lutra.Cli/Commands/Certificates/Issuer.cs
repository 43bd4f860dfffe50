using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Output;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>
/// Writes the certificates of nodes and clients. It overwrites only those that Lutra has made, and a renewed one keeps its period.
/// </summary>
/// <remarks>A certificate and its key are named by their common path without the extension.</remarks>
/// <param name="period">The period that the user asked for, or null.</param>
internal sealed class Issuer(Authorities authorities, DateTimeOffset now, TimeSpan? period)
{
    public const int DefaultDays = 365;

    private const string NameConstraints = "2.5.29.30";

    private readonly HashSet<string> reservations = [];

    public Authorities Authorities => authorities;

    /// <summary>The files of the certificates that were not renewed, because Lutra did not make them.</summary>
    public List<string> Kept { get; } = [];

    /// <summary>Writes the two certificates of a node.</summary>
    /// <param name="modelPath">The peer certificate of another node, whose period a new node gets.</param>
    public void IssueNode(string id, IEnumerable<string> hosts, string serverPath, string peerPath, string? modelPath = null)
    {
        string[] covered = [.. hosts.Concat(HostNames.Loopback).Distinct(StringComparer.OrdinalIgnoreCase)];
        using var ca = authorities.Open(Authorities.ClientCa);
        using var serverCa = authorities.Open(authorities.ForServers);
        using var peerCa = authorities.Open(Authorities.PeerCa);
        var validity = PeriodOf(id, peerCa, peerPath) ?? PeriodOf(id, serverCa, serverPath) ?? PeriodOf(id, peerCa, modelPath);
        Write(serverPath, id, serverCa, validity, days => IssueServer(serverCa, id, covered, days));
        Write(peerPath, id, peerCa, validity, days => peerCa.Issue(id, covered, isServer: true, isClient: true, now, days));
    }

    /// <summary>Refuses a server's certificate that was kept, if ordinary clients would refuse it.</summary>
    /// <param name="hosts">It must cover one of them. The clients of a node behind a proxy do not use the name of its machine.</param>
    public void CheckKept(string file, string[] hosts)
    {
        if (!Kept.Contains(file) || CertificateFile.Leaf(file) is not { } kept)
            return;
        var sent = CertificateFile.All(file);
        var chain = authorities.HasCompanyCa ? CertificateFile.All(authorities.TrustedByClients) : sent;
        var faults = Array.ConvertAll(hosts, host => OrdinaryClient.FaultOf(kept, sent, chain, host, isStrict: false));
        if (!faults.Contains(null))
        {
            throw new IOException($"Clients refuse {file}: {faults[0]}. Replace it with a valid certificate that is followed by its "
                + $"intermediates, or delete it to have Lutra issue one. See {Manual.CompanyCa}");
        }

        NoteStrictClients(kept, sent, chain);
    }

    public void IssueClient(string name, string path)
    {
        using var ca = authorities.Open(Authorities.ClientCa);
        Write(path, name, ca, PeriodOf(name, ca, path), days => ca.Issue(name, [], isServer: false, isClient: true, now, days));
    }

    /// <summary>What the user must know about the certificates that were kept, and about a company's CA.</summary>
    public IEnumerable<string> Notes()
    {
        foreach (var reservation in reservations)
            yield return reservation;
        foreach (var file in Kept)
        {
            using var kept = CertificateFile.Leaf(file);
            yield return kept is null
                ? $"{file} was kept, but is no certificate in PEM or DER format, so a node cannot load it."
                : $"{file} was kept, because {kept.Issuer} issued it. It {CertificateFile.Expiry(kept)}.";
        }

        if (Kept.Count > 0)
        {
            yield return "To renew a kept certificate, get a new one from its issuer, and put it and its key in place of the old ones. "
                + $"To have Lutra issue it instead, delete it and run this command again. See {Manual.CompanyCa}";
        }

        var trusted = authorities.CertificateOf(Authorities.ClientCa);
        if (CertificateFile.All(trusted).FirstOrDefault() is { } ca && !Authorities.IsOfLutra(ca.Subject))
        {
            yield return $"The nodes trust {trusted} for clients. With client-cert-auth, whoever has a certificate of {ca.Subject} is the "
                + $"user that it names, even root. To use that CA only for the nodes' certificates, see {Manual.CompanyCa}";
        }
    }

    // With a company's CA, only the subject tells Lutra's certificates from the company's own.
    private static bool IsRenewable(X509Certificate2 old, string name, CertificateAuthority ca) =>
        Authorities.IsOfLutra(old.Issuer) || (!Authorities.IsOfLutra(ca.Subject) && old.Subject == $"CN={name}");

    private void Write(
        string path, string name, CertificateAuthority ca, TimeSpan? before, Func<TimeSpan, (string Certificate, string Key)> issue)
    {
        using var old = CertificateFile.Leaf($"{path}.crt");
        var isOfOthers = old is null ? new FileInfo($"{path}.crt") is { Exists: true, Length: > 0 } : !IsRenewable(old, name, ca);
        if (isOfOthers)
        {
            Kept.Add($"{path}.crt");
            return;
        }

        var (certificate, key) = issue(period ?? before ?? TimeSpan.FromDays(DefaultDays));
        OutputFile.WriteText($"{path}.key", key, isSecret: true);
        OutputFile.WriteText($"{path}.crt", certificate, isSecret: false);
    }

    /// <summary>A company's CA may be unusable, or limited to some names, and clients refuse a certificate that has any other.</summary>
    private (string Certificate, string Key) IssueServer(CertificateAuthority ca, string id, string[] hosts, TimeSpan validity)
    {
        var file = authorities.CertificateOf(authorities.ForServers);
        var chain = CertificateFile.All(file);
        if (authorities.ForServers != Authorities.ServerCa)
            return ca.Issue(id, hosts, isServer: true, isClient: false, now, validity);
        string[] named = chain.All(each => each.Extensions[NameConstraints] is null) ? hosts : [.. hosts.Except(HostNames.Loopback)];
        if (chain[0].NotBefore > now)
            throw new IOException($"{file} is not valid yet, so clients would refuse its certificates. Use a CA that is valid now.");
        var issued = ca.Issue(id, named, isServer: true, isClient: false, now, validity);
        X509Certificate2Collection sent = [];
        sent.ImportFromPem(issued.CertificatePem);

        // A CA that the cluster's clients accept already must not hold up a renewal, or the replacement of leaked credentials.
        if (OrdinaryClient.FaultOf(sent[0], sent, chain, host: null, isStrict: !IsInUse(chain[0], file)) is { } fault)
        {
            throw new IOException($"{file} cannot issue a certificate for {string.Join(", ", named)} that clients accept: {fault}. "
                + $"It needs a CA for servers, followed by its valid issuers up to the root. See {Manual.CompanyCa}");
        }

        NoteStrictClients(sent[0], sent, chain);
        if (chain[0].NotAfter < now + validity)
            reservations.Add($"{file} {CertificateFile.Expiry(chain[0])}, and so do the nodes' certificates.");
        return issued;
    }

    private static bool IsInUse(X509Certificate2 ca, string file) =>
        Directory.EnumerateFiles(Path.GetDirectoryName(file)!, "*.crt", new EnumerationOptions { RecurseSubdirectories = true })
            .Select(CertificateFile.Leaf)
            .Any(leaf => leaf is not null && leaf.Subject != ca.Subject && CertificateInUse.HasIssued(ca, leaf));

    private void NoteStrictClients(X509Certificate2 certificate, X509Certificate2Collection sent, X509Certificate2Collection chain)
    {
        if (OrdinaryClient.FaultOf(certificate, sent, chain, host: null) is { } fault)
            reservations.Add($"Some clients refuse the nodes' certificates: {fault}.");
    }

    /// <summary>Null if Lutra has made no such certificate. One that its CA has cut short counts as a year or more.</summary>
    private TimeSpan? PeriodOf(string name, CertificateAuthority ca, string? path)
    {
        using var old = path is null ? null : CertificateFile.Leaf($"{path}.crt");
        if (old is null || !IsRenewable(old, name, ca))
            return null;
        var trusted = Authorities.Own.SelectMany(each => CertificateFile.All(authorities.CertificateOf(each)));
        var daysMin = trusted.Any(each => each.NotAfter == old.NotAfter) ? DefaultDays : 1;
        return TimeSpan.FromDays(Math.Max(daysMin, Math.Round((old.NotAfter - old.NotBefore).TotalDays)));
    }
}
