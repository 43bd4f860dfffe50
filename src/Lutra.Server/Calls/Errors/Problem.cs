using Lutra.Protocol.Http;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Calls.Errors;

/// <summary>An error answer, independent of its format.</summary>
/// <param name="Error">A short title that is the same for all cases of this error.</param>
/// <param name="Detail">The specific fault, its reason and a remedy; null if the title is enough.</param>
internal sealed record Problem(int Status, string Code, string Error, string? Detail = null)
{
    /// <summary>For 405: the allowed methods.</summary>
    public string? Allow { get; init; }

    /// <summary>For 426: the protocol to upgrade to.</summary>
    public string? Upgrade { get; init; }

    /// <summary>Null if unknown or of no help.</summary>
    public LeaderHint? Leader { get; init; }

    /// <summary>For 412: the key's revision; 0 if it does not exist.</summary>
    public long? CurrentRevision { get; init; }

    public long? Limit { get; init; }

    public long? Size { get; init; }

    public string? Option { get; init; }

    public static Problem Malformed(string detail) =>
        new(StatusCodes.Status400BadRequest, ProblemCodes.InvalidArgument, "Malformed request", detail);

    /// <summary>The title is one that older clients know.</summary>
    public static Problem KeyRequired { get; } = new(
        StatusCodes.Status400BadRequest, ProblemCodes.InvalidArgument, "Key required",
        "The key must not be empty. Use /key/{key}, percent-encoded, or /key?key_base64={key} in base64url.");

    public static Problem KeyNotFound { get; } = new(StatusCodes.Status404NotFound, ProblemCodes.KeyNotFound, "Key not found");

    public static Problem NoSuchPath { get; } = new(
        StatusCodes.Status404NotFound, ProblemCodes.NotFound, "Not found",
        "Unknown path. Keys are under /key/{key} and /keys, and the node's state under /status.");

    public static Problem WrongMethod(string method, IReadOnlyList<string> allowed)
    {
        var allow = string.Join(", ", allowed);
        return new(StatusCodes.Status405MethodNotAllowed, ProblemCodes.MethodNotAllowed, "Method not allowed", $"{method} is not supported here. Use {allow}.") { Allow = allow };
    }

    public static Problem NotLeader(LeaderHint? leader) => new(
        StatusCodes.Status421MisdirectedRequest, ProblemCodes.NotLeader, "Not leader",
        "This node is not the leader, and the request must not be forwarded. Nothing was changed.")
    {
        Leader = leader,
    };

    /// <param name="what">The start of a sentence, such as "The value".</param>
    /// <param name="option">The option that sets the limit; null if it is fixed.</param>
    public static Problem TooLarge(string what, long size, long limit, string unit, string? option) =>
        new(StatusCodes.Status413PayloadTooLarge, ProblemCodes.TooLarge, "Too large",
            $"{what} has {size} {unit}; the limit is {limit} {unit}{(option is null ? " and is not configurable" : $", set by {option}")}.")
        {
            Limit = limit,
            Size = size,
            Option = option,
        };

    public static Problem MediaType(string? given, string takes) =>
        new(StatusCodes.Status415UnsupportedMediaType, ProblemCodes.UnsupportedMediaType, "Unsupported media type",
            $"The body's media type is {Quoted.Of(given)}. This route accepts {takes}.");

    public static Problem CompareFailed(long currentRevision) =>
        new(StatusCodes.Status412PreconditionFailed, ProblemCodes.CompareFailed, "Compare failed",
            currentRevision == 0 ? "The key does not exist." : $"The key is at revision {currentRevision}.")
        {
            CurrentRevision = currentRevision,
        };
}

/// <summary>Ends a request with an error answer. The REST API and etcd's gateway catch it.</summary>
internal sealed class RefusedException(Problem problem) : Exception(problem.Error)
{
    public Problem Problem { get; } = problem;
}
