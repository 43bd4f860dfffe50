using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>Mutual TLS between peers: their own CA, and certificates that must cover the peer's host. Thread-safe.</summary>
internal sealed class PeerTls : IPeerTls
{
    private readonly PeerTlsOptions options;
    private readonly Credentials own;
    private readonly Credentials? servers;
    private readonly Credentials? client;
    private ServerTrust? serverTrust;

    private PeerTls(PeerTlsOptions options, TimeProvider time, Action<string> tell)
    {
        this.options = options;
        own = Credentials.Open(options.Files, time, tell);
        if (!options.SkipVerification && own.Current is { Own: null } or { Trusted: null })
            throw new TlsException("Peers need a certificate each, its key, and the CA that issued them: see PeerTlsOptions.Files.");
        if (options.ServerCaFile is { } file)
            servers = Credentials.Open(new TlsFiles(null, null, file), time, tell);
        if (options.ClientFiles is { } files)
            client = Credentials.Open(files, time, tell);
    }

    /// <exception cref="TlsException">A file is missing or invalid.</exception>
    public static PeerTls Open(PeerTlsOptions options, TimeProvider time, Action<string> tell) => new(options, time, tell);

    /// <summary>Returns the options to connect to a peer, whose certificate must cover <paramref name="host"/>.</summary>
    public SslClientAuthenticationOptions Dial(string host) => ((IPeerTls)this).Dial(host, static _ => { });

    SslClientAuthenticationOptions IPeerTls.Dial(string host, Action<AcceptedCertificate> accepted)
    {
        var current = ForServers();
        var check = CertificateTrust.CheckServer(current.Trusted!, current.Revoked);
        return new SslClientAuthenticationOptions
        {
            TargetHost = host,
            // A session from the client port of the same host may lack this node's certificate.
            AllowTlsResume = false,
            ApplicationProtocols = [SslApplicationProtocol.Http11],
            ClientCertificateContext = (client?.Current ?? current).Own,
            CertificateChainPolicy = CertificateTrust.Policy(current.Trusted),
            RemoteCertificateValidationCallback = options.SkipVerification ? Unverified.BelieveAnybody : (sender, shown, chain, errors) =>
            {
                var isTrusted = check(sender, shown, chain, errors);
                accepted(new((X509Certificate2)shown!, chain?.ChainPolicy.ExtraStore ?? [], current, ForServers) { IsServer = true });
                return isTrusted;
            },
        };
    }

    /// <summary>Returns the options to accept a connection on an address that only peers use.</summary>
    /// <param name="judged">Receives the result of the certificate check before the handshake completes.</param>
    public SslServerAuthenticationOptions Answer(Action<PeerProof> judged) => options.Protocols.ApplyTo(new()
    {
        ServerCertificateContext = own.Current.Own,
        ApplicationProtocols = [SslApplicationProtocol.Http11],
        ClientCertificateRequired = true,
        AllowTlsResume = false,
        CertificateChainPolicy = CertificateTrust.Policy([]),
        RemoteCertificateValidationCallback = (_, shown, chain, _) =>
        {
            var proof = Judge(shown as X509Certificate2, chain?.ChainPolicy.ExtraStore ?? []);
            judged(proof);
            return proof.Fault is null;
        },
    });

    /// <summary>Checks the certificate of a peer that has connected.</summary>
    public PeerProof Judge(X509Certificate2? shown, X509Certificate2Collection between)
    {
        if (options.SkipVerification || options.AcceptsAnybody)
            return PeerProof.Anybody;
        if (shown is null)
            return PeerProof.Refused("no certificate was sent");
        var current = own.Current;
        if (current.FaultOfClient(shown, between) is { } fault)
            return PeerProof.Refused(fault);
        if (options.AllowedCommonNames.Count > 0 && (CommonName.Of(shown) is not { } name || !options.AllowedCommonNames.Contains(name, StringComparer.Ordinal)))
        {
            return PeerProof.Refused(
                $"its common name ({CommonName.Of(shown) ?? "it has none"}) is not in {options.AllowedCommonNamesOption}");
        }
        if (options.AllowedHosts.Count > 0 && !options.AllowedHosts.Any(host => Covers(shown, host)))
            return PeerProof.Refused($"it covers no host in {options.AllowedHostsOption}");
        var proof = PeerProof.Anybody with { Certificate = new(shown, between, current, () => own.Current) };
        if (options.AcceptsAnyHost || options.AllowedHosts.Count > 0 || options.AllowedCommonNames.Count > 0)
            return proof;

        // Copy it: the connection disposes of its certificate after the handshake.
        var kept = X509CertificateLoader.LoadCertificate(shown.RawDataMemory.Span);
        return proof with { Proves = host => Covers(kept, host) };
    }

    /// <summary>Never waits for a file. It is up to date while a connection is open, because that has the files checked.</summary>
    internal PeerTrust Trust() => PeerTrust.Of(own.Last);

    /// <summary>The certificates and CAs on which connections between peers depend; none if peers verify nothing.</summary>
    internal IEnumerable<Credentials> VerifiedCredentials =>
        options.SkipVerification ? [] : new[] { own, client, servers }.OfType<Credentials>();

    /// <summary>Whether peers with the same options are sure to compare this certificate with the node's host.</summary>
    internal bool MustCoverHost(Credentials credentials) => credentials == own
        && options is { ClientFiles: null, AcceptsAnybody: false, AcceptsAnyHost: false, AllowedHosts: [], AllowedCommonNames: [] };

    /// <summary>Whether a peer with the same CAs accepts the issuer of this certificate when it connects.</summary>
    internal bool TrustsServer(SslStreamCertificateContext certificate) =>
        options.SkipVerification || CertificateTrust.FaultOfServer(
            certificate.TargetCertificate, [.. certificate.IntermediateCertificates], ForServers().Trusted!) is null;

    /// <summary>Whether a certificate of this CA is accepted for a peer, whatever name it has.</summary>
    internal bool AcceptsAllOf(X509Certificate2 ca) => options is { AllowedCommonNames: [], AllowedHosts: [] }
        && own.Last.Trusted is { } trusted
        && trusted.Any(one => one.GetPublicKey().AsSpan().SequenceEqual(ca.GetPublicKey()) || CertificateInUse.HasIssued(one, ca));

    /// <summary>This node's credentials with the CAs of servers added. The same object until a file changes.</summary>
    private LoadedCredentials ForServers()
    {
        var (peers, others, known) = (own.Current, servers?.Current, serverTrust);
        if (known is null || known.Peers != peers || known.Servers != others)
            serverTrust = known = new(peers, others, peers with { Trusted = [.. peers.Trusted ?? [], .. others?.Trusted ?? []] });
        return known.Both;
    }

    private static bool Covers(X509Certificate2 shown, string host) => shown.MatchesHostname(host, allowWildcards: true, allowCommonName: false);

    private sealed record ServerTrust(LoadedCredentials Peers, LoadedCredentials? Servers, LoadedCredentials Both);
}
