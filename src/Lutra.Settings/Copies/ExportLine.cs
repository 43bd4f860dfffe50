using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Lutra.Abstractions.Keys;

namespace Lutra.Settings.Copies;

/// <summary>
/// A key and its value as one line of JSON: <c>{"key":"a","value":"b"}</c>, with <c>key_base64</c> and <c>value_base64</c> for bytes that
/// are not UTF-8, and <c>ttl</c> for a key that expires. <see cref="ImportReader"/> reads them.
/// </summary>
internal static class ExportLine
{
    private static readonly JsonWriterOptions options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="ttlSeconds">0 if the key does not expire.</param>
    public static string Write(KeyValue found, long ttlSeconds = 0)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, options))
        {
            json.WriteStartObject();
            Write(json, "key", found.Key.Span);
            Write(json, "value", found.Value.Span);

            // Earlier releases exported locks, so an import takes such a key for one unless it is said to be permanent.
            if (ttlSeconds > 0 || KeyClassifier.LooksLikeLock(found.Key.Span, found.Value.Span))
                json.WriteNumber("ttl", ttlSeconds);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    private static void Write(Utf8JsonWriter json, string name, ReadOnlySpan<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes))
            json.WriteString(name, bytes);
        else
            json.WriteBase64String($"{name}_base64", bytes);
    }
}
