using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Text;
using Spectre.Console;

namespace Lutra.Cli.Output;

/// <summary>Writes results to standard output as tables, plain lines or JSON.</summary>
internal sealed class ResultWriter(OutputFormat asked)
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // A pipe never receives escape codes.
    public static readonly IAnsiConsole Styled = AnsiConsole.Create(new AnsiConsoleSettings
    {
        Out = new AnsiConsoleOutput(StandardStreams.RawOut),
        Ansi = Console.IsOutputRedirected ? AnsiSupport.No : AnsiSupport.Detect,
        ColorSystem = Console.IsOutputRedirected ? ColorSystemSupport.NoColors : ColorSystemSupport.Detect,

        // The streams decide whether there is a terminal. Spectre would go by variables such as JENKINS_URL.
        Interactive = InteractionSupport.Yes,
        Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
    });

    /// <summary>Whether escape sequences for colours may be written to <see cref="StandardStreams.RawOut"/>.</summary>
    public static bool HasColour => Styled.Profile.Capabilities is { Ansi: true, ColorSystem: not ColorSystem.NoColors };

    public bool IsJson => asked == OutputFormat.Json;

    public bool IsTable => asked == OutputFormat.Table || (asked == OutputFormat.Auto && !Console.IsOutputRedirected);

    /// <summary>A script may parse such a table, so it keeps the borders and headings with which it was released.</summary>
    public bool IsPipedTable => IsTable && Console.IsOutputRedirected;

    /// <summary>The columns available to a line of output.</summary>
    public int Width => !IsTable ? int.MaxValue : Console.IsOutputRedirected || Console.WindowWidth <= 0 ? 80 : Math.Max(Console.WindowWidth, 40);

    /// <summary>For writing what <see cref="Json(JsonNode)"/> would.</summary>
    public static JsonWriterOptions JsonOptions =>
        Console.IsOutputRedirected ? default : new() { Indented = true, Encoder = Indented.Encoder };

    public static void Json(JsonNode node) => Console.Out.WriteLine(node.ToJsonString(Console.IsOutputRedirected ? null : Indented));

    /// <summary>Writes a result that is one line unless JSON was asked for.</summary>
    public void Write(JsonNode json, string line)
    {
        if (IsJson)
            Json(json);
        else
            Console.Out.WriteLine(line);
    }

    /// <summary>A terminal gets the value as text. A pipe gets its bytes, with a line end only if a format was chosen.</summary>
    public void WriteValue(ReadOnlySpan<byte> value)
    {
        if (!Console.IsOutputRedirected)
        {
            Console.Out.WriteLine(PrintableText.Of(value, keepsLines: true));
            return;
        }

        Console.Out.Flush();
        StandardStreams.Output.Write(value);
        if (asked != OutputFormat.Auto)
            StandardStreams.Output.Write("\n"u8);
        StandardStreams.Output.Flush();
    }

    /// <summary>Returns keys and values as one line. Control characters and invalid UTF-8 become \xNN.</summary>
    public static string Text(ReadOnlySpan<byte> bytes) => PrintableText.Of(bytes);

    /// <summary>Returns a text as one line, with control characters as \xNN.</summary>
    public static string Text(string name) => PrintableText.Of(name);

    /// <summary>Uses base64 for keys and values that are not UTF-8.</summary>
    public static JsonObject Json(KeyValue found, bool withValue = true)
    {
        var json = new JsonObject();
        Bytes(json, "key", found.Key);
        if (withValue)
            Bytes(json, "value", found.Value);
        json["revision"] = found.ModRevision.Value;
        json["create_revision"] = found.CreateRevision.Value;
        json["version"] = found.Version;
        if (found.Lease != 0)
            json["lease"] = found.Lease;
        return json;
    }

    public static string TypeOf(KeyDifference difference) =>
        difference.Before is null ? "created" : difference.After is null ? "deleted" : "changed";

    /// <summary>Writes a table, or lines with tabs between the cells.</summary>
    public void CompactRows(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
    {
        foreach (var line in IsTable ? CompactTable.Lines(columns, [.. rows], Width) : rows.Select(row => string.Join('\t', row)))
            Console.Out.WriteLine(line);
    }

    /// <summary>Like <see cref="CompactRows"/>, for the tables that have borders if <see cref="IsPipedTable"/>.</summary>
    public void Rows(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
    {
        if (!IsPipedTable)
        {
            CompactRows(columns, rows);
            return;
        }

        var table = new Table { Border = TableBorder.Rounded }.AddColumns([.. columns.Select(Markup.Escape)]);
        foreach (var row in rows)
            table.AddRow(row.Select(cell => new Markup(Markup.Escape(PrintableText.Of(cell, keepsLines: true)))).ToArray());
        Styled.Write(table);
    }

    public static void Bytes(JsonObject json, string name, ReadOnlyMemory<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes.Span))
            json[name] = Encoding.UTF8.GetString(bytes.Span);
        else
            json[name + "_base64"] = Convert.ToBase64String(bytes.Span);
    }
}

internal enum OutputFormat
{
    /// <summary>A table on a terminal, otherwise plain lines.</summary>
    Auto,
    Table,
    Plain,
    Json,
}
