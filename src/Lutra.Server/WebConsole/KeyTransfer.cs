using Lutra.Abstractions.Keys;
using Lutra.Protocol.History;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Config;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Copies;
using Lutra.Settings.Diffs;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.WebConsole;

/// <summary>Copies, moves, compares and imports keys for the console, with the caller's permissions.</summary>
internal static class KeyTransfer
{
    private static readonly string[] PairParameters = ["from", "from_base64", "to", "to_base64", "is_prefix"];

    private static readonly Problem Changed = new(
        StatusCodes.Status412PreconditionFailed, ProblemCodes.CompareFailed, "Compare failed",
        "Someone changed one of the keys after the preview.");

    public static async Task PreviewCopyAsync(RestCall call)
    {
        var request = RequestOf(call, call.ParseQuery([.. PairParameters, "moves", "only_missing"]));
        CopyPreview preview;
        using (await call.Client.ReserveRequestAsync(PlanBytes(call), call.Aborted))
        {
            var plan = await CopyPlan.CreateAsync(call.Node, request, Revision.None, call.Aborted);
            var mistakes = MistakeView.Of(plan.Review);
            preview = new CopyPreview(plan.Revision.Value, plan.SourceKeys, plan.Unchanged, plan.Notes, mistakes, new ChangeList());

            // Overwritten keys come first, so that a long list does not hide them.
            foreach (var change in plan.Changes.Where(each => each.After is not null).OrderBy(each => each.Before is null))
                preview.Writes.Add(change);
        }

        await ConsoleReply.SendAsync(call, preview, ConsoleJson.Default.CopyPreview);
    }

    /// <summary>Plans again at the revision of the preview, and so writes exactly what it showed.</summary>
    public static async Task CopyAsync(RestCall call)
    {
        var query = call.ParseQuery([.. PairParameters, "moves", "only_missing", "revision", "overwrites", "allow"]);
        using var memory = await call.Client.ReserveRequestAsync(PlanBytes(call), call.Aborted);
        var plan = await CopyPlan.CreateAsync(call.Node, RequestOf(call, query), new Revision(query.Number("revision")), call.Aborted);
        plan.WriteOptions = call.WriteOptions();
        Reply(call, await plan.TryApplyAsync(query.Flag("overwrites"), MistakeNames.Parse(query.Text("allow")), call.Aborted));
    }

    public static async Task CompareAsync(RestCall call)
    {
        var request = RequestOf(call, call.ParseQuery(PairParameters));
        var differences = new ChangeList();
        using (await call.Client.ReserveRequestAsync(call.Api.Options.RequestSizeBytesMax, call.Aborted))
        {
            var pairs = PrefixComparison.PairsAsync(call.Node, request.Source, request.Destination, default, Revision.None, call.Aborted);
            await foreach (var pair in pairs.Where(PrefixComparison.Differs))
                differences.Add(pair);
        }

        await ConsoleReply.SendAsync(call, differences, ConsoleJson.Default.ChangeList);
    }

    /// <summary>Returns the paths and values of the settings file in the body.</summary>
    public static async Task SendSettingsAsync(RestCall call)
    {
        using var documents = new DocumentCall(call, call.ParseQuery(["prefix"]));
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in (await documents.ReadBodyAsync()).Settings)
            settings[setting.Path] = setting.Value;
        call.Body?.Release();
        await ConsoleReply.SendAsync(call, settings, ConsoleJson.Default.Settings);
    }

    /// <summary>Returns the mistakes that <c>lutra apply</c> would find in the body.</summary>
    public static async Task ReviewDocumentAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prune"]);
        using var documents = new DocumentCall(call, query);
        var document = await documents.ReadBodyAsync();
        var plan = new SettingsPlan(await documents.ReadStoredAsync(), document, query.Flag("prune"), call.Api.Options.FindYamlFault);
        call.Reply(MistakeView.Of(plan.Review), ConsoleJson.Default.MistakeViewArray);
    }

    /// <summary>Checks one batch of an import as <c>lutra import</c> does, and finds the keys that it must not delete.</summary>
    public static async Task ReviewImportAsync(RestCall call)
    {
        var keys = await ReadBatchAsync(call);
        await ImportedKey.CheckPermissionsAsync(call.Node, keys, call.Aborted);
        var (review, spared) = (new ChangeReview(ChangeSource.Copy, call.Api.Options.FindYamlFault), new List<byte[]>());
        var machines = new HashSet<string>(StringComparer.Ordinal);
        foreach (var key in keys.Where(static each => each.Revision != 0))
        {
            if (await KeyTree.ReadAsync(call, key.Key) is not { } stored)
                continue;
            if (key.Value is not null)
                review.AddReplacement(stored, key.Value);
            else if (KeyKinds.Of(stored, machines) is not (KeyKind.Text or KeyKind.Binary))
                spared.Add(key.Key);
        }

        call.Reply(new ImportVerdict(MistakeView.Of(review), spared), ConsoleJson.Default.ImportVerdict);
    }

    /// <summary>Writes one batch of an import as one revision.</summary>
    public static async Task ImportAsync(RestCall call) =>
        Reply(call, await ImportedKey.TryWriteAsync(call.Node, await ReadBatchAsync(call), call.Aborted));

    private static async Task<ImportedKey[]> ReadBatchAsync(RestCall call)
    {
        call.RequireNoQuery();
        var keys = await JsonBody.ReadAsync(call, static (body, _) => body, ConsoleJson.Default.ImportedKeyArray);
        if (keys.Length is 0 or > LutraLimits.AtomicWriteKeysMax || keys.Any(each => each is not { Key.Length: > 0 }))
            throw new RefusedException(
                Problem.Malformed($"A batch must have 1 to {LutraLimits.AtomicWriteKeysMax} keys, none of them empty."));
        return keys;
    }

    // A plan holds the source and the destination, whose sizes are not known before they are read.
    private static long PlanBytes(RestCall call) => call.Client.Accounts.Limits.WorkBytesMax;

    private static CopyRequest RequestOf(RestCall call, QueryParameters query)
    {
        if (query.Bytes("from", "from_base64") is not [_, ..] from || query.Bytes("to", "to_base64") is not [_, ..] to)
            throw new RefusedException(Problem.Malformed("'from' and 'to' must both name a key or a prefix."));
        RestCall.CheckKeySize(Math.Max(from.Length, to.Length));
        var request = new CopyRequest(from, to, query.Flag("is_prefix"))
        {
            Moves = query.Flag("moves"),
            OnlyMissing = query.Flag("only_missing"),
            FindYamlFault = call.Api.Options.FindYamlFault,
        };
        call.Count(request.Source);
        return request;
    }

    private static void Reply(RestCall call, Revision? written)
    {
        var revision = written ?? throw new RefusedException(Changed);
        call.SetRevision(revision);
        call.Reply(new RevisionReply(revision.Value), LutraJson.Lenient.RevisionReply);
    }
}
