using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

/// <summary>
/// <c>?forward=false</c>: the write must not be forwarded. Nodes that are not the leader answer 421 and name it. By default every node
/// accepts writes.
/// </summary>
internal static class Forwarding
{
    public static async ValueTask CheckAsync(RestCall call, QueryParameters query)
    {
        if (!query.Has("forward") || query.Flag("forward"))
            return;
        var status = await call.Node.StatusAsync(call.Aborted);
        if (status.Role != NodeRole.Leader)
            throw new RefusedException(Problem.NotLeader(status.LeaderLabel is { } leader ? new LeaderHint(leader, status.LeaderAddress) : null));
    }
}
