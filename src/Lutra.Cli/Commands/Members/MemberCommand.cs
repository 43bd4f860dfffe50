using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Members;

internal static class MemberCommand
{
    public static Command Create() => new("member", "Lists and changes the members of the cluster")
    {
        new MemberListCommand(),
        new MemberAddCommand(),
        new MemberRemoveCommand(),
        new MemberPromoteCommand(),
        new MemberReplaceCommand(),
    };

    public static Argument<string> MemberArgument() => new("member") { Description = "The id, member id or address of the member" };
}

internal sealed class MemberListCommand() : ClientCommand("list", "Lists the members with their roles and addresses")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var list = await client.MembersAsync(cancellationToken);
        if (list.Members is [])
        {
            const string Text = "The node that responded is in no cluster yet. Ask another with --endpoints, or run 'lutra doctor'.";
            throw new LutraException(LutraError.Unavailable, Text);
        }

        MemberOutput.Write(writer, list);
        return ExitCode.Ok;
    }
}

internal sealed class MemberRemoveCommand : ClientCommand
{
    private readonly Argument<string> member = MemberCommand.MemberArgument();

    public MemberRemoveCommand()
        : base("remove", "Removes a member. Its node stops, and its data directory cannot be used again") => Add(member);

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(member);
        var done = await MissingMajority.ExplainAsync(client, client.ChangeMembersAsync(new RemoveMember(name), cancellationToken));
        MemberOutput.Write(writer, done, $"Member {name} removed.");
        return ExitCode.Ok;
    }
}

internal sealed class MemberPromoteCommand : ClientCommand
{
    private readonly Argument<string> member = MemberCommand.MemberArgument();

    public MemberPromoteCommand()
        : base("promote", "Makes a learner a voter. It must have caught up") => Add(member);

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(member);
        var done = await MissingMajority.ExplainAsync(client, client.ChangeMembersAsync(new PromoteMember(name), cancellationToken));
        MemberOutput.Write(writer, done, $"Member {name} is a voter.");
        return ExitCode.Ok;
    }
}
