using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Lutra.Settings.Copies;

/// <summary>
/// A key and its value as one line of JSON: <c>{"key":"a","value":"b"}</c>, with <c>key_base64</c> and <c>value_base64</c> for bytes that
/// are not UTF-8, <c>ttl</c> for a key that expires, and <c>lease</c> if that time is unknown. <see cref="ImportReader"/> reads them.
/// </summary>
internal static class ExportLine
{
    // An escape takes up to six bytes for one. A longer value with many of them is written as base64, so that its line fits a request.
    private const int AlwaysTextBytes = 64 * 1024;
    private const int SegmentBytes = 16 * 1024;

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="ttlSeconds">0 if the key does not expire; null if its lease has ended.</param>
    /// <returns>UTF-8, with its line feed.</returns>
    public static ReadOnlyMemory<byte> Write(KeyValue found, long? ttlSeconds = 0)
    {
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line, Options))
        {
            json.WriteStartObject();
            Write(json, "key", found.Key.Span);
            Write(json, "value", found.Value.Span);
            if (ttlSeconds is null)
                json.WriteNumber("lease", found.Lease);
            else if (ttlSeconds > 0)
                json.WriteNumber("ttl", ttlSeconds.Value);
            json.WriteEndObject();
        }

        line.WriteByte((byte)'\n');
        return line.GetBuffer().AsMemory(0, (int)line.Length);
    }

    /// <summary>Writes a string in segments, because the writer takes memory for six times the length of each.</summary>
    public static void WriteText(Utf8JsonWriter json, ReadOnlySpan<byte> text)
    {
        for (; text.Length > SegmentBytes; text = text[SegmentBytes..])
        {
            json.WriteStringValueSegment(text[..SegmentBytes], isFinalSegment: false);
            json.Flush();
        }

        json.WriteStringValueSegment(text, isFinalSegment: true);
    }

    private static void Write(Utf8JsonWriter json, string name, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes) && (bytes.Length <= AlwaysTextBytes || EscapedLength(bytes) <= bytes.Length * 3L / 2))
        {
            json.WritePropertyName(name);
            WriteText(json, bytes);
        }
        else
        {
            json.WriteBase64String($"{name}_base64", bytes);
        }
    }

    private static long EscapedLength(ReadOnlySpan<byte> text)
    {
        using var counter = new Utf8JsonWriter(Stream.Null, Options);
        WriteText(counter, text);
        return counter.BytesCommitted + counter.BytesPending;
    }
}
