using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Protocol.Transactions;
using Lutra.Server.Calls.Results;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Replies;

/// <summary>Writes a <see cref="PageReply"/> or a <see cref="TransactionReply"/>.</summary>
/// <param name="namesNext">Whether an incomplete page says where the next one begins.</param>
internal sealed class ResultJsonFormat(HttpResponse response, bool namesNext = false) : KeyJsonFormat(response)
{
    private static readonly JsonEncodedText NextName = JsonEncodedText.Encode("next");
    private static readonly JsonEncodedText NextBase64Name = JsonEncodedText.Encode("next_base64");

    private readonly ArrayBufferWriter<byte>? lastKey = namesNext ? new() : null;

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        base.Encode(part, found, isFirst);
        lastKey?.ResetWrittenCount();
        lastKey?.Write(found.Key);
    }

    public override void Begin(ResultPart part)
    {
        var (name, fields) = part.Result switch
        {
            RangeResult range => ("get", $",\"count\":{Text(range.Count)},\"more\":{Text(range.More)},\"keys\":["),
            DeleteResult delete => ("delete", $",\"deleted\":{Text(delete.Deleted)}{(part.Keys > 0 ? ",\"previous\":[" : "")}"),
            TransactionResult transaction => ("txn", $",\"succeeded\":{Text(transaction.Succeeded)},\"results\":["),
            _ => ("put", part.Keys > 0 ? ",\"previous\":" : ""),
        };
        if (part.Index is { } index)
            Write($"{(index > 0 ? "," : "")}{{\"{name}\":");
        Write($"{{\"revision\":{Text(part.Result.Revision.Value)}{fields}");
    }

    public override void End(ResultPart part)
    {
        Write(part.Result switch
        {
            PutResult => ",\"success\":true",
            DeleteResult when part.Keys == 0 => "",
            _ => "]",
        });
        if (lastKey is not null && part is { Result: RangeResult { More: true }, Keys: > 0 })
        {
            Write(",");
            var json = WriterOn(Output.Body);
            BytesJson.Write(json, NextName, NextBase64Name, lastKey.WrittenSpan);
            json.Flush();
        }

        Write(part.Index is null ? "}" : "}}");
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Text(bool flag) => flag ? "true" : "false";

    private void Write(string json) => Encoding.UTF8.GetBytes(json, Output.Body);
}
