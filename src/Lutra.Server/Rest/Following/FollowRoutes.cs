using System.Text.Json.Serialization;
using Lutra.Keyspace.Commands;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Rest.Following;

/// <summary>The state of following another store, and the steps of a takeover. Each step only records a request for the leader.</summary>
internal static class FollowRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get(OperatorPaths.Follow, RequiredAccess.Root, call => AnswerAsync(call, command: null)) with { IsNodeStatus = true },
        Step(OperatorPaths.FollowCompare, new RequestComparisonCommand()),
        Step(OperatorPaths.FollowTakeover, new TakeoverCommand(TakeoverAction.Begin)),
        Step(OperatorPaths.FollowAbort, new TakeoverCommand(TakeoverAction.Abort)),
        Step(OperatorPaths.FollowForce, new TakeoverCommand(TakeoverAction.Force)),
    ];

    private static RestRoute Step(string path, FollowCommand command) =>
        RestRoute.Post(path, RequiredAccess.Root, call => AnswerAsync(call, command));

    private static async Task AnswerAsync(RestCall call, FollowCommand? command)
    {
        call.RequireNoQuery();
        call.Reply(await call.Node.FollowAsync(command, call.Aborted), FollowJson.Format.FollowReport);
    }
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(FollowReport))]
internal sealed partial class FollowJson : JsonSerializerContext
{
    public static readonly FollowJson Format = new(MemberReportJson.CreateOptions());
}
