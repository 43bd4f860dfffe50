using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Lutra.Cli.Client;

namespace Lutra.Cli.Commands.Help;

/// <summary>Completes the last word of a line that is still quoted as it was typed. Keys come from the servers that it names.</summary>
/// <param name="parse">Parses arguments as the program does.</param>
/// <param name="patience">How long to wait for keys.</param>
internal sealed partial class LineCompletion(Func<string[], ParseResult> parse, TimeSpan patience)
{
    // Stands for the unfinished word, to find the argument or option that would receive it.
    private const string Placeholder = "\0";

    /// <param name="bashWord">The end of the line that bash will replace; null for shells that quote and replace whole words.</param>
    public async Task<IEnumerable<string>> CompleteAsync(string line, string? bashWord)
    {
        var quoted = Word().Matches(line + Placeholder);
        string[] words = [.. quoted.Skip(1).Select(word => Unquote(word.Value))];
        if (words.Length == 0)
            return [];
        var last = words[^1][..^1];
        var option = last.StartsWith("--", StringComparison.Ordinal) ? last[..(last.IndexOf('=') + 1)] : "";
        var parsed = parse([.. words[..^1], option + Placeholder]);
        var found = (option.Length > 0 || !last.StartsWith('-')) && parsed.CommandResult.Children.Any(IsUnfinishedKey)
            ? (await KeysAsync(parsed, last[option.Length..])).Select(key => option + key)
            : CompletionCommand.Words(parsed.RootCommandResult.Command, [.. words[..^1], last]);
        if (bashWord is null)
            return found;

        // bash also divides words at : and =, and inserts a candidate as it is.
        var ends = found.Select(each => each[Math.Clamp(last.Length - Unquote(bashWord).Length, 0, each.Length)..]);
        return quoted[^1].Groups["open"].Success
            ? ends.Where(each => !SpecialInQuotes().IsMatch(each))
            : ends.Select(each => Special().Replace(each, @"\$0"));
    }

    private async Task<IReadOnlyList<string>> KeysAsync(ParseResult parsed, string typed)
    {
        await using var client = (parsed.CommandResult.Command as ClientCommand)?.TryConnectSilently(parsed);
        using var deadline = new CancellationTokenSource(patience);
        return client is null ? [] : await KeyCompletion.NamesAsync(client, typed, deadline.Token);
    }

    private static bool IsUnfinishedKey(SymbolResult result) => result.Tokens.Any(token => token.Value == Placeholder) && result switch
    {
        ArgumentResult given => KeyCompletion.TakesKey(given.Argument),
        OptionResult given => KeyCompletion.TakesKey(given.Option),
        _ => false,
    };

    private static string Unquote(string word) => string.Concat(Word().Match(word).Groups["text"].Captures.Select(part => part.Value));

    [GeneratedRegex("""(\\(?<text>.)|(?<quote>['"])(?<text>.*?)(\k<quote>|(?<open>\z))|(?<text>\S))+""", RegexOptions.Singleline)]
    private static partial Regex Word();

    [GeneratedRegex(@"[\x20-\x7e-[\w/.:=,+%\-]]")]
    private static partial Regex Special();

    [GeneratedRegex("""['"$`\\!]""")]
    private static partial Regex SpecialInQuotes();
}
