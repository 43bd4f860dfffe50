using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Authentication;
using Lutra.Node.Model.Options;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The TLS options, named as in etcd.</summary>
/// <param name="Server">For clients. Null: no TLS.</param>
/// <param name="Peers">For peers. Null: no certificates.</param>
internal sealed record ServeTls(ServerTlsOptions? Server, PeerTlsOptions? Peers)
{
    /// <summary>The certificate that <c>--auto-tls</c> or <c>--peer-auto-tls</c> creates before the start, or null.</summary>
    public AutoTls? Generated { get; private init; }

    /// <summary>Clients are served with a generated certificate, which nobody can verify.</summary>
    public bool IsServerAutomatic { get; private init; }

    public TlsProtocols AcceptedProtocols { get; private init; } = new();

    /// <param name="address">The address for clients.</param>
    /// <param name="isShared">Clients and peers use the same address.</param>
    public static ServeTls From(OptionValues values, string address, bool isShared, List<string> errors)
    {
        var server = Files(values, OptionTable.CertFile, OptionTable.KeyFile, errors) with
        {
            TrustedCaFile = values.Get(OptionTable.TrustedCaFile),
            RevocationListFile = values.Get(OptionTable.ClientCrlFile),
        };
        var peer = Files(values, OptionTable.PeerCertFile, OptionTable.PeerKeyFile, errors) with
        {
            TrustedCaFile = values.Get(OptionTable.PeerTrustedCaFile),
            RevocationListFile = values.Get(OptionTable.PeerCrlFile),
        };
        if (values.Get(OptionTable.ClientCertAuth))
            Needs(values, OptionTable.ClientCertAuth, OptionTable.TrustedCaFile, errors);
        Needs(values, OptionTable.PeerCertFile, OptionTable.PeerTrustedCaFile, errors);
        var peerClient = Files(values, OptionTable.PeerClientCertFile, OptionTable.PeerClientKeyFile, errors);

        var secret = values.Get(OptionTable.PeerSecret);
        var isServerAutomatic = values.Get(OptionTable.AutoTls);
        var arePeersAutomatic = values.Find(OptionTable.PeerAutoTls)
            ?? (isServerAutomatic && peer.CertificateFile is null && secret is null);
        if (!isServerAutomatic)
            Needs(values, OptionTable.TrustedCaFile, OptionTable.CertFile, errors);
        else if (values.OriginOf(OptionTable.CertFile) is { } given)
            errors.Add($"{given} and --auto-tls cannot be combined.");
        if (arePeersAutomatic && values.OriginOf(OptionTable.PeerCertFile) is { } givenForPeers)
            errors.Add($"{givenForPeers} and --peer-auto-tls cannot be combined.");
        var validityYears = values.Get(OptionTable.SelfSignedCertValidity);
        var file = AutoTls.FileOf(values.Get(OptionTable.Dir)!, values.Get(OptionTable.Id)!);
        var generated = isServerAutomatic || arePeersAutomatic ? new AutoTls(file, address, validityYears) : null;
        if (isServerAutomatic)
            server = server with { CertificateFile = generated!.File, KeyFile = generated.File };
        if (arePeersAutomatic)
            peer = peer with { CertificateFile = generated!.File, KeyFile = generated.File };
        var hasPeers = values.Get(OptionTable.Peers).Count > 0 || values.Get(OptionTable.Join);
        if (isShared && secret is null)
            CheckSharedAddress(server, peer, hasPeers, isServerAutomatic != arePeersAutomatic, errors);

        var protocols = Protocols(values, errors);
        var peers = peer.CertificateFile is null ? null : new PeerTlsOptions
        {
            Files = peer,
            ClientFiles = peerClient.CertificateFile is null ? null : peerClient,
            ServerCaFile = isShared ? server.TrustedCaFile : null,
            AllowedCommonNames = values.Get(OptionTable.PeerCertAllowedCn),
            AllowedCommonNamesOption = OptionTable.PeerCertAllowedCn.Flag,
            AllowedHosts = values.Get(OptionTable.PeerCertAllowedHostname),
            AllowedHostsOption = OptionTable.PeerCertAllowedHostname.Flag,
            AcceptsAnyHost = values.Get(OptionTable.PeerSkipClientSanVerification),
            SkipVerification = arePeersAutomatic,
            Protocols = protocols,
        };
        var clients = server.CertificateFile is null ? null : new ServerTlsOptions
        {
            Files = server,
            ClientCertificateRequired = values.Get(OptionTable.ClientCertAuth),
            AllowedClientHosts = values.Get(OptionTable.ClientCertAllowedHostname),
            Peers = isShared ? peers : null,
            Protocols = protocols,
        };
        return new ServeTls(clients, peers) { Generated = generated, IsServerAutomatic = isServerAutomatic, AcceptedProtocols = protocols };
    }

    private static void CheckSharedAddress(TlsFiles server, TlsFiles peer, bool hasPeers, bool onlyOneIsGenerated, List<string> errors)
    {
        if (server.CertificateFile is not null && peer.CertificateFile is null && hasPeers)
        {
            errors.Add(
                "--cert-file turns on TLS for the address that peers use as well. Add --peer-secret, or --peer-cert-file, --peer-key-file and --peer-trusted-ca-file "
                + "('lutra cert init' creates them), or a separate address for peers with --peer-addr.");
        }
        else if (server.CertificateFile is null && peer.CertificateFile is not null)
        {
            errors.Add("TLS for peers also needs TLS for clients (--cert-file or --auto-tls), or a separate address for peers with --peer-addr.");
        }
        else if (onlyOneIsGenerated && hasPeers)
        {
            errors.Add("Clients and peers use the same address, so both need certificates from files, or both --auto-tls. Or give peers a separate address with --peer-addr.");
        }
    }

    [SuppressMessage("Security", "CA5397", Justification = "The user names the versions.")]
    private static TlsProtocols Protocols(OptionValues values, List<string> errors)
    {
        var min = Version(values, OptionTable.TlsMinVersion, 12, errors);
        var max = Version(values, OptionTable.TlsMaxVersion, 13, errors);
        if (min > max)
            errors.Add("--tls-min-version is higher than --tls-max-version.");
        var suites = new List<TlsCipherSuite>();
        foreach (var name in values.Get(OptionTable.CipherSuites))
        {
            // Go has a short name for two of them.
            if (Enum.TryParse<TlsCipherSuite>(name.EndsWith("_CHACHA20_POLY1305", StringComparison.Ordinal) ? $"{name}_SHA256" : name, out var suite) && name.StartsWith("TLS_", StringComparison.Ordinal))
                suites.Add(suite);
            else
                errors.Add($"{values.OriginOf(OptionTable.CipherSuites)} has \"{name}\", "
                    + "but must be a list of names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256.");
        }

        var versions = (min <= 12 && max >= 12 ? SslProtocols.Tls12 : 0) | (max >= 13 ? SslProtocols.Tls13 : 0);
        var isLimited = values.Has(OptionTable.TlsMinVersion) || values.Has(OptionTable.TlsMaxVersion);
        return new TlsProtocols
        {
            Versions = isLimited ? versions : SslProtocols.None,
            CipherSuites = suites,
            CipherSuitesOption = OptionTable.CipherSuites.Flag,
        };
    }

    private static int Version(OptionValues values, TextOption option, int otherwise, List<string> errors)
    {
        switch (values.Get(option))
        {
            case null or "":
                return otherwise;
            case "TLS1.2":
                return 12;
            case "TLS1.3":
                return 13;
            case var given:
                errors.Add($"{values.OriginOf(option)} is \"{given}\", but must be TLS1.2 or TLS1.3.");
                return otherwise;
        }
    }

    private static TlsFiles Files(OptionValues values, TextOption certificate, TextOption key, List<string> errors)
    {
        Needs(values, certificate, key, errors);
        Needs(values, key, certificate, errors);
        return new TlsFiles(values.Get(certificate), values.Get(key), null);
    }

    private static void Needs(OptionValues values, OptionInfo option, OptionInfo other, List<string> errors)
    {
        if (values.OriginOf(option) is { } given && !values.Has(other))
            errors.Add($"{given} needs {other.Flag}.");
    }
}
