using System.Buffers;
using System.Text;
using System.Text.Json;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;
using Lutra.Protocol.Json;
using Lutra.Recipes.Keys;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Keys;

internal enum ListingForm
{
    Plain,
    Json,

    /// <summary>A table for a terminal.</summary>
    Columns,

    /// <summary>A table with borders. See <see cref="ResultWriter.IsPipedTable"/>.</summary>
    Frame,
}

/// <summary>Prints the keys of a range as they arrive, a block at a time, for <c>keys</c> and <c>get --prefix</c>.</summary>
internal sealed class KeyListing(ListingForm form, bool withValues, TextWriter output)
{
    private const int BlockKeys = 1000;
    private const int BlockBytes = 256 * 1024;

    // A wider cell shifts only its own row.
    private const int WidthMax = 60;

    private static readonly string[] Columns = ["key", "value", "revision"];

    private readonly ArrayBufferWriter<byte> buffer = new();

    // The first block decides.
    private int[] widths = [];
    private bool hasBegun;

    /// <param name="secrets">Null: print secrets as they are stored.</param>
    /// <returns>The number of keys.</returns>
    public static Task<long> PrintAsync(
        ILutraClient client, RangeOperation range, ReadOptions options, ResultWriter writer, SecretKeyRing? secrets,
        CancellationToken cancellationToken)
    {
        var form = writer switch
        {
            { IsJson: true } => ListingForm.Json,
            { IsPipedTable: true } => ListingForm.Frame,
            { IsTable: true } => ListingForm.Columns,
            _ => ListingForm.Plain,
        };
        var keys = new RangePager(client, options).KeysAsync(range, cancellationToken).Select(each => secrets?.Decrypt(each) ?? each);
        return new KeyListing(form, !range.KeysOnly, Console.Out).PrintAsync(keys);
    }

    /// <returns>The number of keys.</returns>
    public async Task<long> PrintAsync(IAsyncEnumerable<KeyValue> keys)
    {
        var (block, blockBytes, count) = (new List<KeyValue>(), 0, 0L);
        await foreach (var found in keys)
        {
            if (block.Count == BlockKeys || blockBytes >= BlockBytes)
            {
                Print(block, isLast: false);
                block.Clear();
                blockBytes = 0;
            }

            block.Add(found);
            blockBytes += found.Key.Length + found.Value.Length;
            count++;
        }

        Print(block, isLast: true);
        return count;
    }

    private static string[] RowOf(KeyValue found) =>
        [ResultWriter.Text(found.Key.Span), ResultWriter.Text(found.Value.Span), found.ModRevision.ToString()];

    private void Print(List<KeyValue> block, bool isLast)
    {
        buffer.ResetWrittenCount();
        if (form == ListingForm.Json)
            PrintJson(block, isLast);
        else if (form == ListingForm.Plain || !withValues)
            PrintPlain(block);
        else
            PrintTable(block.ConvertAll(RowOf), isLast);
        hasBegun = true;
    }

    private void PrintPlain(List<KeyValue> block)
    {
        foreach (var found in block)
        {
            PrintableText.Write(found.Key.Span, buffer);
            if (withValues)
            {
                buffer.Write("\t"u8);
                PrintableText.Write(found.Value.Span, buffer);
                Encoding.UTF8.GetBytes($"\t{found.ModRevision}", buffer);
            }

            Encoding.UTF8.GetBytes(output.NewLine, buffer);
        }

        output.WriteUtf8(buffer.WrittenSpan);
    }

    // All blocks form one array, which stays open if the listing fails.
    private void PrintJson(List<KeyValue> block, bool isLast)
    {
        using (var json = new Utf8JsonWriter(buffer, ResultWriter.JsonOptions))
        {
            json.WriteStartArray();
            block.ForEach(each => Write(json, each));
        }

        output.Write(hasBegun ? ',' : '[');
        output.WriteUtf8(buffer.WrittenSpan[1..]);
        if (isLast)
            output.WriteLine(ResultWriter.JsonOptions.Indented && block.Count > 0 ? $"{output.NewLine}]" : "]");
    }

    // The same as ResultWriter.Json, whose nodes need buffers of many times the size of a value.
    private void Write(Utf8JsonWriter json, KeyValue found)
    {
        json.WriteStartObject();
        BytesJson.Write(json, JsonEncodedText.Encode("key"), JsonEncodedText.Encode("key_base64"), found.Key.Span);
        if (withValues)
            BytesJson.Write(json, JsonEncodedText.Encode("value"), JsonEncodedText.Encode("value_base64"), found.Value.Span);
        json.WriteNumber("revision", found.ModRevision.Value);
        json.WriteNumber("create_revision", found.CreateRevision.Value);
        json.WriteNumber("version", found.Version);
        if (found.Lease != 0)
            json.WriteNumber("lease", found.Lease);
        json.WriteEndObject();
    }

    private void PrintTable(List<string[]> rows, bool isLast)
    {
        if (!hasBegun)
        {
            rows.Insert(0, Columns);
            widths = [.. Columns.Select((_, column) => Math.Min(WidthMax, rows.Max(row => CompactTable.WidthOf(row[column]))))];
        }

        if (form == ListingForm.Columns)
        {
            // The values come last and are left to the terminal to wrap, so that they appear as they are stored.
            PrintLines(rows.ConvertAll(row => CompactTable.Padded([row[0], row[2]], [widths[0], widths[2]]) + row[1]));
            return;
        }

        var lines = rows.ConvertAll(row => $"│ {string.Join(" │ ", row.Zip(widths, CompactTable.Pad))} │");
        if (!hasBegun)
            lines = [Border('╭', '┬', '╮'), lines[0], Border('├', '┼', '┤'), .. lines.Skip(1)];
        if (isLast)
            lines.Add(Border('╰', '┴', '╯'));
        PrintLines(lines);
    }

    private string Border(char left, char between, char right) =>
        left + string.Join(between, widths.Select(width => new string('─', width + 2))) + right;

    private void PrintLines(List<string> lines)
    {
        if (lines.Count > 0)
            output.WriteLine(string.Join(output.NewLine, lines));
    }
}
