using System.Text;
using System.Text.RegularExpressions;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Documents;

/// <summary>Settings as the lines of a .env file. Nothing is expanded: <c>$HOME</c> is text.</summary>
internal sealed partial class EnvSettings
{
    private readonly StringReader lines;
    private readonly string text;
    private long number;

    // Offsets in the text.
    private int lineEnd;
    private int nextLineStart;

    private EnvSettings(string text, StringReader lines) => (this.text, this.lines) = (text, lines);

    /// <exception cref="LutraException">The file is invalid or too large. The message names the line.</exception>
    public static SettingsDocument Read(string text)
    {
        using var lines = new StringReader(text);
        return new SettingsDocument(new EnvSettings(text, lines).ReadAll(), isEnvironment: true);
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> variables) =>
        string.Concat(variables.Select(each => $"{each.Key}={Quote(each.Value)}\n"));

    [GeneratedRegex(@"^(?:export\s+)?(?<name>[\w.:-]+)\s*=")]
    public static partial Regex Assignment();

    /// <summary>A shell reads these forms in the same way, except for a carriage return.</summary>
    public static string Quote(string value)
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
                : ReadUnquoted(rest);
            members.Add((assignment.Groups["name"].Value, value with { Line = first }));
        }

        return new SettingsNode.Mapping(members);
    }

    private SettingsNode.Scalar ReadUnquoted(string rest)
    {
        var (value, start) = (Comment().Replace(rest, "").Trim(' ', '\t'), lineEnd - rest.TrimStart(' ', '\t').Length);
        return new SettingsNode.Scalar(value, start..(start + value.Length));
    }

    /// <param name="start">What follows the opening quote on its line.</param>
    private SettingsNode.Scalar ReadQuoted(char quote, string start)
    {
        var (first, opening, value) = (number, lineEnd - start.Length - 1, new StringBuilder());
        for (var line = start; line is not null; line = NextLine())
        {
            for (var at = 0; at < line.Length; at++)
            {
                if (line[at] == quote)
                {
                    return line.AsSpan(at + 1).TrimStart() is [] or ['#', ..]
                        ? new SettingsNode.Scalar(value.ToString(), opening..(lineEnd - line.Length + at + 1))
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
        if (lines.ReadLine() is not { } line)
            return null;
        lineEnd = nextLineStart + line.Length;
        nextLineStart = lineEnd + (text.AsSpan(lineEnd) is ['\r', '\n', ..] ? 2 : 1);
        return line.AsSpan().Contains('\0') ? throw SettingsDocument.Fault(number, "a variable cannot contain NUL.") : line;
    }
}
