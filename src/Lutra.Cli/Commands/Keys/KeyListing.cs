using System.Text.Json.Nodes;
using Lutra.Abstractions;
using Lutra.Cli.Output;
using Lutra.Extensions.Hosting.Secrets;
using Spectre.Console;

namespace Lutra.Cli.Commands.Keys;

/// <summary>Prints the keys of a range, for <c>keys</c> and <c>get --prefix</c>.</summary>
internal static class KeyListing
{
    private const int PageSize = 1000;

    // A longer key shifts only its own row.
    private const int KeyWidthMax = 60;

    private static readonly string[] Columns = ["key", "value", "revision"];

    /// <param name="secrets">Null: print secrets as they are stored.</param>
    /// <returns>The number of keys.</returns>
    public static async Task<int> PrintAsync(
        ILutraClient client, RangeOperation range, ReadOptions options, ResultWriter writer, SecretKeyRing? secrets,
        CancellationToken cancellationToken)
    {
        var found = await new RangePager(client, options) { PageKeysMax = PageSize }
            .KeysAsync(range, cancellationToken)
            .Select(each => secrets?.Decrypt(each) ?? each)
            .ToListAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. found.Select(each => ResultWriter.Json(each, withValue: !range.KeysOnly))]));
        else if (range.KeysOnly)
            found.ForEach(each => Console.Out.WriteLine(ResultWriter.Text(each.Key.Span)));
        else if (writer is { IsTable: true, IsPipedTable: false })
            TerminalLines(found).ForEach(Console.Out.WriteLine);
        else
            writer.Rows(Columns, found.Select(RowOf));
        return found.Count;
    }

    /// <summary>The values come last and are left to the terminal to wrap, so that they appear as they are stored.</summary>
    public static List<string> TerminalLines(IEnumerable<KeyValue> found)
    {
        List<string[]> rows = [Columns, .. found.Select(RowOf)];
        int[] widths = [Math.Min(KeyWidthMax, rows.Max(row => row[0].GetCellWidth())), rows.Max(row => row[2].Length)];
        return rows.ConvertAll(row => CompactTable.Padded([row[0], row[2]], widths) + row[1]);
    }

    private static string[] RowOf(KeyValue found) =>
        [ResultWriter.Text(found.Key.Span), ResultWriter.Text(found.Value.Span), found.ModRevision.ToString()];
}
