using Lutra.Client.Connections;
using Lutra.Client.Rest;
using Lutra.Protocol.Etcd;
using static Lutra.Protocol.Etcd.GrpcStatusCode;

namespace Lutra.Client.Grpc;

/// <summary>
/// Converts failed calls to <see cref="LutraException"/>s. Lutra's servers send an error code beside the gRPC status; etcd's errors are
/// recognized by their texts.
/// </summary>
internal static class GrpcErrors
{
    /// <summary>Converts the reason of a cancelled watch.</summary>
    public static LutraException OfReason(string reason, string endpoint) =>
        ToException(new GrpcException((int)InvalidArgument, reason) { IsAnswer = true }, isWrite: false, endpoint);

    /// <param name="isWrite">The outcome is unknown unless the failure proves that nothing was done.</param>
    public static LutraException ToException(GrpcException failure, bool isWrite, string endpoint)
    {
        if (failure.IsBeforeSending)
            return new LutraException(LutraError.Unavailable, $"{endpoint} cannot be reached: {(failure.InnerException is HttpRequestException why ? HttpConnections.ReasonOf(why) : failure.Message)}.", failure);
        if (ProblemReader.ErrorOf(failure.Code) is { } known)
            return new LutraException(known, failure.Detail ?? failure.Message, failure) { Leader = failure.Leader };
        if (!failure.IsAnswer)
        {
            return isWrite
                ? new LutraException(LutraError.OutcomeUnknown, $"The connection to {endpoint} was lost before the response arrived: the write may or may not have been applied.", failure)
                : new LutraException(LutraError.Unavailable, $"{endpoint} did not respond: {failure.Message.TrimEnd('.')}.", failure);
        }

        if (EtcdErrors.OfMessage(WithoutStatus(failure.Message)) is { } etcd && ProblemReader.ErrorOf(etcd.Problem) is { } error)
            return new LutraException(error, $"{endpoint} responded: {etcd.Message}.", failure);

        var answered = $"{endpoint} responded: {failure.Message.TrimEnd('.')}";
        return (GrpcStatusCode)failure.Status switch
        {
            PermissionDenied or Unauthenticated => new LutraException(LutraError.Denied, $"{answered}.", failure),
            ResourceExhausted => new LutraException(LutraError.TooLarge, $"{answered}.", failure),
            FailedPrecondition => new LutraException(LutraError.ChangeRefused, $"{answered}.", failure),
            Unimplemented => new LutraException(LutraError.InvalidArgument, $"{answered}. The server does not support this request; check its type and version.", failure),
            Cancelled or Unknown or DeadlineExceeded or Internal or Unavailable => isWrite
                ? new LutraException(LutraError.OutcomeUnknown, $"{answered}: the write may or may not have been applied.", failure)
                : new LutraException(LutraError.Unavailable, $"{answered}.", failure),
            InvalidArgument => new LutraException(LutraError.InvalidArgument, $"{answered}.", failure),
            _ => new LutraException(LutraError.InvalidArgument, $"{answered} (gRPC status {failure.Status}).", failure),
        };
    }

    // The reason of a cancelled watch has the status code as a prefix.
    private static string WithoutStatus(string message) =>
        message.StartsWith("rpc error: code = ", StringComparison.Ordinal) ? message.Split(" desc = ")[^1] : message;
}
