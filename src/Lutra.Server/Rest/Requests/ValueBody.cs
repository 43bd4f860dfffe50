using System.Buffers;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Rest.Requests;

/// <summary>
/// Parses the body of a put: the raw value, or JSON with <c>value</c> or <c>value_base64</c>. The JSON may also have <c>client_id</c> and
/// <c>request_id</c>, and on some routes the key.
/// </summary>
internal static class ValueBody
{
    private const string Shape = "The body must be {\"value\":\"text\"} or {\"value_base64\":\"…\"}; send raw bytes with Content-Type: application/octet-stream.";

    // JavaScript's fetch sends this for a string. Some generated clients set no media type for a route that accepts two.
    private const string FetchDefault = "text/plain;charset=UTF-8";

    /// <param name="withKey">Whether the body contains the key.</param>
    public static ValueTask<ParsedPut> ReadAsync(RestCall call, bool withKey = false)
    {
        var contentType = call.Http.Request.ContentType;
        if (!withKey && RequestBody.HasMediaType(contentType, MediaTypes.Bytes))
            return RequestBody.ReadAsync(call, call.Api.Options.RequestSizeBytesMax, static (body, _) => new ParsedPut(body.ToArray(), null, null, null));
        if (RequestBody.MayBeJson(contentType) || (!withKey && contentType == FetchDefault))
        {
            return withKey
                ? RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (body, its) => ParseJson(body, its, withKey: true))
                : RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (body, its) => ParseJson(body, its, withKey: false));
        }

        throw new RefusedException(Problem.MediaType(
            contentType, withKey ? MediaTypes.Json : "application/json, or application/octet-stream for the value's bytes"));
    }

    private static ParsedPut ParseJson(ReadOnlySequence<byte> bytes, RestCall call, bool withKey)
    {
        ParsedPut? body;
        try
        {
            var reader = new Utf8JsonReader(Utf8Text.WithoutByteOrderMark(bytes));
            body = Parse(ref reader, withKey);
        }
        catch (JsonException broken)
        {
            throw JsonBody.Malformed(bytes, $"{Shape} {JsonErrorText.Describe(broken)}");
        }
        catch (InvalidOperationException)
        {
            // The reader detects an invalid surrogate pair in a name only when the name is compared.
            throw JsonBody.Malformed(bytes, $"{Shape} A member name has an unpaired surrogate.");
        }

        if (body is not { } read)
            throw JsonBody.Malformed(bytes, Shape);
        var limit = call.Api.Options.RequestSizeBytesMax;
        return read.Value.Length <= limit
            ? read
            : throw new RefusedException(Problem.TooLarge("The value", read.Value.Length, limit, "bytes", call.Api.Options.RequestSizeOption));
    }

    private static ParsedPut? Parse(ref Utf8JsonReader reader, bool withKey)
    {
        byte[]? value = null, key = null;
        ulong? client = null, request = null;
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            return null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("value"u8))
                Set(ref value, Text(ref reader), "value");
            else if (reader.ValueTextEquals("value_base64"u8))
                Set(ref value, Base64(ref reader), "value");
            else if (withKey && reader.ValueTextEquals("key"u8))
                Set(ref key, Text(ref reader), "key");
            else if (withKey && reader.ValueTextEquals("key_base64"u8))
                Set(ref key, Base64(ref reader), "key");
            else if (reader.ValueTextEquals("client_id"u8))
                Set(ref client, Number(ref reader), "client_id");
            else if (reader.ValueTextEquals("request_id"u8))
                Set(ref request, Number(ref reader), "request_id");
            else
                throw new JsonException($"Unknown member: {Quoted.Of(reader.GetString()!)}.");
        }

        // Throws if anything follows the object.
        reader.Read();
        return value is null ? null : new ParsedPut(value, key, client, request);
    }

    private static byte[] Text(ref Utf8JsonReader reader)
    {
        reader.Read();
        return BytesJson.ReadText(ref reader);
    }

    private static byte[] Base64(ref Utf8JsonReader reader)
    {
        reader.Read();
        return BytesJson.ReadBase64(ref reader);
    }

    private static ulong? Number(ref Utf8JsonReader reader)
    {
        reader.Read();

        // Some clients send null for a missing number.
        if (reader.TokenType == JsonTokenType.Null)
            return null;
        return reader.TokenType == JsonTokenType.Number && reader.TryGetUInt64(out var number)
            ? number
            : throw new JsonException("'client_id' and 'request_id' must be non-negative integers.");
    }

    private static void Set<T>(ref T? place, T value, string name)
    {
        if (place is not null)
            throw new JsonException($"'{name}' is specified more than once.");
        place = value;
    }
}
