using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

/// <summary>The fields in the body of a put.</summary>
/// <param name="Key">Null if the body has none.</param>
/// <param name="ClientId">Together with <paramref name="RequestId"/> it identifies the request, so that a retry is recognised.</param>
internal readonly record struct ParsedPut(byte[] Value, byte[]? Key, ulong? ClientId, ulong? RequestId)
{
    /// <summary>The idempotency key made of the two ids; null without them.</summary>
    public string? RequestKey => (ClientId, RequestId) switch
    {
        // Generated clients send 0 for a number that was not set.
        (null, null) or (0, 0) => null,
        ({ } client, { } request) => $"client {client} request {request}",
        _ => throw new RefusedException(Problem.Malformed("'client_id' and 'request_id' must be given together.")),
    };
}
