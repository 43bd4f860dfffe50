using System.Diagnostics;
using System.Globalization;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Json;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Cluster;

/// <summary>The state of this node, the leader it knows, and versions. None of the GETs needs a majority.</summary>
internal static class StatusRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/status", RequiredAccess.User, GetStatusAsync) with { IsNodeStatus = true },
        RestRoute.Get("/leader", RequiredAccess.User, GetLeaderAsync),
        RestRoute.Post("/leader", RequiredAccess.Root, MoveLeaderAsync),
        RestRoute.Get("/version", RequiredAccess.None, GetVersionAsync) with { Audience = Audience.Monitoring },
    ];

    private static async Task GetStatusAsync(RestCall call)
    {
        call.RequireNoQuery();
        var status = await call.Node.StatusAsync(call.Aborted);
        call.SetRevision(status.Revision);
        call.Reply(ToReply(status, call.Http.Request.Scheme), LutraJson.Lenient.StatusReply);
    }

    private static async Task GetLeaderAsync(RestCall call)
    {
        call.RequireNoQuery();
        var status = await call.Node.StatusAsync(call.Aborted);
        var leader = status.LeaderLabel ?? throw new LutraException(LutraError.Unavailable, "This node has no leader. A majority of the cluster may be down.");
        call.Reply(new LeaderChangeReply("ok", leader), LutraJson.Lenient.LeaderChangeReply);
    }

    private static async Task MoveLeaderAsync(RestCall call)
    {
        call.RequireNoQuery();
        var to = await JsonBody.ReadAsync(call, static (body, _) => body.To, LutraJson.Strict.MoveLeaderBody);
        call.Reply(new LeaderChangeReply("ok", await call.Node.MoveLeaderAsync(to, call.Aborted)), LutraJson.Lenient.LeaderChangeReply);
    }

    // etcd's clients choose their requests by these numbers.
    private static async Task GetVersionAsync(RestCall call)
    {
        call.RequireNoQuery();
        var status = await call.Api.Node.StatusAsync(call.Aborted);
        var cluster = status.Cluster is null ? "not_decided" : EtcdVersions.Cluster;
        call.Reply(new VersionReply(EtcdVersions.Server, cluster, EtcdVersions.Storage, status.Version), LutraJson.Lenient.VersionReply);
    }

    private static StatusReply ToReply(NodeStatus status, string scheme)
    {
        var (state, role) = NamesOf(status.Role);
        return new StatusReply
        {
            NodeId = status.Label,
            Id = status.Node,
            Name = status.Label,
            Cluster = status.Cluster,
            ClusterName = status.ClusterName,
            State = state,
            Role = role,
            Term = status.Term,
            IsLeader = status.Role == NodeRole.Leader,
            LeaderId = status.LeaderLabel,
            Leader = status.LeaderLabel is { } leader ? LeaderLink.Of(new LeaderHint(leader, status.LeaderAddress), scheme) : null,
            CommitIndex = status.CommitIndex,
            AppliedIndex = status.AppliedIndex,
            LastIndex = status.LastIndex,
            Revision = status.Revision.Value,
            CompactRevision = status.CompactRevision.Value,
            Members = status.Members,
            Version = status.Version,
            Health = status.Health,
            OutOfSpace = status.OutOfSpace,
            QuotaBytes = status.QuotaBytes,
            FeatureLevel = status.FeatureLevel,
            Run = status.Run,
            Alarms = [.. status.Alarms.Select(alarm => new AlarmReply(alarm.Member.ToString("x16", CultureInfo.InvariantCulture), AlarmKindNames.Of(alarm.Kind)))],
            Waiting = status.Waiting.IsDefault ? [] : status.Waiting,
        };
    }

    // Older clients know no pre-candidates.
    public static (string State, string Role) NamesOf(NodeRole role) => role switch
    {
        NodeRole.Waiting => ("Waiting", RoleNames.Waiting),
        NodeRole.Follower => ("Follower", RoleNames.Follower),
        NodeRole.PreCandidate => ("Candidate", RoleNames.PreCandidate),
        NodeRole.Candidate => ("Candidate", RoleNames.Candidate),
        NodeRole.Leader => ("Leader", RoleNames.Leader),
        NodeRole.Learner => ("Learner", RoleNames.Learner),
        _ => throw new UnreachableException($"Unexpected value: {role}"),
    };
}
