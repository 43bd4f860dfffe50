using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Ends a call with a status other than OK. Clients match on the text.</summary>
internal sealed class GrpcException(GrpcStatusCode code, string message) : Exception(message)
{
    public GrpcException(EtcdError error)
        : this(error.Code, error.Message)
    {
    }

    public GrpcStatusCode Code { get; } = code;

    /// <summary>The store's own error, for Lutra's client.</summary>
    public LutraException? Refusal { get; init; }

    /// <summary>The error as the reason of a cancelled watch.</summary>
    public string Reason => $"rpc error: code = {Code} desc = {Message}";

    /// <param name="writes">
    /// Whether the call changes the store: without a leader etcd fails a write with its deadline and a read with a timeout.
    /// </param>
    public static GrpcException Of(LutraException refusal, bool writes) => new(ErrorOf(refusal, writes)) { Refusal = refusal };

    private static EtcdError ErrorOf(LutraException refusal, bool writes) => refusal.Error switch
    {
        // Other invalid arguments were refused before; only duplicate keys of a transaction are left to the store.
        LutraError.InvalidArgument => writes ? EtcdErrors.DuplicateKey : new(GrpcStatusCode.InvalidArgument, refusal.Message),
        LutraError.TooLarge => writes ? EtcdErrors.RequestTooLarge : new(GrpcStatusCode.ResourceExhausted, refusal.Message),
        LutraError.Unavailable => writes ? EtcdErrors.DeadlineExceeded : EtcdErrors.Timeout,
        LutraError.OutcomeUnknown => EtcdErrors.Timeout,
        LutraError.Stopped => EtcdErrors.Stopped,
        LutraError.ReadOnly => new(GrpcStatusCode.FailedPrecondition, $"lutra: {refusal.Message}"),
        LutraError.QuotaExceeded => new(GrpcStatusCode.ResourceExhausted, $"lutra: {refusal.Message}"),
        _ => EtcdErrors.OfProblem(ErrorMap.ToProblem(refusal).Code) ?? new(GrpcStatusCode.Unknown, refusal.Message),
    };
}
