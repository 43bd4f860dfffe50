using System.CommandLine;
using System.CommandLine.Parsing;
using System.ComponentModel;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Client;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Base of the commands that run the program after <c>--</c>.</summary>
internal abstract class JobCommand(string name, string description) : ClientCommand(name, description)
{
    private bool readsPassword;

    /// <summary>Add it after the other arguments.</summary>
    protected Argument<string[]> Words { get; } = new("command")
    {
        Description = "The program and its arguments. No shell interprets them",
        HelpName = "-- COMMAND",
        Arity = ArgumentArity.ZeroOrMore,
    };

    protected Option<bool> Graceful { get; } = new("--graceful")
    {
        Description = "Send a request to stop to the command alone, and end its other processes after it. For servers with workers",
    };

    public static LutraException Usage(string message) => new(LutraError.InvalidArgument, message);

    /// <summary>Refuses options that would have no effect.</summary>
    public static void Refuse(ParseResult parsed, string reason, params Option[] options)
    {
        if (options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw new UsageException($"{given.Name} {reason}.");
    }

    protected bool HasCommand(ParseResult parsed) => parsed.GetValue(Words) is { Length: > 0 };

    protected override string? LoginOf(ParseResult parsed)
    {
        var login = base.LoginOf(parsed);
        readsPassword = HasCommand(parsed) && login is { Length: > 0 } && ClientCredentials.Parse(login) is (_, null);
        if (readsPassword && Console.IsInputRedirected)
            throw Usage("Standard input is left to the command, so the password cannot be read from it. Set LUTRA_USER=NAME:PASSWORD.");

        // .NET leaves the echo off after the prompt.
        if (readsPassword)
            ControllingTerminal.Current?.SaveModes();
        return login;
    }

    /// <param name="example">The arguments before <c>--</c>, for the message about a missing command.</param>
    protected async Task<ExitCode> SuperviseAsync(ParseResult parsed, string example, Func<Supervisor, Task<ExitCode>> work)
    {
        var words = parsed.GetValue(Words) ?? [];
        if (words.Length == 0 || parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).Count() != words.Length)
            throw Usage($"Put the command after --, as in: lutra {Name} {example} -- COMMAND");
        Refuse(parsed, "cannot be combined with a command", Options.First(option => option.Name == "--output"));
        if (readsPassword)
            ControllingTerminal.Current?.RestoreModes();
        try
        {
            using var supervisor = new Supervisor(Executable.Find(words));
            ExitCode code;
            try
            {
                code = await work(supervisor);
            }
            catch (OperationCanceledException) when (supervisor.Stopping.IsCancellationRequested)
            {
                code = supervisor.StopCode;
            }

            supervisor.RepeatInterrupt(code);
            return code;
        }
        catch (Win32Exception failure)
        {
            ErrorOutput.Write($"Cannot run '{ResultWriter.Text(words[0])}': {failure.Message.TrimEnd('.')}.");
            if (words[0].Contains(' ', StringComparison.Ordinal))
                ErrorOutput.Hint("To run a line of shell code, write: -- sh -c 'LINE'");
            return failure.NativeErrorCode == Executable.NotFound ? ExitCode.ProgramNotFound : ExitCode.CannotExecute;
        }
    }
}
