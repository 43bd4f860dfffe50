using System.Net;
using Lutra.Client.Rest;
using Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Handles HTTP responses that are not gRPC, such as those of a proxy or of a server that requires a client certificate.</summary>
internal static class HttpErrorResponse
{
    private const int BodyBytesMax = 64 * 1024;

    /// <summary>Throws <see cref="GrpcException"/> and disposes the response if it is not gRPC.</summary>
    public static async ValueTask RefuseAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentType?.MediaType is { } type && type.StartsWith("application/grpc", StringComparison.Ordinal))
            return;
        if (response.Headers.NonValidated.Contains("grpc-status"))
            return;
        using (response)
        {
            var problem = ProblemReader.Read(await ReadAsync(response.Content, cancellationToken).ConfigureAwait(false));
            var message = problem?.Detail ?? problem?.Error ?? $"HTTP {(int)response.StatusCode}, not a gRPC response";
            throw new GrpcException((int)StatusOf(response.StatusCode), message)
            {
                IsAnswer = true,
                Code = problem?.Code,
                Detail = problem?.Detail,
            };
        }
    }

    private static async Task<byte[]> ReadAsync(HttpContent content, CancellationToken cancellationToken)
    {
        var body = await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var bodyScope = body.ConfigureAwait(false);
        var buffer = new byte[BodyBytesMax];
        return buffer[..await body.ReadAtLeastAsync(buffer, BodyBytesMax, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false)];
    }

    // The mapping from gRPC's specification (http-grpc-status-mapping.md).
    private static GrpcStatusCode StatusOf(HttpStatusCode status) => (int)status switch
    {
        400 => GrpcStatusCode.Internal,
        401 => GrpcStatusCode.Unauthenticated,
        403 => GrpcStatusCode.PermissionDenied,
        404 => GrpcStatusCode.Unimplemented,
        429 or 502 or 503 or 504 => GrpcStatusCode.Unavailable,
        _ => GrpcStatusCode.Unknown,
    };
}
