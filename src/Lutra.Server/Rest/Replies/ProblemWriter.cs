using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Errors;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Replies;

/// <summary>Writes an error as RFC 9457 JSON, or as plain text for clients that accept only that.</summary>
internal static class ProblemWriter
{
    // Elections take a second or two; earlier retries only add load.
    private const string RetryAfterSeconds = "1";

    private const string Challenges = "Basic realm=\"lutra\", charset=\"UTF-8\", Bearer";

    // A browser would answer Basic with a prompt of its own, over the page that made the request.
    private const string ChallengeOfScripts = "Bearer";

    public static void Write(HttpContext http, Problem problem) => Write(http, problem, Prefers(http.Request, MediaTypes.Text));

    /// <summary>Also writes plain text if the browser asks for a page, so that the user can read the error.</summary>
    public static void WriteForBrowser(HttpContext http, Problem problem) =>
        Write(http, problem, Prefers(http.Request, MediaTypes.Text) || Prefers(http.Request, "text/html"));

    private static void Write(HttpContext http, Problem problem, bool asText)
    {
        var response = http.Response;
        response.StatusCode = problem.Status;
        var headers = response.Headers;
        if (problem.Allow is not null)
            headers.Allow = problem.Allow;
        if (problem.Upgrade is not null)
            headers.Upgrade = problem.Upgrade;
        if (problem.Status == StatusCodes.Status401Unauthorized)
            headers.WWWAuthenticate = http.Request.Headers["Sec-Fetch-Dest"] == "empty" ? ChallengeOfScripts : Challenges;
        if (problem.Status == StatusCodes.Status503ServiceUnavailable)
            headers.RetryAfter = RetryAfterSeconds;
        if (problem.CurrentRevision is > 0 and var revision)
            headers.ETag = string.Create(CultureInfo.InvariantCulture, $"\"{revision}\"");

        headers.Append("Vary", "Accept");
        var body = asText
            ? Encoding.UTF8.GetBytes(AsText(problem))
            : JsonSerializer.SerializeToUtf8Bytes(AsJson(problem, http.Request.Scheme), LutraJson.Lenient.ProblemBody);
        RestOutput.Send(response, asText ? "text/plain; charset=utf-8" : MediaTypes.Problem, body);
    }

    private static bool Prefers(HttpRequest request, string mediaType)
    {
        string? accept = request.Headers.Accept;
        return accept is not null && accept.Contains(mediaType, StringComparison.OrdinalIgnoreCase)
            && !accept.Contains("json", StringComparison.OrdinalIgnoreCase);
    }

    private static string AsText(Problem problem) =>
        problem.Detail is null ? $"{problem.Error}\n" : $"{problem.Error}: {problem.Detail}\n";

    /// <param name="scheme">The scheme for the leader's URL.</param>
    public static ProblemBody AsJson(Problem problem, string scheme) => new()
    {
        Type = $"urn:lutra:problem:{problem.Code}",
        Title = problem.Error,
        Status = problem.Status,
        Detail = problem.Detail,
        Error = problem.Error,
        Code = problem.Code,
        LeaderId = problem.Leader?.Label,
        Leader = problem.Leader is { } leader ? LeaderLink.Of(leader, scheme) : null,
        CurrentRevision = problem.CurrentRevision,
        Limit = problem.Limit,
        Size = problem.Size,
        Option = problem.Option,
    };
}
