using System.CommandLine;
using System.CommandLine.Completions;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Help;

/// <summary>
/// <c>lutra completion</c> prints a completion script. The script calls the hidden command <c>lutra complete</c> as the user types.
/// </summary>
internal static class CompletionCommand
{
    private const string Bash = """
        # lutra completion for bash. To use it: source <(lutra completion bash)
        _lutra() {
            local found
            COMPREPLY=()
            while IFS= read -r found; do
                COMPREPLY+=("$found")
            done < <(lutra complete --line="${COMP_LINE:0:COMP_POINT}" --bash -- "$2" 2>/dev/null)
            if [[ ${COMPREPLY[0]-} == */ ]]; then compopt -o nospace 2>/dev/null; fi
        }
        complete -o default -F _lutra lutra ./lutra
        """;

    private const string Zsh = """
        #compdef lutra
        # lutra completion for zsh. To use it: source <(lutra completion zsh)
        _lutra() {
            local -a found
            found=(${(f)"$(lutra complete --line="${words[1,CURRENT]}" 2>/dev/null)"})
            (( $#found )) || { _files; return }
            compadd -S '' -- ${(M)found:#*/}
            compadd -- ${found:#*/}
            return 0
        }
        compdef _lutra lutra
        """;

    private const string Fish = """
        # lutra completion for fish. To use it: lutra completion fish | source
        function __lutra_words
            set -l found (lutra complete --line=(commandline -cp | string collect) 2>/dev/null)
            if test (count $found) -gt 0
                printf '%s\n' $found
            else
                __fish_complete_path (commandline -ct)
            end
        end
        complete -c lutra -f -a '(__lutra_words)'
        """;

    private const string PowerShell = """
        # lutra completion for PowerShell. To use it: lutra completion powershell | Out-String | Invoke-Expression
        Register-ArgumentCompleter -Native -CommandName lutra -ScriptBlock {
            param($wordToComplete, $commandAst, $cursorPosition)
            $words = @($commandAst.CommandElements | Select-Object -Skip 1 | ForEach-Object { $_.ToString() })
            if ($wordToComplete -eq '') { $words += '""' }
            lutra complete '--' @words 2>$null | ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
        }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh, fish or powershell" };
        shell.CompletionSources.Add("bash", "zsh", "fish", "powershell");
        var command = new Command("completion", "Prints a completion script for bash, zsh, fish or PowerShell") { shell };
        command.SetAction(parsed =>
        {
            var script = ScriptFor(parsed.GetRequiredValue(shell));
            if (script is null)
            {
                ErrorOutput.Write($"There is no completion script for \"{parsed.GetRequiredValue(shell)}\". Use bash, zsh, fish or powershell.");
                return (int)ExitCode.Usage;
            }

            Console.Out.WriteLine(script);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Returns null for an unknown shell.</summary>
    internal static string? ScriptFor(string shell) => shell.ToLowerInvariant() switch
    {
        "bash" => Bash,
        "zsh" => Zsh,
        "fish" => Fish,
        "powershell" or "pwsh" => PowerShell,
        _ => null,
    };

    /// <summary>The command that the scripts call with the words typed so far.</summary>
    /// <param name="parse">Parses arguments as the program does.</param>
    public static Command CreateComplete(Func<string[], ParseResult> parse)
    {
        var words = new Argument<string[]>("words");
        var line = new Option<string?>("--line") { Description = "The line up to the cursor, instead of its words" };
        var bash = new Option<bool>("--bash") { Description = "Print quoted replacements for the given end of the line" };
        var command = new Command("complete", "Completes a command line") { words, line, bash };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            // Only --line gets keys. A saved bash script of 0.7.0 or earlier expands its candidates, and so would run $(...) in a key.
            var typed = parsed.GetValue(words) ?? [];
            var found = parsed.GetValue(line) is { } text
                ? await new LineCompletion(parse, Patience).CompleteAsync(text, parsed.GetValue(bash) ? string.Concat(typed) : null)
                : Words(parsed.RootCommandResult.Command, typed);
            foreach (var each in found)
                Console.Out.WriteLine(each);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    internal static IEnumerable<string> Words(Command root, IReadOnlyList<string> typed)
    {
        var command = root;
        foreach (var word in typed.SkipLast(1))
            command = command.FindCommand(word) ?? command;
        var last = typed.Count == 0 ? "" : typed[^1].Trim('"');
        return Candidates(command, typed.Count > 1 ? typed[^2] : "", last).Where(each => each.StartsWith(last, StringComparison.Ordinal)).Distinct().Order(StringComparer.Ordinal);
    }

    /// <summary>After an option its values, after a dash the options, otherwise the subcommands and the values of the arguments.</summary>
    private static IEnumerable<string> Candidates(Command command, string before, string last)
    {
        if (command.FindOption(before) is { } option && option.ValueType != typeof(bool))
            return Values(option.GetCompletions(CompletionContext.Empty));
        if (last.StartsWith('-'))
            return command.Options.Where(each => !each.Hidden).Select(each => each.Name);
        return command.Subcommands.Where(each => !each.Hidden).Select(each => each.Name)
            .Concat(command.Arguments.SelectMany(each => Values(each.GetCompletions(CompletionContext.Empty))));
    }

    // Enum values are typed in lower case.
    private static IEnumerable<string> Values(IEnumerable<CompletionItem> items) => items.Select(each => each.Label.ToLowerInvariant());
}
