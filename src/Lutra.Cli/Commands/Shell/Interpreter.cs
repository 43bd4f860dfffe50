using Lutra.Cli.Client;
using Lutra.Cli.Commands.Shell.Verbs;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli.Commands.Shell;

/// <summary>
/// Finds and runs the commands of the shell, and reports their errors. The shell's own verbs come first, because scripts rely on what they
/// do and print. Lines with an option, and all others, go to the commands of the command line.
/// </summary>
internal sealed class Interpreter
{
    private readonly ShellContext shell;
    private readonly Dictionary<string, Verb> byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Verb> verbs;
    private readonly ProgramCommands? commands;
    private readonly Func<LutraClientOptions>? connection;

    /// <param name="more">Additional commands. They replace others with the same name.</param>
    public Interpreter(ShellContext shell, IReadOnlyList<Verb> more, (ProgramCommands, Func<LutraClientOptions>)? program = null)
    {
        this.shell = shell;
        (commands, connection) = (program?.Item1, program?.Item2);
        Verb help = new(["help"], "help [<command>]", "lists the commands, or explains one", (_, words, stop) => words.Count switch
        {
            0 => Help(),
            _ when !byName.ContainsKey(words[0]) && commands?.Find(words[0]) is not null => RunCommandAsync([.. words, "--help"], stop),
            1 => Help(words[0]),
            _ => null,
        });
        Verb history = new(["history"], "history", "shows the previous lines", (_, words, _) => words.Count == 0 ? History() : null)
        {
            Details = "The last 1000 lines of all sessions. Browse them with the arrow keys.\nLUTRA_HISTORY sets the file; if it is empty, no history is kept.",
        };
        Verb exit = new(["exit", "quit"], "exit", "ends the shell; so does Ctrl+D", (_, _, _) => Exit())
        {
            Details = "At the prompt of a node it stops the node, and in lutra dev all nodes.",
        };
        verbs = [.. more, .. KeyVerbs.All, .. TransactionVerbs.All, .. WatchVerbs.All, .. ClusterVerbs.All, .. MemberVerbs.All, history, help, exit];
        foreach (var verb in verbs)
        {
            foreach (var name in verb.Names)
                byName.TryAdd(name, verb);
        }

        // A command whose name was taken by another is not listed.
        verbs.RemoveAll(verb => byName[verb.Names[0]] != verb);
    }

    /// <summary>The command "exit" was run.</summary>
    public bool HasEnded { get; private set; }

    public IEnumerable<string> Names => byName.Keys.Union(commands?.All.Select(static command => command.Name) ?? []);

    /// <summary>The arguments of a command that can be completed.</summary>
    public IEnumerable<string> ArgumentsOf(string name) =>
        name.Equals("help", StringComparison.OrdinalIgnoreCase) ? Names : byName.TryGetValue(name, out var verb) ? verb.Words : [];

    public bool TakesKeys(string name) => (byName.TryGetValue(name, out var verb) && verb.TakesKeys)
        || commands?.Find(name)?.Arguments.Any(KeyCompletion.TakesKey) is true;

    /// <summary>Runs a line. A line that fails within a transaction makes its commit fail.</summary>
    public async Task<ExitCode> RunAsync(string line, CancellationToken cancellationToken)
    {
        var code = await RunWordsAsync(line, cancellationToken);
        if (code is not (ExitCode.Ok or ExitCode.NotFound or ExitCode.CompareFailed) && shell.Queued is not null)
            shell.HasRefusedCommand = true;
        return code;
    }

    private async Task<ExitCode> RunWordsAsync(string line, CancellationToken cancellationToken)
    {
        try
        {
            var words = WordSplitter.Split(line, allowsComments: true);
            if (words.Count == 0)
                return ExitCode.Ok;
            if (commands is not null && words is ["lutra", _, ..])
                return await RunCommandAsync(words[1..], cancellationToken);
            if (byName.TryGetValue(words[0], out var verb) && !HasOption(verb, words, line)
                && verb.RunAsync(shell, words[1..], cancellationToken) is { } running)
            {
                return await running;
            }

            // Without an option, a line that a verb refuses has the wrong number of arguments, and gets the verb's shorter usage.
            var isMeant = verb is null or { Names: ["history"] } || words.Any(static word => word.StartsWith('-'));
            if (isMeant && commands?.Find(words[0]) is { } command)
                return await RunCommandAsync([command.Name, .. words[1..]], cancellationToken);
            if (verb is null)
                return shell.Refuse(ExitCode.Usage, shell.Wording.UnknownCommand);
            var advice = words.Count > 3 && verb.Names[0] == "put" ? "   (quote a value that contains spaces)" : "";
            return shell.Refuse(ExitCode.Usage, $"Usage: {verb.Usage}{advice}");
        }
        catch (LutraException fault)
        {
            return shell.Fail(ErrorOutput.ExitCodeOf(fault), fault.Message);
        }
        catch (FormatException fault)
        {
            return shell.Fail(ExitCode.Usage, fault.Message);
        }
        catch (OperationCanceledException)
        {
            return shell.Fail(ExitCode.UnknownOutcome, "Cancelled before the server responded. A write may or may not have been applied.");
        }
    }

    /// <summary>Whether the verb would take an option for a key, a server or a compare. A word in quotes is never an option.</summary>
    private bool HasOption(Verb verb, List<string> words, string line)
    {
        if (!verb.TakesKeys)
        {
            return commands is not null && verb.Names[0] is "status" or "txn"
                && words.Skip(1).FirstOrDefault(static word => word != BeyondFolderOption.Flag) is ['-', ..];
        }

        var word = WordSplitter.Next(line, 0);
        for (var at = 1; at < words.Count; at++)
        {
            word = WordSplitter.Next(line, word!.Value.End);

            // A value may look like the option of another program.
            var isValue = verb.Names[0] == "put" && at == 2 && commands?.HasOption(words[0], words[at]) is not true;
            if (word is { Quote: '\0' } && !isValue && (words[at] == "--" || UnknownOptions.IsOption(words[at])))
                return true;
        }

        return false;
    }

    private Task<ExitCode> RunCommandAsync(List<string> words, CancellationToken cancellationToken) => shell.Queued is null
        ? commands!.RunAsync([.. words], connection!(), cancellationToken)
        : Task.FromResult(shell.Fail(ExitCode.Usage, "this command cannot be part of a transaction"));

    private Task<ExitCode> Help()
    {
        var width = verbs.Where(verb => verb.Usage.Length <= 24).Max(verb => verb.Usage.Length);
        foreach (var verb in verbs)
        {
            shell.WriteLine(verb.Usage.Length <= width ? $"  {verb.Usage.PadRight(width)}  {verb.Help}{Others(verb)}" : $"  {verb.Usage}\n  {"".PadRight(width)}  {verb.Help}{Others(verb)}");
        }

        if (commands is not null)
            shell.WriteLine("The commands of lutra work too, such as get --prefix, history KEY and doctor.\nTo list them: lutra --help");
        shell.WriteLine("For details and examples: help put");
        return Task.FromResult(ExitCode.Ok);
    }

    private Task<ExitCode> Help(string name)
    {
        if (!byName.TryGetValue(name, out var verb))
            return Task.FromResult(shell.Refuse(ExitCode.Usage, shell.Wording.UnknownCommand));
        shell.WriteLine($"{verb.Usage}{Others(verb)}");
        shell.WriteLine($"  {verb.Help}");
        if (verb.Details.Length > 0)
            shell.WriteLine(string.Join('\n', verb.Details.Split('\n').Select(line => $"  {line}")));
        return Task.FromResult(ExitCode.Ok);
    }

    private static string Others(Verb verb) => verb.Names.Length > 1 ? $" (also: {string.Join(", ", verb.Names[1..])})" : "";

    private Task<ExitCode> History()
    {
        foreach (var line in shell.History)
            shell.WriteLine(line);
        return Task.FromResult(ExitCode.Ok);
    }

    private Task<ExitCode> Exit()
    {
        HasEnded = true;
        return Task.FromResult(ExitCode.Ok);
    }
}
