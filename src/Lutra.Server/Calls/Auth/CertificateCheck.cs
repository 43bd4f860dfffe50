using Lutra.Node.Model.Options;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Calls.Auth;

/// <summary>Checks that a caller has the certificate that the audience of a route needs.</summary>
internal sealed class CertificateCheck(bool clientsMustShow, OptionNames names)
{
    /// <returns>Null if the request is allowed.</returns>
    public Problem? Refusal(HttpContext http, Audience audience)
    {
        var isForPeers = audience == Audience.Peers;
        if (http.Features.Get<CallerCertificate>() is not { } standing)
            return isForPeers ? Denied("Only peers may use this path, with a peer certificate", "this address does not use TLS") : null;
        if (isForPeers)
            return standing.Peer.Fault is { } strange ? Denied("Only peers may use this path, with a peer certificate", strange) : null;
        return RefusesClient(standing)
            ? Denied($"Clients need a certificate issued by a CA in {names[OptionTable.TrustedCaFile]}", standing.ClientFault!)
            : null;
    }

    /// <summary>Whether a client with this certificate may not use the store.</summary>
    public bool RefusesClient(CallerCertificate standing) => clientsMustShow && standing.ClientFault is not null;

    private static Problem Denied(string rule, string fault) =>
        new(StatusCodes.Status403Forbidden, ProblemCodes.Denied, "Certificate needed", $"{rule}: {fault.TrimEnd('.')}.");
}
