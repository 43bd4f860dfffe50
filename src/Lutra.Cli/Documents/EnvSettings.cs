using System.Text;
using System.Text.RegularExpressions;
using Lutra.Documents;

namespace Lutra.Cli.Documents;

/// <summary>Settings as the lines of a .env file. Nothing is expanded: <c>$HOME</c> is text.</summary>
internal sealed partial class EnvSettings
{
    private readonly StringReader lines;
    private long number;

    private EnvSettings(StringReader lines) => this.lines = lines;

    /// <exception cref="LutraException">The file is invalid or too large. The message names the line.</exception>
    public static SettingsDocument Read(string text)
    {
        using var lines = new StringReader(text);
        return new SettingsDocument(new EnvSettings(lines).ReadAll(), isEnvironment: true);
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> variables) =>
        string.Concat(variables.Select(each => $"{each.Key}={Quote(each.Value)}\n"));

    [GeneratedRegex(@"^(?:export\s+)?(?<name>[\w.:-]+)\s*=")]
    public static partial Regex Assignment();

    // A shell reads these forms in the same way, except for a carriage return.
    private static string Quote(string value)
    {
        if (value.All(each => char.IsAsciiLetterOrDigit(each) || "_-.,:/@+%".Contains(each, StringComparison.Ordinal)))
            return value;
        return value.AsSpan().ContainsAny('\'', '\r') ? $"\"{string.Concat(value.Select(Escape))}\"" : $"'{value}'";
    }

    private static string Escape(char each) => each switch
    {
        '\\' or '"' or '$' or '`' => $"\\{each}",
        '\r' => "\\r",
        _ => $"{each}",
    };

    private static char? Unescape(char each) => each switch
    {
        '\\' or '"' or '$' or '`' => each,
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        _ => null,
    };

    [GeneratedRegex(@"[ \t]#.*")]
    private static partial Regex Comment();

    private SettingsNode.Mapping ReadAll()
    {
        var members = new List<(string, SettingsNode)>();
        while (NextLine()?.TrimStart() is { } line)
        {
            if (line is "" or ['#', ..])
                continue;
            if (Assignment().Match(line) is not { Success: true } assignment)
                throw SettingsDocument.Fault(number, "expected NAME=value, or a comment that begins with #.");
            SettingsNode.CheckBounds(number, depth: 1, members.Count);
            var (first, rest) = (number, line[assignment.Length..]);
            var value = rest.TrimStart(' ', '\t') is [('"' or '\'') and var quote, .. var quoted]
                ? ReadQuoted(quote, quoted)
                : Comment().Replace(rest, "").Trim(' ', '\t');
            members.Add((assignment.Groups["name"].Value, new SettingsNode.Scalar(value) { Line = first }));
        }

        return new SettingsNode.Mapping(members);
    }

    /// <param name="start">What follows the opening quote on its line.</param>
    private string ReadQuoted(char quote, string start)
    {
        var (first, value) = (number, new StringBuilder());
        for (var line = start; line is not null; line = NextLine())
        {
            for (var at = 0; at < line.Length; at++)
            {
                if (line[at] == quote)
                {
                    return line.AsSpan(at + 1).TrimStart() is [] or ['#', ..]
                        ? value.ToString()
                        : throw SettingsDocument.Fault(first, $"the quote {quote} is closed on line {number}, but more text follows it.");
                }

                var escaped = quote == '"' && line.AsSpan(at) is ['\\', var next, ..] ? Unescape(next) : null;
                value.Append(escaped ?? line[at]);
                if (escaped is not null)
                    at++;
            }

            value.Append('\n');
        }

        throw SettingsDocument.Fault(first, $"the quote {quote} is never closed.");
    }

    private string? NextLine()
    {
        number++;
        var line = lines.ReadLine();
        return line.AsSpan().Contains('\0') ? throw SettingsDocument.Fault(number, "a variable cannot contain NUL.") : line;
    }
}
