using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Protocol.Http;

namespace Lutra.Server.Calls;

/// <summary>Counts failed calls for the list of clients, with the codes of the access log.</summary>
internal static class FailedCalls
{
    /// <summary>Stands for a path or method that does not exist, whose name anybody could choose.</summary>
    public const string UnknownRequest = "unknown";

    /// <summary>Counts a request that was refused before its sender was known.</summary>
    public static void CountFailure(this ClientAccount client, string request, string code) =>
        client.Count(request, user: null, key: []).CountFailure(code);

    /// <returns>False, for use as an exception filter: a second throw would double the cost of a refusal.</returns>
    public static bool CountFailure(this ClientLoad load, Exception failure) => load.CountFailure(AccessRecords.CodeOf(failure));

    /// <inheritdoc cref="CountFailure(ClientLoad, Exception)"/>
    public static bool CountFailure(this ClientLoad load, string code)
    {
        // Healthy clients get these answers all the time.
        if (code is not (AccessRecord.Cancelled or ProblemCodes.KeyNotFound or ProblemCodes.CompareFailed or ProblemCodes.LockBusy))
            load.AddFailure(code);
        return false;
    }
}
