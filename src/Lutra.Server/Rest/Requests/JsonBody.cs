using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Protocol;
using Lutra.Server.Rest.Replies;

namespace Lutra.Server.Rest.Requests;

/// <summary>Reads a JSON body into one of the types of Lutra.Protocol.</summary>
internal static class JsonBody
{
    /// <summary>
    /// Parses the body and passes it to <paramref name="read"/>. Refuses other media types, other origins, and JSON of another shape.
    /// </summary>
    public static async ValueTask<TResult> ReadAsync<TBody, TResult>(
        RestCall call, Func<TBody, RestCall, TResult> read, JsonTypeInfo<TBody> shape)
        where TBody : class
    {
        var contentType = call.Http.Request.ContentType;
        if (!RequestBody.IsCalledJson(contentType))
            throw new RefusedException(Problem.MediaType(contentType, MediaTypes.Json));
        CrossSite.Refuse(call.Http.Request);
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), (bytes, _) => Parse(bytes, shape));
        return read(body, call);
    }

    private static TBody Parse<TBody>(ReadOnlySequence<byte> bytes, JsonTypeInfo<TBody> shape)
        where TBody : class
    {
        try
        {
            var reader = new Utf8JsonReader(WithoutByteOrderMark(bytes), new JsonReaderOptions { MaxDepth = LutraJson.DepthMax });
            var body = JsonSerializer.Deserialize(ref reader, shape);
            if (reader.Read())
                throw new JsonException("Unexpected data after the JSON object.");
            return body ?? throw new JsonException("The body is null.");
        }
        catch (JsonException broken)
        {
            throw new RefusedException(Problem.Malformed($"The body is not the expected JSON. {JsonErrorText.Describe(broken)}"));
        }
    }

    /// <summary>Files of Windows begin with a mark. In UTF-8 it means nothing (RFC 8259, section 8.1).</summary>
    public static ReadOnlySequence<byte> WithoutByteOrderMark(ReadOnlySequence<byte> bytes)
    {
        Span<byte> start = stackalloc byte[(int)Math.Min(bytes.Length, 3)];
        bytes.Slice(0, start.Length).CopyTo(start);
        if (start is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
            throw new RefusedException(Problem.Malformed("The body is UTF-16. Send JSON as UTF-8."));
        return start is [0xEF, 0xBB, 0xBF] ? bytes.Slice(3) : bytes;
    }
}
