using System.Buffers;
using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Json;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Etcd.Gateway;

/// <summary>
/// Converts etcd's JSON to protobuf. It may use either spelling of a name, and unknown names are ignored. Protobuf's own parser rounds large
/// integers and allocates ten times the size of a value.
/// </summary>
internal static class GatewayJson
{
    private const int ReasonMax = 300;
    private const NumberStyles Numbers = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Converts JSON to an encoded message. Blank text is an empty message.</summary>
    public static byte[] Parse(MessageDescriptor shape, in ReadOnlySequence<byte> json)
    {
        if (IsBlank(json))
            return [];
        try
        {
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = LutraJson.DepthMax });
            reader.Read();
            var message = ReadMessage(ref reader, shape);

            // Throws if anything follows.
            reader.Read();
            return message.ToByteArray();
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException or OverflowException)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the body is not a valid {shape.Name} in JSON: {ReasonOf(malformed, json)}");
        }
    }

    /// <summary>Why a body, or its beginning, failed to parse. As in etcd, a byte order mark is refused.</summary>
    public static string ReasonOf(Exception malformed, in ReadOnlySequence<byte> json)
    {
        if (Utf8Text.IsOtherEncoding(json))
            return "it is not UTF-8 text";
        if (Utf8Text.WithoutByteOrderMark(json).Length < json.Length)
            return "it begins with a byte order mark";

        // The message may quote the request.
        return malformed.Message.Length <= ReasonMax ? malformed.Message : $"{malformed.Message[..ReasonMax]}...";
    }

    public static bool IsBlank(in ReadOnlySequence<byte> json)
    {
        foreach (var piece in json)
        {
            if (piece.Span.ContainsAnyExcept(" \t\r\n"u8))
                return false;
        }

        return true;
    }

    private static IMessage ReadMessage(ref Utf8JsonReader reader, MessageDescriptor shape)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            throw new JsonException($"Expected an object for {shape.Name}.");
        var message = shape.Parser.ParseFrom(ReadOnlySpan<byte>.Empty);
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            var field = FindField(ref reader, shape.Fields.InDeclarationOrder());
            reader.Read();
            if (field is null || reader.TokenType == JsonTokenType.Null)
                reader.Skip();
            else if (field.ContainingOneof?.Accessor.GetCaseFieldDescriptor(message) is { } other)
                throw new JsonException($"{field.Name} cannot be combined with {other.Name}.");
            else if (field.IsRepeated)
                ReadList(ref reader, field, (IList)field.Accessor.GetValue(message));
            else if (ReadValue(ref reader, field) is { } value)
                field.Accessor.SetValue(message, value);
        }

        return message;
    }

    private static FieldDescriptor? FindField(ref Utf8JsonReader reader, IList<FieldDescriptor> fields)
    {
        for (var at = 0; at < fields.Count; at++)
        {
            if (reader.ValueTextEquals(fields[at].Name) || reader.ValueTextEquals(fields[at].JsonName))
                return fields[at];
        }

        return null;
    }

    private static void ReadList(ref Utf8JsonReader reader, FieldDescriptor field, IList values)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
            throw new JsonException($"Expected an array for {field.Name}.");
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (ReadValue(ref reader, field) is { } value)
                values.Add(value);
        }
    }

    /// <returns>Null for an unknown name of an enum value.</returns>
    private static object? ReadValue(ref Utf8JsonReader reader, FieldDescriptor field) => (field.FieldType, reader.TokenType) switch
    {
        (FieldType.Message, _) => ReadMessage(ref reader, field.MessageType),
        (FieldType.Bytes, JsonTokenType.String) => ReadBase64(ref reader, field),
        (FieldType.String, JsonTokenType.String) => reader.GetString(),
        (FieldType.Bool, JsonTokenType.True or JsonTokenType.False) => reader.GetBoolean(),
        (FieldType.Enum, JsonTokenType.String) => field.EnumType.FindValueByName(reader.GetString())?.Number,
        (FieldType.Enum, JsonTokenType.Number) => int.Parse(NumberText(ref reader), Numbers, CultureInfo.InvariantCulture),
        (FieldType.Int64, JsonTokenType.Number or JsonTokenType.String) => long.Parse(NumberText(ref reader), Numbers, CultureInfo.InvariantCulture),
        (FieldType.UInt64, JsonTokenType.Number or JsonTokenType.String) => ulong.Parse(NumberText(ref reader), Numbers, CultureInfo.InvariantCulture),
        _ => throw new JsonException($"Expected {field.FieldType} for {field.Name}, not {reader.TokenType}."),
    };

    private static string NumberText(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.String ? reader.GetString()!
        : reader.HasValueSequence ? Encoding.UTF8.GetString(reader.ValueSequence)
        : Encoding.UTF8.GetString(reader.ValueSpan);

    // Accepts unpadded and URL-safe base64 too, as etcd does since 3.6, and unused bits that are not zero.
    private static ByteString ReadBase64(ref Utf8JsonReader reader, FieldDescriptor field)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(reader.HasValueSequence ? (int)reader.ValueSequence.Length : reader.ValueSpan.Length);
        if (Base64.DecodeFromUtf8InPlace(bytes.AsSpan(0, reader.CopyString(bytes)), out var length) == OperationStatus.Done)
            return UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, length));
        return ReadLooseBase64(reader.GetString()!) ?? throw new JsonException($"{field.Name} is not valid base64.");
    }

    // .NET refuses unused bits that are set. So the last group is completed with zeros, and the bytes that they add are dropped.
    private static ByteString? ReadLooseBase64(string text)
    {
        text = text.Replace('-', '+').Replace('_', '/').Replace("\r", "").Replace("\n", "");
        var digits = text.TrimEnd('=');
        var groups = (digits.Length + 3) / 4;
        if (digits.Length % 4 == 1 || text.Length > groups * 4)
            return null;
        var bytes = new byte[groups * 3];
        return Convert.TryFromBase64String(digits.PadRight(groups * 4, 'A'), bytes, out var length) && length == bytes.Length
            ? UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, digits.Length * 3 / 4))
            : null;
    }
}
