using System.Text;
using Spectre.Console;

namespace Lutra.Cli.Output;

/// <summary>A table without borders that fits a terminal and never splits a word, so that addresses can be copied.</summary>
internal static class CompactTable
{
    private const string Gap = "  ";

    /// <summary>
    /// A last cell that does not fit goes below its row. If the other columns do not fit either, each row becomes a list of fields.
    /// </summary>
    public static IEnumerable<string> Lines(IReadOnlyList<string> columns, IReadOnlyList<IReadOnlyList<string>> rows, int width)
    {
        IReadOnlyList<string>[] all = [columns, .. rows];
        int[] widths = [.. Enumerable.Range(0, columns.Count - 1).Select(column => all.Max(row => WidthOf(row[column])))];
        return Padded(columns, widths).Length + columns[^1].Length <= width
            ? all.SelectMany(row => Aligned(row, widths, width))
            : rows.SelectMany(row => Fields(columns, row, width));
    }

    /// <summary>The cells before the last column. A table that streams its rows chooses the widths itself.</summary>
    public static string Padded(IReadOnlyList<string> row, int[] widths) =>
        string.Concat(widths.Select((cellWidth, column) => Pad(row[column], cellWidth) + Gap));

    public static string Pad(string cell, int width) => cell + new string(' ', Math.Max(0, width - WidthOf(cell)));

    public static int WidthOf(string cell) => Ascii.IsValid(cell) ? cell.Length : cell.GetCellWidth();

    private static IEnumerable<string> Aligned(IReadOnlyList<string> row, int[] widths, int width)
    {
        var start = Padded(row, widths);
        return start.Length + row[^1].Length <= width
            ? [(start + row[^1]).TrimEnd()]
            : [start.TrimEnd(), .. TextLayout.Wrap(row[^1], width - Gap.Length).Select(line => Gap + line)];
    }

    private static IEnumerable<string> Fields(IReadOnlyList<string> columns, IReadOnlyList<string> row, int width) => columns.Zip(row).Skip(1)
        .Where(field => field.Second.Length > 0)
        .SelectMany(field => TextLayout.Pair(field.First, field.Second, columns.Max(name => name.Length), width))
        .Prepend(row[0]);
}
