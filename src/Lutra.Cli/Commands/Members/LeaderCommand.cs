using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Members;

/// <summary><c>lutra leader</c> and <c>lutra leader transfer</c>.</summary>
internal sealed class LeaderCommand : ClientCommand
{
    public LeaderCommand()
        : base("leader", "Shows the current leader") => Add(new LeaderTransferCommand());

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var status = await client.StatusAsync(cancellationToken);
        if (status.LeaderLabel is not { } leader)
        {
            ErrorOutput.Write($"There is no leader. {string.Join(' ', status.Waiting)}");
            return ExitCode.Unavailable;
        }

        if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["leader"] = leader, ["address"] = status.LeaderAddress, ["term"] = status.Term });
        else
            writer.Rows(["leader", "address", "term"], [[leader, status.LeaderAddress ?? "", $"{status.Term}"]]);
        return ExitCode.Ok;
    }

    private sealed class LeaderTransferCommand : ClientCommand
    {
        private readonly Argument<string?> to = new("to") { Description = "The new leader [default: the voter with the most complete log]", Arity = ArgumentArity.ZeroOrOne };

        public LeaderTransferCommand()
            : base("transfer", "Transfers leadership to another voter") => Add(to);

        protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
        {
            var leader = await MissingMajority.ExplainAsync(client, client.MoveLeaderAsync(parsed.GetValue(to), cancellationToken));
            writer.Write(new JsonObject { ["leader"] = leader }, $"Node {leader} is the leader.");
            return ExitCode.Ok;
        }
    }
}
