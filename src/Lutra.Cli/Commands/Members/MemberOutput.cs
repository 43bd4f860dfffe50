using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Members;

internal static class MemberOutput
{
    public static void Write(ResultWriter writer, MemberList list)
    {
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject { ["cluster"] = list.Cluster, ["members"] = Json(list) });
            return;
        }

        writer.CompactRows(
            ["id", "member id", "role", "peer address", "client address"],
            list.Members.Select(member => new[] { NameOf(member), member.Id, RoleOf(member), member.PeerAddress, member.ClientAddress }));
    }

    /// <summary>Prints the result of a change, or all members if the output is JSON.</summary>
    public static void Write(ResultWriter writer, MemberChangeResult done, string said)
    {
        writer.Write(
            new JsonObject { ["member_id"] = done.Member, ["changed"] = done.Changed, ["members"] = Json(done.Members) },
            done.Changed ? said : $"{said} No change was needed.");
    }

    private static string NameOf(ClusterMember member) => member.Label.Length > 0 ? member.Label : "?";

    private static string RoleOf(ClusterMember member)
    {
        var role = (member.IsLeader, member.IsLearner, member.Promotion) switch
        {
            (true, _, _) => "leader",
            (_, false, _) => "voter",
            (_, _, MemberPromotion.Automatic) => "learner, to be a voter",
            _ => "learner",
        };
        return member.HasStarted ? role : $"{role}, never started";
    }

    private static JsonArray Json(MemberList list) => [.. list.Members.Select(member => (JsonNode)new JsonObject
    {
        ["id"] = member.Id,
        ["name"] = member.Label,
        ["peer_address"] = member.PeerAddress,
        ["client_address"] = member.ClientAddress,
        ["is_leader"] = member.IsLeader,
        ["is_learner"] = member.IsLearner,
        ["has_started"] = member.HasStarted,
        ["promotion"] = member.Promotion?.ToString().ToLowerInvariant(),
        ["replaces"] = member.Replaces,
    })];
}
