using System.Text.Json;
using Lutra.Protocol.Json;

namespace Lutra.Server.Rest.Replies;

internal static class JsonFields
{
    /// <summary>Writes text under the name, other bytes under the name with <c>_base64</c>, and nothing for null.</summary>
    public static void WriteBytes(this Utf8JsonWriter json, string name, ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is { } given)
            BytesJson.Write(json, JsonEncodedText.Encode(name), JsonEncodedText.Encode($"{name}_base64"), given.Span);
    }
}
