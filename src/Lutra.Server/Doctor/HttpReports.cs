using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform.Network;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Server.Doctor;

/// <summary>
/// Asks members of releases before 0.4.0 for their reports, either as their peer or at their client addresses with the caller's own
/// credentials. Without TLS, credentials go only to nodes on this machine, so that they never cross a network in the clear.
/// </summary>
internal sealed class HttpReports : IDisposable
{
    // The peer protocol of 0.3.0, the first release that reports at its peer address.
    private const int ReportsToPeers = 3;

    private readonly Func<LutraNode?> node;
    private readonly bool hasTls;
    private readonly HttpClient asClient;
    private readonly HttpClient asPeer;

    public HttpReports(Func<LutraNode?> node, ServerTlsOptions? tls, TimeProvider time)
    {
        this.node = node;
        hasTls = tls is not null;
        var peers = tls?.Peers is { } shared ? PeerTls.Open(shared, time, _ => { }) : null;
        asClient = CreateClient(host => tls is null ? null : peers?.Dial(host) ?? new ClientTlsOptions { Files = tls.Files }.Load());
        asPeer = CreateClient(PeerTlsFor);
    }

    /// <param name="protocol">The member's peer protocol, if it is known.</param>
    /// <exception cref="ReportUnavailableException">The member cannot be asked, or refuses.</exception>
    /// <exception cref="HttpRequestException">The connection failed.</exception>
    public async Task<ReadOnlyMemory<byte>> AskAsync(ClusterMember member, int? protocol, ReportCaller caller, CancellationToken stop)
    {
        var asMember = UsesPeerAddress(member) || (protocol >= ReportsToPeers && member.PeerAddress != member.ClientAddress);
        var target = asMember ? member.PeerAddress : member.ClientAddress;
        var address = UriOf(target) ?? throw new ReportUnavailableException($"Its address ({target}) is invalid.");
        if (!asMember && !hasTls && caller.Authorization.Length > 0 && !address.IsLoopback)
            throw new ReportUnavailableException("It was not queried: without TLS, credentials do not leave this machine.");

        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        if (asMember && caller.IsRoot)
            request.Headers.Add(PeerReports.NamesClientsHeader, "true");
        if (!asMember && AuthenticationHeaderValue.TryParse(caller.Authorization, out var credentials))
            request.Headers.Authorization = credentials;
        using var response = await (asMember ? asPeer : asClient).SendAsync(request, stop);
        if (response.IsSuccessStatusCode)
            return await response.Content.ReadAsByteArrayAsync(stop);
        throw new ReportUnavailableException(response.StatusCode == HttpStatusCode.NotFound
            ? "It runs an older version, which does not report its status, or only if it serves clients. Upgrade it."
            : $"It refused the status request (HTTP {(int)response.StatusCode}).");
    }

    public void Dispose()
    {
        asClient.Dispose();
        asPeer.Dispose();
    }

    // The connection adds TLS itself.
    private static Uri? UriOf(string address) =>
        Uri.TryCreate($"http://{address}{PeerReports.Path}", UriKind.Absolute, out var uri) ? uri : null;

    // Servers without a secret may be of a release that reports only to clients. But another machine's loopback address never reaches them.
    private bool UsesPeerAddress(ClusterMember member) => node()?.Options is { } options
        && (PeerSecurity.RequiresSecret(options)
            || options is { ListenForPeers: true, IsEmbedded: true }
            || (UriOf(member.ClientAddress) is { IsLoopback: true } && UriOf(member.PeerAddress) is { IsLoopback: false }));

    private SslClientAuthenticationOptions? PeerTlsFor(string host)
    {
        var options = node()?.Host.Tls is { AllowsCleartext: false } tls ? tls.Dial(host) : null;

        // A port that is shared with clients recognizes peers by it.
        options?.ApplicationProtocols!.Add(new SslApplicationProtocol(UpgradeHandshake.Protocol));
        return options;
    }

    private static HttpClient CreateClient(Func<string, SslClientAuthenticationOptions?> tlsFor) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(1),
        ConnectCallback = (context, stop) => ConnectAsync(context.DnsEndPoint, tlsFor(context.DnsEndPoint.Host), stop),
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = ReportFrame.JsonBytesMax,
    };

    private static async ValueTask<Stream> ConnectAsync(
        DnsEndPoint address, SslClientAuthenticationOptions? options, CancellationToken stop)
    {
        var socket = await HostConnector.ConnectAsync(address.Host, address.Port, static socket => socket.NoDelay = true, stop);
        try
        {
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (options is null)
                return stream;
            var secured = new SslStream(stream);
            options.TargetHost = address.Host;
            await secured.AuthenticateAsClientAsync(options, stop);
            return secured;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>A member that is up gives no report, for the reason in the message.</summary>
internal sealed class ReportUnavailableException(string message) : Exception(message);
