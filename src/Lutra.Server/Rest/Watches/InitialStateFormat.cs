using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Watches;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Watches;

/// <summary>Writes a range as one message of a watch, with a put for each key.</summary>
internal sealed class InitialStateFormat(HttpResponse response) : KeyJsonFormat(response)
{
    private const int EventBytes = 20;

    public override int SizeBytes(in FoundKey found) => EventBytes + base.SizeBytes(found);

    public override void Begin(ResultPart part)
    {
        var revision = part.Result.Revision.Value.ToString(CultureInfo.InvariantCulture);
        Encoding.ASCII.GetBytes($"id: {revision}\ndata: {{\"revision\":{revision},\"initial\":true,\"events\":[", Output.Body);
    }

    public override void End(ResultPart part) => Output.Body.Write("]}\n\n"u8);

    protected override void Write(Utf8JsonWriter json, in FoundKey found)
    {
        json.WriteStartObject();
        json.WriteString("type"u8, WatchEventTypes.Put);
        json.WritePropertyName("kv"u8);
        base.Write(json, found);
        json.WriteEndObject();
    }
}
