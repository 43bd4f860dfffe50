using System.Buffers;
using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;
using Lutra.Recipes.Keys;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Copies;
using Lutra.Settings.Documents;

namespace Lutra.Server.WebConsole;

/// <summary>Writes and reads the console's files, piece by piece, with the code of <c>lutra export</c> and <c>lutra import</c>.</summary>
internal static class FileTransfer
{
    // Each lease takes a request to the leader.
    private const int PieceKeys = 2000;

    // A piece is in memory as keys, as lines and as JSON.
    private const int Copies = 3;

    /// <summary>Returns the next lines of a folder's export.</summary>
    public static async Task ExportAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "after", "after_base64", "revision"]);
        var range = KeyRange.Prefix(query.Bytes("prefix", "prefix_base64") ?? []);
        call.Count(range);
        if (query.Bytes("after", "after_base64") is { } after && range.Contains(after))
            range = range with { From = RangePager.KeyAfter(after) };
        var read = await ValuePage.FitAsync(call, new RangeOperation(range, PieceKeys, new Revision(query.Number("revision"))));
        await ConsoleReply.SendAsync(call, async json =>
        {
            var pageBytes = Math.Max(ValuePage.PageBytes, call.Api.Options.RequestSizeBytesMax);
            using var memory = await call.Client.ReserveRequestAsync((long)Copies * pageBytes, call.Aborted);
            var (page, exporter) = (await call.Node.RangeAsync(read, default, call.Aborted), new Exporter(call.Node));
            using var lines = new MemoryStream();
            await exporter.WriteAsync(page.KeyValues, lines, call.Aborted);
            json.WriteStartObject();
            json.WritePropertyName("lines");
            ExportLine.WriteText(json, lines.GetBuffer().AsSpan(0, (int)lines.Length));
            json.WriteNumber("keys", exporter.Written);
            json.WriteString("notes", string.Join(' ', exporter.Notes));
            if (page.More)
                json.WriteBase64String("last", page.KeyValues[^1].Key.Span);
            json.WriteEndObject();
        });
    }

    /// <summary>Returns the keys of an export, or the text of a settings file. The body is the file from the given line on.</summary>
    public static async Task ReadAsync(RestCall call)
    {
        var query = call.ParseQuery(["name", "line"]);
        var (name, line) = (SettingNames.Quote(query.Text("name") ?? "file"), query.Number("line", absent: 1));
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (bytes, _) => bytes.ToArray());
        FilePiece piece;
        using (await call.Client.TurnAsync(call.Aborted))
        {
            var text = TextInput.Decode(body, name);
            var utf8 = Encoding.UTF8.GetBytes(text);
            piece = line > 1 || ExportFormats.IsExport(utf8) ? await ReadKeysAsync(utf8, name, line) : new FilePiece([], [], [], text);
        }

        call.Body?.Release();
        await ConsoleReply.SendAsync(call, piece, ConsoleJson.Default.FilePiece);
    }

    private static async Task<FilePiece> ReadKeysAsync(byte[] utf8, string name, long firstLine)
    {
        using var input = new MemoryStream(utf8);
        var (reader, filter, keys) = (new ImportReader(input, firstLine), new ImportFilter(), new List<ImportedKey>());
        List<int> records = [];
        try
        {
            while (await reader.ReadAsync(CancellationToken.None) is { } line)
            {
                if (!filter.Takes(line))
                    continue;
                if (KeyKinds.Of(new KeyValue(line.Put.Key, line.Put.Value, default, default, Version: 1, Lease: 0)) == KeyKind.Record)
                    records.Add(keys.Count);
                keys.Add(ImportedKey.Of(line, revision: 0));
            }
        }
        catch (ImportException fault)
        {
            throw new RefusedException(Problem.Malformed($"Line {fault.Line} of {name} cannot be imported: {fault.Message}."));
        }

        return new FilePiece(keys, records, [.. filter.Notes]);
    }
}
