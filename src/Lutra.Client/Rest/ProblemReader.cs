using System.Globalization;
using System.Net;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;

namespace Lutra.Client.Rest;

/// <summary>Converts REST error responses to <see cref="LutraException"/>s.</summary>
internal static class ProblemReader
{
    // The code of an error is its name.
    private static readonly Dictionary<string, LutraError> errors =
        Enum.GetValues<LutraError>().ToDictionary(error => JsonNamingPolicy.SnakeCaseLower.ConvertName(error.ToString()));

    /// <summary>The error description in a response body; null if the body is something else.</summary>
    public static ProblemBody? Read(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, LutraJson.Lenient.ProblemBody);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="isWrite">
    /// For writes, an error without one of Lutra's codes may come from a proxy and proves nothing: the outcome is unknown.
    /// </param>
    public static LutraException ToException(HttpStatusCode status, ProblemBody? problem, bool isWrite, string endpoint)
    {
        var error = ErrorOf(problem?.Code);
        if (error is { } known)
            return new LutraException(known, problem!.Detail ?? problem.Error) { Leader = LeaderOf(problem) };

        var answered = string.Create(CultureInfo.InvariantCulture, $"{endpoint} responded {(int)status} ({problem?.Detail ?? problem?.Error ?? "not a Lutra error response"})");
        return (int)status switch
        {
            >= 500 when isWrite => new LutraException(LutraError.OutcomeUnknown,
                $"{answered}: the write may or may not have been applied."),
            >= 500 => new LutraException(LutraError.Unavailable, $"{answered}."),
            404 when problem?.Code == ProblemCodes.NotFound => new LutraException(LutraError.InvalidArgument,
                $"{answered}. Check the path of the endpoint, and that the server is not older than this client."),
            _ => new LutraException(LutraError.InvalidArgument, $"{answered}. Check that the endpoint is a Lutra server."),
        };
    }

    private static LeaderHint? LeaderOf(ProblemBody problem) =>
        problem.LeaderId is { } leader ? new LeaderHint(leader, ReplyReader.AddressOf(problem.Leader?.ClientUrl)) : null;

    /// <summary>The error for a code; null if the code is unknown.</summary>
    public static LutraError? ErrorOf(string? code) => code is not null && errors.TryGetValue(code, out var error) ? error : null;
}
