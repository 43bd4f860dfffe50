namespace Lutra.Client.Grpc;

/// <summary>A gRPC call that failed.</summary>
/// <param name="status">The gRPC status code; 14 (unavailable) if the connection broke.</param>
internal sealed class GrpcException(int status, string message, Exception? inner = null) : Exception(message, inner)
{
    public const int Unavailable = 14;

    public int Status => status;

    /// <summary>The call certainly was not sent.</summary>
    public bool IsBeforeSending { get; init; }

    /// <summary>The status came from a server, not from a broken connection.</summary>
    public bool IsAnswer { get; init; }

    /// <summary>
    /// The error code that Lutra's servers send beside the status, one of <see cref="Protocol.Http.ProblemCodes"/>; null: none.
    /// </summary>
    public string? Code { get; init; }

    /// <summary>The error message that Lutra's servers send beside the code.</summary>
    public string? Detail { get; init; }

    /// <summary>The current leader, if the server named it.</summary>
    public LeaderHint? Leader { get; init; }
}
