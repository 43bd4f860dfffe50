using System.Buffers;
using System.Text;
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
    private const int PieceLength = 2 * 1024 * 1024;
    private const int PieceLeases = 1000;

    /// <summary>Returns the next lines of a folder's export.</summary>
    public static async Task ExportAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "after", "after_base64", "revision"]);
        var range = KeyRange.Prefix(query.Bytes("prefix", "prefix_base64") ?? []);
        call.Count(range);
        if (query.Bytes("after", "after_base64") is { } after && range.Contains(after))
            range = range with { From = RangePager.KeyAfter(after) };
        var (exporter, revision, last) = (new Exporter(call.Node), new Revision(query.Number("revision")), (byte[]?)null);
        await using var lines = new StringWriter { NewLine = "\n" };
        using (await call.Client.ReserveRequestAsync(call.Api.Options.RequestSizeBytesMax, call.Aborted))
        {
            var (pager, leased) = (new RangePager(call.Node), 0);
            await foreach (var page in pager.PagesAsync(new RangeOperation(range, Revision: revision), call.Aborted))
            {
                await exporter.WriteAsync(page.KeyValues, lines, call.Aborted);
                last = page.More ? page.KeyValues[^1].Key.ToArray() : null;

                // Each lease takes a request to the leader.
                leased += page.KeyValues.Count(key => key.Lease != 0);
                if (lines.GetStringBuilder().Length >= PieceLength || leased >= PieceLeases)
                    break;
            }
        }

        var piece = new ExportPiece(lines.ToString(), exporter.Written, exporter.LeftOut, last);
        await ConsoleReply.SendAsync(call, piece, ConsoleJson.Default.ExportPiece);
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
            piece = line > 1 || ExportFormats.IsExport(utf8) ? await ReadKeysAsync(utf8, name, line) : new FilePiece([], [], text);
        }

        call.Body?.Release();
        await ConsoleReply.SendAsync(call, piece, ConsoleJson.Default.FilePiece);
    }

    private static async Task<FilePiece> ReadKeysAsync(byte[] utf8, string name, long firstLine)
    {
        using var input = new MemoryStream(utf8);
        var (reader, filter, keys) = (new ImportReader(input, firstLine), new ImportFilter(), new List<ImportedKey>());
        try
        {
            while (await reader.ReadAsync(CancellationToken.None) is { } line)
            {
                if (filter.Takes(line))
                    keys.Add(ImportedKey.Of(line, revision: 0));
            }
        }
        catch (ImportException fault)
        {
            throw new RefusedException(Problem.Malformed($"Line {fault.Line} of {name} cannot be imported: {fault.Message}."));
        }

        return new FilePiece(keys, [.. filter.Notes]);
    }
}
