using System.Globalization;
using System.Net.Http.Headers;
using Lutra.Protocol.Http;

namespace Lutra.Client.Grpc;

/// <summary>Reads a call's status from the trailers or, if there was no message, from the headers.</summary>
internal static class GrpcStatus
{
    public static void Check(HttpResponseMessage response)
    {
        var fields = response.TrailingHeaders.Contains("grpc-status") ? response.TrailingHeaders : (HttpHeaders)response.Headers;
        if (!int.TryParse(Field(fields, "grpc-status"), NumberStyles.None, CultureInfo.InvariantCulture, out var status))
            throw new GrpcException(GrpcException.Unavailable, $"The response has no gRPC status (HTTP {(int)response.StatusCode}).");
        if (status != 0)
        {
            throw new GrpcException(status, Text(fields, "grpc-message") ?? $"gRPC status {status}")
            {
                IsAnswer = true,
                Code = Field(fields, LutraHeaders.GrpcErrorCode),
                Detail = Text(fields, LutraHeaders.GrpcErrorDetail),
                Leader = Text(fields, LutraHeaders.GrpcLeader) is { } leader ? new LeaderHint(leader, Text(fields, LutraHeaders.GrpcLeaderAddress)) : null,
            };
        }
    }

    /// <summary>Whether the server is Lutra. Only valid for requests that asked for Lutra's headers.</summary>
    public static bool IsLutra(HttpResponseMessage response) => response.Headers.Contains(LutraHeaders.GrpcServer);

    private static string? Text(HttpHeaders fields, string name) => Field(fields, name) is { } encoded ? Uri.UnescapeDataString(encoded) : null;

    private static string? Field(HttpHeaders fields, string name) => fields.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null;
}
