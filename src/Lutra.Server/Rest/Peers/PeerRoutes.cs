using Lutra.Protocol.Http;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Peers;

/// <summary>The stream between peers. The paths of other systems that people try are answered with an explanation.</summary>
internal static class PeerRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Stream("/raft/stream", RequiredAccess.None, call => call.Api.Peers.OpenAsync(call)) with { Audience = Audience.Peers },
        RestRoute.Post("/raft/requestVote", RequiredAccess.None, _ => throw new RefusedException(UpgradeRequired)),
        RestRoute.Post("/raft/appendEntries", RequiredAccess.None, _ => throw new RefusedException(UpgradeRequired)),
    ];

    public static Problem UpgradeRequired { get; } = new(
        StatusCodes.Status426UpgradeRequired, ProblemCodes.UpgradeRequired, "Upgrade required",
        $"Only peers use this path: GET /raft/stream over HTTP/1.1 with 'Connection: Upgrade' and 'Upgrade: {LutraHeaders.PeerProtocol}'.")
    {
        Upgrade = LutraHeaders.PeerProtocol,
    };
}
