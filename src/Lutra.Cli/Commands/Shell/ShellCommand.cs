using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli.Commands.Shell;

internal sealed class ShellCommand : ClientCommand
{
    private readonly Argument<string?> servers = new("servers") { Description = "The same as --endpoints: localhost:8080,localhost:8081", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> sync = new("--sync")
    {
        Description = "false: put prints a ticket at once and its result later",
        DefaultValueFactory = _ => true,
    };

    private readonly ProgramCommands commands;

    public ShellCommand(ProgramCommands commands)
        : base("shell", "Runs commands from the terminal or a pipe: put, get, delete, getall, leader, members, help, exit ...")
    {
        this.commands = commands;
        Add(servers);
        Add(sync);
    }

    protected override IReadOnlyList<string> EndpointsOf(ParseResult parsed)
    {
        if (parsed.GetValue(servers) is not { } list)
            return base.EndpointsOf(parsed);
        if (HasEndpoints(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify the servers either as an argument or with --endpoints.");
        return Split(list);
    }

    protected override Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter answer, CancellationToken cancellationToken)
    {
        if (answer.IsJson)
            throw new LutraException(LutraError.InvalidArgument, "The shell has no JSON output. Use a command instead, such as: lutra get KEY -o json");
        var endpoints = EndpointsOf(parsed);
        var setup = new ShellSession.Setup(
            client, ShellWording.Client, server => Connect([server], parsed),
            [$"Lutra {LutraVersion.Text} at {string.Join(", ", endpoints)}", "Commands: put, get, delete, getall, leader, members, status, help, exit"],
            parsed.GetValue(sync))
        {
            Program = (commands, () => ((LutraClient)client).Options),
        };
        return Task.Run(() => ShellSession.OnConsole(setup).Run(cancellationToken), CancellationToken.None);
    }
}
