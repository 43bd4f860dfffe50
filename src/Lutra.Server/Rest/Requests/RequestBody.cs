using System.Buffers;
using System.IO.Pipelines;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Rest.Requests;

/// <summary>Reads a whole body up to a size limit.</summary>
internal static class RequestBody
{
    /// <summary>The size limit of a JSON body: base64 makes values a third longer, and there are keys and names.</summary>
    public static int JsonSizeBytesMax(RestFaceOptions options) => 2 * options.RequestSizeBytesMax + LutraLimits.KeySizeBytesMax;

    /// <summary>Compares the media type without its parameters.</summary>
    public static bool HasMediaType(string? contentType, string mediaType)
    {
        if (contentType is null)
            return false;
        var name = contentType.AsSpan();
        if (name.IndexOf(';') is >= 0 and var parameters)
            name = name[..parameters];
        return name.Trim().Equals(mediaType, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Accepts JSON, curl's default media type, and none.</summary>
    public static bool MayBeJson(string? contentType) =>
        string.IsNullOrEmpty(contentType) || HasMediaType(contentType, MediaTypes.Json) || HasMediaType(contentType, MediaTypes.Form);

    /// <summary>
    /// Reads to the end and passes the buffered bytes to <paramref name="parse"/>. Throws a refusal (413) above
    /// <paramref name="sizeBytesMax"/>.
    /// </summary>
    public static async ValueTask<T> ReadAsync<T>(
        RestCall call, int sizeBytesMax, Func<ReadOnlySequence<byte>, RestCall, T> parse)
    {
        var request = call.Http.Request;
        if (request.ContentLength > sizeBytesMax)
            throw TooLarge(call, "The body", request.ContentLength.Value, sizeBytesMax);
        var reader = call.Body = new ClientBodyReader(call.Http, call.Client, sizeBytesMax);
        while (true)
        {
            if (!reader.TryRead(out var read))
                read = await reader.ReadAsync(call.Aborted);
            var sizeBytes = read.Buffer.Length;
            if (sizeBytes > sizeBytesMax)
            {
                reader.AdvanceTo(read.Buffer.End);
                throw TooLarge(call, "The part of the body that was read", sizeBytes, sizeBytesMax);
            }

            if (read.IsCompleted)
                return Finish(reader, read, call, parse);
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private static T Finish<T>(PipeReader reader, ReadResult read, RestCall call, Func<ReadOnlySequence<byte>, RestCall, T> parse)
    {
        try
        {
            return parse(read.Buffer, call);
        }
        finally
        {
            reader.AdvanceTo(read.Buffer.End);
        }
    }

    private static RefusedException TooLarge(RestCall call, string what, long size, int limit) =>
        new(Problem.TooLarge(what, size, limit, "bytes", call.Api.Options.RequestSizeOption));
}
