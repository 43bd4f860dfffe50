using Lutra.Protocol.Http;
using Lutra.Server.Calls;

namespace Lutra.Server.Rest.Requests;

/// <summary><c>require_leader</c>, with which a request fails at a node that is cut off, as in etcd's API.</summary>
internal static class LeaderRequirement
{
    public const string Parameter = "require_leader";

    /// <summary>If the request has the header, waits for an election that is under way, and throws if no leader results.</summary>
    public static ValueTask CheckAsync(RestCall call) => HasHeader(call) && call.Api.Node is { Standing.LeaderMember: 0 } node
        ? LeaderWait.WaitAsync(node, NoLeader, call.Aborted)
        : ValueTask.CompletedTask;

    /// <summary>The same for a long-running request, which also takes the parameter, and must end if the leader is lost later.</summary>
    /// <param name="isDefault">A leader is required unless the parameter is false.</param>
    /// <returns>Null if no leader is required.</returns>
    public static async ValueTask<LeaderTimeout?> StartAsync(RestCall call, QueryParameters query, bool isDefault = false)
    {
        if (!(query.Has(Parameter) ? query.Flag(Parameter) : isDefault) && !HasHeader(call))
            return null;
        await LeaderWait.WaitAsync(call.Api.Node, NoLeader, call.Aborted);
        return LeaderTimeout.Start(call.Api.Node, call.Api.Options.Time);
    }

    public static LutraException NoLeader() => new(LutraError.Unavailable, "This node has no leader. Try another node.");

    private static bool HasHeader(RestCall call) =>
        QueryParameters.ParseFlag(call.Http.Request.Headers[LutraHeaders.RequireLeader], "header", LutraHeaders.RequireLeader);
}
