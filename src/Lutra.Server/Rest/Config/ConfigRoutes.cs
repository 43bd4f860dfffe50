using System.Buffers;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;
using Microsoft.AspNetCore.Http;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Config;

/// <summary>Reads and writes the keys under a prefix as one JSON document.</summary>
internal static class ConfigRoutes
{
    // In each attempt, one of the concurrent writers succeeds.
    private const int AttemptsMax = 20;

    private static readonly Problem Changed = new(
        StatusCodes.Status412PreconditionFailed, ProblemCodes.CompareFailed, "Compare failed",
        "The keys under the prefix do not meet the precondition. Read the document again for its current ETag.");

    public static RestRoute[] All =>
    [
        RestRoute.Get("/config/{**prefix}", RequiredAccess.Keys, GetAsync) with { Honors = Preconditions },
        RestRoute.Put("/config/{**prefix}", RequiredAccess.Keys, PutAsync) with { Honors = IdempotencyKey | Preconditions },
    ];

    private static async Task GetAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "revision", "at", "consistency", "typed"]);
        using var documents = new DocumentCall(call, query);

        // The keys and their tree are garbage by the time the response waits for a slow client.
        if (await TryEncodeAsync(call, query, documents))
            await documents.SendAsync();
        else
            call.Http.Response.StatusCode = StatusCodes.Status304NotModified;
    }

    private static async Task<bool> TryEncodeAsync(RestCall call, QueryParameters query, DocumentCall documents)
    {
        var precondition = call.Preconditions();
        var stored = await documents.ReadStoredAsync(query.Consistency(), await RevisionParameter.ReadAsync(call, query, "revision", "at"));
        if (Matches(precondition.Match, stored) == false)
            throw new RefusedException(Changed);
        SetHeaders(call, stored);
        if (Matches(precondition.NoneMatch, stored) == true)
            return false;
        documents.Output.Body.Write(JsonSettings.Write(stored.ToTree(), indented: true, query.Flag("typed")));
        return true;
    }

    private static async Task PutAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prune", "dry_run", "allow", "whole_lists"]);
        using var documents = new DocumentCall(call, query);
        await ApplyAsync(call, documents, query);
        await documents.SendAsync();
    }

    private static async Task ApplyAsync(RestCall call, DocumentCall documents, QueryParameters query)
    {
        var (prunes, isDryRun, allowed) = (query.Flag("prune"), query.Flag("dry_run"), MistakeNames.Parse(query.Text("allow")));
        var precondition = call.Preconditions();
        var document = await documents.ReadBodyAsync();
        var rounds = call.WriteOptions().IdempotencyKey is null || isDryRun ? null : new DocumentRounds(call, documents, prunes);
        for (var attempts = 0; attempts < AttemptsMax;)
        {
            var stored = await (rounds?.ReadAsync() ?? documents.ReadStoredAsync());

            // If replayed rounds counted, a request that has run out of attempts could never succeed.
            if (rounds is not { IsReplay: true })
                attempts++;
            if (Matches(precondition.Match, stored) == false || Matches(precondition.NoneMatch, stored) == true)
                throw new RefusedException(Changed);
            var plan = new SettingsPlan(stored, document, prunes, call.Api.Options.FindYamlFault, query.Flag("whole_lists"));
            plan.Review.Require(allowed, static kinds => $"add the parameter allow={MistakeNames.Of(kinds)}", "add the parameter prune");
            var after = isDryRun ? stored
                : rounds is null ? await plan.WriteAsync(call.Node, call.Aborted)
                : await plan.TryWriteAsync(call.Node, stored, rounds.Write, call.Aborted);
            if (after is null)
                continue;
            SetHeaders(call, after);
            WritePlan(documents.Output.Body, plan, after.Revision);
            return;
        }

        throw new LutraException(LutraError.Overloaded, "Others keep changing the keys under the prefix. Nothing was changed; try again.");
    }

    /// <returns>Null without the header.</returns>
    private static bool? Matches(EntityTags? header, StoredSettings stored) =>
        header is { IsAny: true } ? !stored.Keys.IsEmpty : header?.Texts.Contains(stored.Tag);

    private static void SetHeaders(RestCall call, StoredSettings stored)
    {
        call.SetRevision(stored.Revision);
        call.Http.Response.Headers.ETag = $"\"{stored.Tag}\"";
    }

    private static void WritePlan(IBufferWriter<byte> body, SettingsPlan plan, Revision revision)
    {
        using var json = new Utf8JsonWriter(body, LutraJson.WriterOptions);
        json.WriteStartObject();
        json.WriteNumber("revision"u8, revision.Value);
        json.WriteNumber("unchanged"u8, plan.Unchanged);
        json.WriteNumber("kept"u8, plan.Kept.Count);
        json.WriteStartArray("changes"u8);
        foreach (var change in plan.Changes)
        {
            json.WriteStartObject();
            json.WriteString("type"u8, change.Before is null ? "create" : change.After is null ? "delete" : "update");
            json.WriteBytes("key", change.Key);
            json.WriteBytes("before", change.Before?.Value);
            json.WriteBytes("after", change.After?.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
