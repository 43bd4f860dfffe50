using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// Gives the TLS options the meaning that they have in etcd. There the URLs decide whether TLS is used, a CA alone makes certificates
/// mandatory, and a missing CA stands for those of the system.
/// </summary>
internal sealed class EtcdTls
{
    public const string PeerClientCertAuth = "peer-client-cert-auth";

    private static readonly OptionInfo[] forClients =
    [
        OptionTable.CertFile, OptionTable.KeyFile, OptionTable.TrustedCaFile, OptionTable.ClientCertAuth, OptionTable.ClientCrlFile,
        OptionTable.ClientCertAllowedHostname, OptionTable.AutoTls,
    ];

    private static readonly OptionInfo[] forVerifiedPeers =
    [
        OptionTable.PeerTrustedCaFile, OptionTable.PeerCrlFile, OptionTable.PeerCertAllowedCn, OptionTable.PeerCertAllowedHostname,
        OptionTable.PeerClientCertFile, OptionTable.PeerClientKeyFile,
    ];

    // Debian and Alpine, Red Hat, SUSE, macOS.
    private static readonly string[] systemCaFiles =
        ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"];

    private readonly EtcdSettings settings;
    private readonly string? systemCaFile;
    private bool acceptsAnyPeer;

    /// <summary>Adjusts the options in <paramref name="settings"/>.</summary>
    public EtcdTls(EtcdSettings settings, EtcdAddresses addresses, IReadOnlyDictionary<string, string> environment)
    {
        this.settings = settings;
        systemCaFile = systemCaFiles.Prepend(environment.GetValueOrDefault("SSL_CERT_FILE")).FirstOrDefault(File.Exists);
        AdjustClients(addresses.SecureForClients);
        if (addresses is { IsShared: true, SecureForPeers: null })
            Ignore([OptionTable.PeerCertFile, OptionTable.PeerKeyFile, OptionTable.PeerAutoTls], "no URL for peers begins with https://");
        AdjustPeers(addresses.SecureForPeers, addresses.IsShared);
    }

    /// <summary>Adds what the options of <c>lutra serve</c> cannot express.</summary>
    public ServeOptions Complete(ServeOptions options)
    {
        var peers = options.Tls.Peers is { } given ? given with { AcceptsAnybody = acceptsAnyPeer } : null;

        // Only with --client-cert-auth do certificates also name users.
        var server = options.Tls.Server is { } clients
            ? clients with
            {
                ClientCertificateRequired = clients.Files.TrustedCaFile is not null,
                Peers = clients.Peers is null ? null : peers,
            }
            : null;
        return options with
        {
            Tls = options.Tls with { Server = server, Peers = peers },
            Node = options.Node with { PeerTls = peers },
            Api = options.Api with { Tls = server },
        };
    }

    private void AdjustClients(Setting? secure)
    {
        if (secure is null)
        {
            Ignore(forClients, "no URL for clients or metrics begins with https://");
            return;
        }

        if (Has(OptionTable.CertFile))
            settings.Remove(OptionTable.AutoTls);
        else if (!settings.Node.Get(OptionTable.AutoTls))
            settings.Refuse($"{secure.Origin} has {secure.Text}, but there is no certificate. Add --cert-file or --auto-tls.");
        if (Has(OptionTable.TrustedCaFile))
            return;
        if (settings.Node.Get(OptionTable.ClientCertAuth))
            TrustSystem(OptionTable.TrustedCaFile, OptionTable.CertFile);
        else
            Ignore([OptionTable.ClientCrlFile], "clients are not asked for certificates");
    }

    private void AdjustPeers(Setting? secure, bool isShared)
    {
        var asked = settings.Related.GetValueOrDefault(PeerClientCertAuth);
        var isAutomatic = settings.Node.Get(OptionTable.PeerAutoTls) && !Has(OptionTable.PeerCertFile);
        settings.Set(OptionTable.PeerAutoTls, isAutomatic);
        if (!Has(OptionTable.PeerCertFile))
        {
            // At the address of the clients, a node without peers needs no certificate for them.
            if (secure is not null && !isAutomatic && !isShared)
            {
                settings.Refuse($"{secure.Origin} has {secure.Text}, but there is no certificate. "
                    + "Add --peer-cert-file, --peer-key-file and --peer-trusted-ca-file, or --peer-auto-tls.");
            }

            Ignore(forVerifiedPeers, "without --peer-cert-file, peers are not verified");
            if (asked is { Text: "true" })
                settings.Note($"{asked.Origin} has no effect without --peer-cert-file, as in etcd: peers are not verified.");
        }
        else if (!Has(OptionTable.PeerTrustedCaFile))
        {
            TrustSystem(OptionTable.PeerTrustedCaFile, OptionTable.PeerCertFile);
            acceptsAnyPeer = asked is not { Text: "true" }
                && !Has(OptionTable.PeerCertAllowedCn) && !Has(OptionTable.PeerCertAllowedHostname);
            if (acceptsAnyPeer)
                settings.Note($"Without --peer-trusted-ca-file and --{PeerClientCertAuth}, anybody can connect as a peer.");
        }
        else if (asked is { Text: "false" })
        {
            settings.Note($"{asked.Origin} (false) has no effect: with a CA, peers that use TLS always verify each other, as in etcd.");
        }
    }

    /// <summary>On a system without CAs, only the node's own certificate is trusted.</summary>
    private void TrustSystem(TextOption authorities, TextOption certificate)
    {
        if ((systemCaFile ?? settings.Node.Get(certificate)) is not { } file)
            return;
        settings.Set(authorities, file);
        settings.Note($"Without {authorities.Flag}, the CAs in {file} are trusted.");
    }

    private void Ignore(OptionInfo[] options, string reason)
    {
        foreach (var option in options.Where(Has))
        {
            if (option is not SwitchOption toggle || settings.Node.Get(toggle))
                settings.Note($"{settings.Node.OriginOf(option)} has no effect, as in etcd: {reason}.");
            settings.Remove(option);
        }
    }

    private bool Has(OptionInfo option) => settings.Has(option);
}
