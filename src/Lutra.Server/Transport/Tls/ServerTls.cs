using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Lutra.Node.Model.Options;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Logging;
using Lutra.Server.Tls;
using Lutra.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Lutra.Server.Transport.Tls;

/// <summary>
/// TLS for an address that clients and peers share. A certificate is requested but not required in the handshake, since the path decides
/// which one is needed (<see cref="CertificateCheck"/>). A certificate that neither CA trusts fails the handshake.
/// </summary>
internal sealed class ServerTls
{
    private const int WeakWarningsMax = 100;

    // Lets a client that has a new certificate finish its requests on the old connection.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, bool> weak = new(StringComparer.Ordinal);
    private readonly ServerTlsOptions options;
    private readonly OptionNames names;
    private readonly Credentials own;
    private readonly PeerTls? peers;
    private readonly Action<string> warn;
    private readonly LogInterval repeats;
    private readonly LogInterval refusals;
    private string? lastDisconnected;

    /// <exception cref="TlsException">A file is missing or invalid.</exception>
    public ServerTls(ServerTlsOptions options, OptionNames names, TimeProvider time, Action<string> warn)
    {
        (this.options, this.warn) = (options, warn);
        this.names = names;
        repeats = new LogInterval(time);
        refusals = new LogInterval(time);
        own = Credentials.Open(options.Files, time, warn);
        if (own.Current.Own is null)
            throw new TlsException($"TLS needs a certificate and key: {names[OptionTable.CertFile]} and {names[OptionTable.KeyFile]}.");
        if (options.ClientCertificateRequired && own.Current.Trusted is null)
            throw new TlsException($"To require client certificates, a server needs their CA: {names[OptionTable.TrustedCaFile]}.");
        if (own.Current.Trusted is null && (options.AllowedClientHosts.Count > 0 || options.Files.RevocationListFile is not null))
            throw new TlsException($"To restrict client certificates, a server needs their CA: {names[OptionTable.TrustedCaFile]}.");
        peers = options.Peers is { } given ? PeerTls.Open(given, time, warn) : null;
    }

    /// <summary>The certificate of this address, and the CAs of clients.</summary>
    public Credentials Credentials => own;

    public ValueTask<SslServerAuthenticationOptions> OnConnection(TlsHandshakeCallbackContext context)
    {
        var standing = new CallerCertificate(peers?.Judge(null, []) ?? PeerProof.Refused("peers cannot connect at this address"));
        context.Connection.Features.Set(standing);
        var current = own.Current;
        standing.ServerCertificate = current.Own?.TargetCertificate;
        var remote = context.Connection.RemoteEndPoint;
        return ValueTask.FromResult(options.Protocols.ApplyTo(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = current.Own,
            ClientCertificateRequired = current.Trusted is not null || peers is not null,

            // A resumed session has the client's certificate without its intermediates.
            AllowTlsResume = current.Trusted is null && peers is null,

            // The callback decides. Without a policy, .NET would first download the issuers that a certificate names.
            CertificateChainPolicy = CertificateTrust.Policy([]),
            RemoteCertificateValidationCallback = (_, shown, chain, _) =>
                shown is not X509Certificate2 certificate || IsKnown(standing, remote, certificate, chain?.ChainPolicy.ExtraStore ?? [], current),
        }));
    }

    /// <summary>Middleware after the handshake that ends a connection when its certificate is revoked, expires or loses its CA.</summary>
    public ConnectionDelegate CloseWhenUntrusted(ConnectionDelegate next) => async connection =>
    {
        var standing = connection.Features.Get<CallerCertificate>()!;
        var (client, peer) = (standing.Client, standing.Peer.Certificate);
        var untrusted = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        TrustMonitor.Add(client, fault => untrusted.TrySetResult(fault));
        TrustMonitor.Add(peer, fault => untrusted.TrySetResult(fault));
        var serving = next(connection);
        if (standing.ServerCertificate is { } shown && (client is not null || peer is null))
            own.Connections.Add(standing, shown, (connection.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? "this machine");
        await Task.WhenAny(serving, untrusted.Task);
        own.Connections.Remove(standing);
        TrustMonitor.Remove(client);
        TrustMonitor.Remove(peer);
        if (!serving.IsCompleted)
        {
            // kube-apiserver has dozens of connections with one certificate.
            var (who, fault) = (standing.SpiffeId ?? standing.User ?? "a caller", await untrusted.Task);
            var isNew = Interlocked.Exchange(ref lastDisconnected, who + fault) != who + fault;
            if (repeats.TryBegin() || isNew)
                warn($"Disconnecting {who} at {connection.RemoteEndPoint}: {fault}.");
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
            await serving.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!serving.IsCompleted)
                connection.Abort();
        }

        await serving;
    };

    /// <summary>
    /// The options for a connection that announced itself as a peer. It gets the peer certificate, so that revoking that disconnects this
    /// node, unless peers may be able to verify only the certificate of this address.
    /// </summary>
    public SslServerAuthenticationOptions ForPeer(Action<PeerProof> judged)
    {
        var how = peers!.Answer(judged);
        var address = own.Current.Own!;
        var suffices = how.ServerCertificateContext is { } peer && peers.TrustsServer(peer)
            && !HostsOf(address).Except(HostsOf(peer)).Any();
        if (!suffices && peers.TrustsServer(address))
            how.ServerCertificateContext = address;
        return options.Protocols.ApplyTo(how);
    }

    private static IEnumerable<string> HostsOf(SslStreamCertificateContext certificate) =>
        certificate.TargetCertificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(all => all.EnumerateDnsNames().Concat(all.EnumerateIPAddresses().Select(ip => ip.ToString())))
            .DefaultIfEmpty(certificate.TargetCertificate.Subject);

    private string? FaultOfHosts(X509Certificate2 shown) =>
        options.AllowedClientHosts.Count == 0 || options.AllowedClientHosts.Any(host => shown.MatchesHostname(host, allowWildcards: true, allowCommonName: false))
            ? null
            : $"it covers no host in {names[OptionTable.ClientCertAllowedHostname]}";

    private bool IsKnown(CallerCertificate standing, EndPoint? remote, X509Certificate2 shown, X509Certificate2Collection between, LoadedCredentials current)
    {
        standing.ClientFault = current.FaultOfClient(shown, between) ?? FaultOfHosts(shown);
        standing.User = standing.ClientFault is null ? CommonName.Of(shown) : null;
        standing.SpiffeId = standing.ClientFault is null ? SpiffeId.Of(shown) : null;
        if (standing.ClientFault is null)
        {
            standing.Client = new AcceptedCertificate(shown, between, current, () => own.Current) { EndsAtExpiry = true };
            if (CertificateStrength.WeaknessOf(shown) is { } weakness && weak.Count < WeakWarningsMax && weak.TryAdd(shown.Subject, true))
                warn($"The client certificate {shown.Subject} from {remote} has {weakness}. {CertificateStrength.Advice}");
        }

        if (peers is not null)
            standing.Peer = peers.Judge(shown, between);
        if (standing is { ClientFault: null } or { Peer.Fault: null })
            return true;

        // The other side only sees a failed handshake, so the reason goes into the log.
        if (refusals.TryBegin(standing.ClientFault!))
            warn($"Refused {remote}: its certificate is not trusted: {standing.ClientFault}");
        return false;
    }
}
