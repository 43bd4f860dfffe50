using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Locks;

/// <summary>Writes the keys below a lock's name, which come oldest first, as its holder and waiters. Skips unrelated keys.</summary>
internal sealed class LockJsonFormat(HttpResponse response, int prefixBytes) : KeyJsonFormat(response)
{
    private static readonly JsonEncodedText ValueName = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText ValueBase64Name = JsonEncodedText.Encode("value_base64");

    private long entries;

    public static void BeginEntry(Utf8JsonWriter json, ReadOnlySpan<byte> key, long lease, long fencingToken)
    {
        json.WriteStartObject();
        json.WriteString("key"u8, key);
        json.WriteNumber("lease"u8, lease);
        json.WriteNumber("fencing_token"u8, fencingToken);
    }

    public override void Begin(ResultPart part) => Encoding.ASCII.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"{{\"revision\":{part.Result.Revision.Value},\"holder\":"), Output.Body);

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        // A large result is read twice.
        if (isFirst)
            entries = 0;
        if (!LockKeys.IsEntry(found.Key[prefixBytes..], found.Lease))
            return;
        base.Encode(part, found, isFirst: ++entries <= 2);
        if (entries == 1)
            part.Encoded.Write(",\"waiters\":["u8);
    }

    public override void End(ResultPart part) => Output.Body.Write(entries == 0 ? "null,\"waiters\":[]}"u8 : "]}"u8);

    protected override void Write(Utf8JsonWriter json, in FoundKey found)
    {
        BeginEntry(json, found.Key, found.Lease, found.CreateRevision);
        BytesJson.Write(json, ValueName, ValueBase64Name, found.Value);
        json.WriteEndObject();
    }
}
