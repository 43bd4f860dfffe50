using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Model.Options;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Commands.Members;

internal sealed class MemberAddCommand : ClientCommand
{
    private readonly Argument<string[]> words = new("[id] address")
    {
        Description = "The new node's address for peers, as host:port, optionally after its id",
        Arity = new ArgumentArity(1, 2),
    };

    private readonly Option<string?> label = new("--id") { Description = "The id of the new node [default: the one that it is started with]" };

    private readonly Option<string?> clientAddress = new("--client-addr") { Description = "Where clients will reach it [default: the same address]", HelpName = "host:port" };

    private readonly Option<MemberPromotion> promotion = new("--promotion")
    {
        Description = "automatic: it becomes a voter once it has caught up; manual: it stays a learner until 'lutra member promote'",
        DefaultValueFactory = _ => MemberPromotion.Automatic,
    };

    public MemberAddCommand()
        : base("add", "Adds a member. It starts as a learner, so the cluster does not wait for it")
    {
        Add(words);
        Add(label);
        Add(clientAddress);
        Add(promotion);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var given = parsed.GetRequiredValue(words);
        if (given.Length == 2 && parsed.GetValue(label) is not null)
            throw new UsageException("The id is given twice, before the address and with --id.");
        var (name, address) = given.Length == 2 ? (given[0], given[1]) : (parsed.GetValue(label), given[0]);
        var done = await MissingMajority.ExplainAsync(client, client.ChangeMembersAsync(
            new AddMember(address, name, parsed.GetValue(clientAddress), parsed.GetValue(promotion)), cancellationToken));
        MemberOutput.Write(writer, done, $"Member {name ?? address} added (member id {done.Member}).");
        if (done.Members.Members.FirstOrDefault(member => member.Id == done.Member) is { HasStarted: false } added && !writer.IsJson)
            ErrorOutput.Hint(await HowToStartAsync(client, added, done.Members, cancellationToken));
        return ExitCode.Ok;
    }

    internal static async Task<string> HowToStartAsync(ILutraClient client, ClusterMember added, MemberList members, CancellationToken cancellationToken)
    {
        var clusterName = "NAME";
        try
        {
            clusterName = (await client.StatusAsync(cancellationToken)).ClusterName;
        }
        catch (LutraException)
        {
            // The member was added, so the command must not fail.
        }

        var join = new JoinAdvice(added, members.Members, clusterName);
        return string.Join(
            Environment.NewLine,
            $"Now start its node, {JoinAdvice.Start}",
            $"  for lutra serve:  {join.ServeOptions}",
            $"  for lutra etcd:   {join.OptionsFor(OptionNames.Etcd)}",
            $"  if embedded:      {join.OptionsFor(OptionNames.Embedded)}");
    }
}
