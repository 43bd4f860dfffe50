using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Members;

internal sealed class MemberReplaceCommand : ClientCommand
{
    private readonly Argument<string> member = MemberCommand.MemberArgument();

    private readonly Argument<string?> address = new("address")
    {
        Description = "The new node's address for peers [default: the old address, for a machine that lost its data]",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> label = new("--id") { Description = "The id of the new node [default: the one that it is started with]" };

    private readonly Option<string?> clientAddress = new("--client-addr") { Description = "Where clients will reach it [default: the same address]", HelpName = "host:port" };

    public MemberReplaceCommand()
        : base("replace", "Replaces a member by a new node in one step, once the new node has caught up")
    {
        Add(member);
        Add(address);
        Add(label);
        Add(clientAddress);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(member);
        var done = await MissingMajority.ExplainAsync(client, client.ChangeMembersAsync(
            new ReplaceMember(name, parsed.GetValue(address), parsed.GetValue(label), parsed.GetValue(clientAddress)), cancellationToken));
        var next = done.Members.Members.FirstOrDefault(one => one.Id == done.Member);
        MemberOutput.Write(writer, done, next?.Replaces is null
            ? $"Member {name} was removed and will be replaced by a new node (member id {done.Member})."
            : $"Member {name} will be removed once the new node (member id {done.Member}) has caught up.");
        if (next is { HasStarted: false } && !writer.IsJson)
            ErrorOutput.Hint(await MemberAddCommand.HowToStartAsync(client, next, done.Members, cancellationToken));
        return ExitCode.Ok;
    }
}
