using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Pages;

/// <summary>Finds the shell commands of a page: its indented and shell blocks, and the prompts in its other blocks.</summary>
internal static partial class PageCommands
{
    public static IEnumerable<string> Parse(string page) => Block().Matches(Continuation().Replace(page, ""))
        .SelectMany(block => Command().Matches(block.Groups["shell"].Value).Concat(Prompt().Matches(block.Groups["other"].Value)))
        .Select(found => found.Groups["command"].Value);

    [GeneratedRegex(@"\\\n +")]
    private static partial Regex Continuation();

    [GeneratedRegex(@"```(?:sh|bash|shell)\n(?<shell>(?s:.*?))```|```(?<other>(?s:.*?))```|(?<=\n\n)(?<shell>(?: {4}.+\n)+)")]
    private static partial Regex Block();

    [GeneratedRegex(@"(?<command>for (?s:.*?)\bdone\b|\S.*)")]
    private static partial Regex Command();

    [GeneratedRegex(@"^ *(?:\$ |(?=(?:\./)?lutra ))(?<command>.+)", RegexOptions.Multiline)]
    private static partial Regex Prompt();
}
