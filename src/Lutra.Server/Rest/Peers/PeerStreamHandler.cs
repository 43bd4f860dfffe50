using System.Net;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Logging;
using Lutra.Server.Transport.Tls;
using Lutra.Tls;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Rest.Peers;

/// <summary>
/// Upgrades <c>GET /raft/stream</c> to a raw stream and passes it to the node. Streams are closed when the server stops, since Kestrel
/// would wait for them.
/// </summary>
internal sealed class PeerStreamHandler(Func<Stream, string, PeerProof, Task>? open, ILogger logger, CancellationToken stopping)
{
    /// <summary>Called when a connection has become the stream of a peer.</summary>
    public Action<HttpContext>? Upgraded { get; init; }

    public async Task OpenAsync(RestCall call)
    {
        var http = call.Http;
        var upgrade = http.Features.Get<IHttpUpgradeFeature>();
        if (open is null)
            throw new RefusedException(Problem.NoSuchPath with { Detail = "Peers cannot connect here: the node listens for them at another address." });
        if (upgrade is not { IsUpgradableRequest: true } || !Asks(http.Request))
            throw new RefusedException(PeerRoutes.UpgradeRequired);
        if (stopping.IsCancellationRequested)
            throw new LutraException(LutraError.Stopped, "The node is stopping.");

        // Kestrel writes 101 and Connection, but not Upgrade.
        http.Response.Headers.Upgrade = LutraHeaders.PeerProtocol;
        var remote = new IPEndPoint(http.Connection.RemoteIpAddress ?? IPAddress.None, http.Connection.RemotePort).ToString();
        await using var stream = await upgrade.UpgradeAsync();
        Upgraded?.Invoke(http);
        call.Client.IsClientConnection = false;
        TrustMonitor.Remove(http.Features.Get<CallerCertificate>()?.Client);
        await using var hangUp = stopping.UnsafeRegister(static state => ((HttpContext)state!).Abort(), http);
        try
        {
            await open(stream, remote, http.Features.Get<CallerCertificate>()?.Peer ?? PeerProof.Anybody);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or LutraException)
        {
            logger.PeerStreamBroke(remote, ended.Message);
        }
    }

    private static bool Asks(HttpRequest request) =>
        request.Headers.Upgrade.Count == 1 && LutraHeaders.PeerProtocol.Equals(request.Headers.Upgrade[0], StringComparison.OrdinalIgnoreCase);
}
