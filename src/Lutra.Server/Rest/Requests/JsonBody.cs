using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Transport.Port;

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
        if (!RequestBody.MayBeJson(contentType))
            throw new RefusedException(Problem.MediaType(contentType, MediaTypes.Json));
        CrossSite.Refuse(call.Http.Request);
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), (bytes, _) => Parse(bytes, shape));
        return read(body, call);
    }

    /// <summary>The refusal of a body that failed to parse. A wrong encoding takes precedence over the parser's reason.</summary>
    public static RefusedException Malformed(ReadOnlySequence<byte> bytes, string reason) =>
        new(Problem.Malformed(Utf8Text.IsOtherEncoding(bytes) ? "The body is not UTF-8 text. Send JSON as UTF-8." : reason));

    private static TBody Parse<TBody>(ReadOnlySequence<byte> bytes, JsonTypeInfo<TBody> shape)
        where TBody : class
    {
        try
        {
            var reader = new Utf8JsonReader(Utf8Text.WithoutByteOrderMark(bytes), new JsonReaderOptions { MaxDepth = LutraJson.DepthMax });
            var body = JsonSerializer.Deserialize(ref reader, shape);
            if (reader.Read())
                throw new JsonException("Unexpected data after the JSON object.");
            return body ?? throw new JsonException("The body is null.");
        }
        catch (JsonException broken)
        {
            throw Malformed(bytes, $"The body is not the expected JSON. {JsonErrorText.Describe(broken)}");
        }
    }
}
