using System.CommandLine;
using Lutra.Abstractions.Text;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli.Commands.Shell;

/// <summary>The commands of the command line, which a prompt runs for the lines that its own verbs do not take.</summary>
/// <param name="Root">Builds the tree of commands.</param>
/// <param name="RunAsync">Runs the arguments of <c>lutra</c> with the prompt's connection.</param>
internal sealed record ProgramCommands(Func<Command> Root, Func<string[], LutraClientOptions, CancellationToken, Task<ExitCode>> RunAsync)
{
    public IReadOnlyList<Command> All => field ??= [.. Root().Subcommands.Where(static command => !command.Hidden)];

    public Command? Find(string name) =>
        All.FirstOrDefault(command => command.Aliases.Prepend(command.Name).Contains(name, StringComparer.OrdinalIgnoreCase));

    public bool HasOption(string command, string word) => word == "--help" || Find(command)?.FindOption(word.Split('=')[0]) is not null;

    /// <summary>The words as a command for the user to type.</summary>
    public static string LineOf(IEnumerable<string> words) => string.Join(' ', words.Select(ShellWord.QuoteIfNeeded).Prepend("lutra"));
}
