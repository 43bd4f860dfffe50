using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;

namespace Lutra.Protocol.Json;

/// <summary>
/// Encodes bytes in JSON: valid UTF-8 as a string (<c>"key":"otter"</c>), anything else as base64 under the name with the suffix
/// <c>_base64</c> (<c>"key_base64":"/w=="</c>). Readers accept both for any bytes.
/// </summary>
internal static class BytesJson
{
    /// <summary>Whether the bytes are written as a string.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes);

    /// <summary>Writes one member under the name that fits its bytes.</summary>
    public static void Write(Utf8JsonWriter writer, JsonEncodedText textName, JsonEncodedText base64Name, ReadOnlySpan<byte> bytes)
    {
        var isText = Utf8.IsValid(bytes);
        writer.WritePropertyName(isText ? textName : base64Name);
        WriteValue(writer, bytes, isText);
    }

    /// <summary>Writes in segments, because the writer asks for a contiguous buffer of several times their size.</summary>
    internal static void WriteValue(Utf8JsonWriter writer, ReadOnlySpan<byte> bytes, bool isText)
    {
        const int SegmentBytes = 3 * 1024;
        do
        {
            var segment = bytes[..Math.Min(bytes.Length, SegmentBytes)];
            bytes = bytes[segment.Length..];
            if (isText)
                writer.WriteStringValueSegment(segment, bytes.IsEmpty);
            else
                writer.WriteBase64StringSegment(segment, bytes.IsEmpty);
        }
        while (!bytes.IsEmpty);
    }

    /// <summary>Reads the current string as UTF-8. Throws <see cref="JsonException"/> if it is not a string or not valid Unicode.</summary>
    public static byte[] ReadText(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
            throw new JsonException("A string was expected.");

        // Unescaping never makes the text longer.
        var rawLength = reader.HasValueSequence ? checked((int)reader.ValueSequence.Length) : reader.ValueSpan.Length;
        var buffer = ArrayPool<byte>.Shared.Rent(Math.Max(rawLength, 1));
        try
        {
            var length = reader.CopyString(buffer);
            return buffer.AsSpan(0, length).ToArray();
        }
        catch (InvalidOperationException broken)
        {
            throw new JsonException("A string contains an unpaired surrogate or invalid UTF-8: send such bytes as base64.", broken);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Reads the current base64 string. Throws <see cref="JsonException"/> if it is not one.</summary>
    public static byte[] ReadBase64(ref Utf8JsonReader reader)
    {
        try
        {
            if (reader.TokenType == JsonTokenType.String && reader.TryGetBytesFromBase64(out var bytes))
                return bytes;
        }
        catch (InvalidOperationException)
        {
            // The string is not valid Unicode.
        }

        throw new JsonException("A base64 string was expected.");
    }
}
