using System.Buffers;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Kv;

/// <summary>Writes one object of keys and values. Binary ones are left out, because it cannot contain them; <c>/keys</c> returns them.</summary>
internal sealed class FlatObjectFormat(HttpResponse response) : KeyJsonFormat(response)
{
    private bool hasMembers;

    public override void Begin(ResultPart part) => Output.Body.Write("{"u8);

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        if (!BytesJson.IsText(found.Key) || !BytesJson.IsText(found.Value))
            return;
        if (hasMembers)
            part.Encoded.Write(","u8);
        hasMembers = true;
        var json = WriterOn(part.Encoded);
        json.WritePropertyName(found.Key);
        BytesJson.WriteValue(json, found.Value, isText: true);
        json.Flush();
    }

    public override void End(ResultPart part) => Output.Body.Write("}"u8);
}
