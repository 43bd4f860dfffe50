using System.Text.Json.Serialization;
using Lutra.Keyspace.Following;
using Lutra.Node;
using Lutra.Node.Api;
using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Rest.Following;

/// <summary>The state of following another store, and the steps of a takeover. Each step only records a request for the leader.</summary>
internal static class FollowRoutes
{
    public const string StatePath = "/follow";
    public const string ComparePath = "/follow/compare";
    public const string TakeoverPath = "/follow/takeover";
    public const string AbortPath = "/follow/abort";
    public const string ForcePath = "/follow/force";

    public static RestRoute[] All =>
    [
        RestRoute.Get(StatePath, RequiredAccess.Root, call => AnswerAsync(call, command: null)) with { IsNodeStatus = true },
        RestRoute.Post(ComparePath, RequiredAccess.Root, call => AnswerAsync(call, new RequestComparisonCommand())),
        RestRoute.Post(TakeoverPath, RequiredAccess.Root, call => AnswerAsync(call, new TakeoverCommand(TakeoverAction.Begin))),
        RestRoute.Post(AbortPath, RequiredAccess.Root, call => AnswerAsync(call, new TakeoverCommand(TakeoverAction.Abort))),
        RestRoute.Post(ForcePath, RequiredAccess.Root, call => AnswerAsync(call, new TakeoverCommand(TakeoverAction.Force))),
    ];

    private static async Task AnswerAsync(RestCall call, FollowCommand? command)
    {
        call.RequireNoQuery();
        var node = call.Node as CallerNode
            ?? throw new LutraException(LutraError.InvalidArgument, "This server is not a node. Ask a member of the cluster.");
        call.Reply(await node.FollowAsync(command, call.Aborted), FollowJson.Format.FollowReport);
    }
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(FollowReport))]
internal sealed partial class FollowJson : JsonSerializerContext
{
    public static readonly FollowJson Format = new(MemberReportJson.CreateOptions());
}
