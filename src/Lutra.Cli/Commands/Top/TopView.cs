using System.Globalization;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Cli.Screen;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Cli.Commands.Top;

/// <summary>Draws a cluster for terminals of any size: the most important first, and in narrow ones fewer columns.</summary>
internal static class TopView
{
    private static readonly Style Good = new(Colour.Green, IsBold: true);
    private static readonly Style Warning = new(Colour.Yellow, IsBold: true);
    private static readonly Style Problem = new(Colour.Red, IsBold: true);

    public static Grid Draw(ClusterLook look, DateTimeOffset now, int width, int height)
    {
        var grid = new Grid(Math.Max(1, width), Math.Max(1, height));
        StyledLine[] lines = [.. Lines(look, now, grid.Width)];
        for (var y = 0; y < Math.Min(lines.Length, grid.Height); y++)
            grid.Write(0, y, grid.Width, lines[y].Text, lines[y].Style);
        var last = lines.Length < grid.Height ? "q quits" : $"q quits. {lines.Length - grid.Height + 1} more lines need a taller terminal.";
        grid.Fill(0, grid.Height - 1, grid.Width, 1, Cell.Blank);
        grid.Write(0, grid.Height - 1, grid.Width, last, Style.Faint);
        return grid;
    }

    /// <param name="width">Longer texts are wrapped.</param>
    public static IEnumerable<StyledLine> Lines(ClusterLook look, DateTimeOffset now, int width)
    {
        var findings = look.Report.Findings;
        if (look.Fault is { } fault)
        {
            foreach (var line in TextLayout.Wrap($"No node has responded for {Figures.Duration(now - look.Time)}. {fault.Message}", width))
                yield return new StyledLine(line, Problem);
        }

        var state = findings is [{ Level: not FindingLevel.Note } worst, ..] ? StyleOf(worst.Level) : Good;
        var time = look.Time.ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        foreach (var line in TextLayout.Wrap($"{time} {ResultWriter.Text(look.Report.Headline)}", width))
            yield return new StyledLine(line, look.Fault is null ? state : Style.Faint);
        foreach (var line in TextLayout.Wrap(ResultWriter.Text(look.Report.Detail), width))
            yield return new StyledLine(line, Style.Plain);
        yield return new StyledLine("", Style.Plain);
        foreach (var line in MemberTable.Lines(look.Report.Members, width))
            yield return line;
        yield return new StyledLine("", Style.Plain);
        foreach (var finding in findings)
        {
            foreach (var line in finding.Lines(width))
                yield return new StyledLine(line, StyleOf(finding.Level));
        }

        if (findings.Length > 0)
            yield return new StyledLine("", Style.Plain);
        foreach (var line in look.Report.Facts.Lines(width))
            yield return new StyledLine(line, Style.Plain);
    }

    private static Style StyleOf(FindingLevel level) => level switch
    {
        FindingLevel.Problem => Problem,
        FindingLevel.Warning => Warning,
        _ => Style.Plain,
    };
}

internal readonly record struct StyledLine(string Text, Style Style);
