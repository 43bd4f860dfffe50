using Lutra.Cli.Output;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Client;

/// <summary>Lays out what a node reported of its cluster. The lines have no control characters, whoever wrote the texts.</summary>
internal static class ReportText
{
    private const int LevelWidth = 8;

    /// <summary>The finding with its advice, and its command on a line of its own.</summary>
    public static IEnumerable<string> Lines(this Finding finding, int width)
    {
        foreach (var line in Pair(finding.Level.ToString().ToLowerInvariant(), $"{finding.Text} {finding.Advice}", LevelWidth, width))
            yield return line;
        if (finding.Command is not { Length: > 0 } command)
            yield break;

        // Continuation lines keep a long command valid in a shell.
        var indent = new string(' ', LevelWidth + 2);
        string[] parts = [.. TextLayout.Wrap(ResultWriter.Text(command), width - indent.Length - "$  \\".Length)];
        for (var at = 0; at < parts.Length; at++)
            yield return $"{indent}{(at == 0 ? '$' : ' ')} {parts[at]}{(at < parts.Length - 1 ? " \\" : "")}";
    }

    public static IEnumerable<string> Lines(this IReadOnlyList<ClusterFact> facts, int width) =>
        facts.SelectMany(fact => Pair(fact.Name, fact.Text, facts.Max(one => one.Name.Length), width));

    // Without the margin of a help page.
    private static IEnumerable<string> Pair(string name, string text, int left, int width) =>
        TextLayout.Pair(ResultWriter.Text(name), ResultWriter.Text(text), left, width).Select(line => line.Length > 2 ? line[2..] : "");
}
