using Lutra.Node.Api.Host;

namespace Lutra.Node.Api.Calls;

/// <summary>Who may make a request while authentication is enabled.</summary>
internal enum Access
{
    /// <summary>The handler decides: a read is checked when its revision is fixed, and a write when it is applied.</summary>
    ByHandler,

    User,

    Root,
}

/// <summary>What the <see cref="RequestPath"/> must know about a request.</summary>
/// <param name="Stage">How far the node must have started.</param>
/// <param name="Span">The name of its span and duration in OpenTelemetry; null if it has none.</param>
internal readonly record struct RequestKind(StartupStage Stage, Access Access = Access.ByHandler, string? Span = null)
{
    public const string RangeSpan = "Range";

    /// <summary>A request that needs a leader, such as a write or a linearizable read.</summary>
    public static RequestKind Replicated(Access access = Access.ByHandler) => new(StartupStage.Ready, access);

    public static RequestKind Read(ReadOptions options, Access access = Access.ByHandler) =>
        new(options.Consistency == Consistency.Linearizable ? StartupStage.Ready : StartupStage.Member, access);

    public static RequestKind Of(in OperationRequest request) => request.Operation switch
    {
        RangeOperation => Read(request.Read) with { Span = RangeSpan },
        PutOperation => Replicated() with { Span = "Put" },
        DeleteOperation => Replicated() with { Span = "Delete" },
        _ => Replicated() with { Span = "Transact" },
    };
}
