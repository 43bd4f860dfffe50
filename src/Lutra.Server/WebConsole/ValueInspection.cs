using System.Buffers;
using System.Text;
using Lutra.Extensions.Hosting.Secrets;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Diffs;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.WebConsole;

/// <summary>Compares and checks values that the page sends, such as drafts. It does not read the store.</summary>
internal static class ValueInspection
{
    private static readonly DiffLimits Limits = new(Lines: 1000, LineLength: 2000);

    // One inspection runs at a time, so that all consoles together take at most one core from the node.
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>The body is the old value followed by the new one. As base64, two values would exceed the limit of a body.</summary>
    public static async Task SendDifferenceAsync(RestCall call)
    {
        var query = call.ParseQuery(["before_bytes", "masks"]);
        var beforeBytes = query.Number("before_bytes");

        // The page itself hides a value whose key has the name of a secret.
        var maskedKey = query.Flag("masks") ? "" : null;
        var diff = await InspectAsync(call, body => beforeBytes >= 0 && beforeBytes <= body.Length
            ? ValueDiff.Of(body.AsSpan(0, (int)beforeBytes), body.AsSpan((int)beforeBytes), Limits, maskedKey)
            : throw new RefusedException(Problem.Malformed("'before_bytes' exceeds the length of the body.")));
        var view = new DifferenceView(diff.Hunks, diff.Notes, diff.Removed, diff.Added, diff.IsCut);
        await ConsoleReply.SendAsync(call, view, ConsoleJson.Default.DifferenceView);
    }

    public static async Task SendSyntaxAsync(RestCall call, Func<string, string?>? findFault)
    {
        call.RequireNoQuery();
        var fault = await InspectAsync(call, body => findFault?.Invoke(Encoding.UTF8.GetString(body).TrimStart('\ufeff')));
        call.Reply(new SyntaxVerdict(fault), ConsoleJson.Default.SyntaxVerdict);
    }

    public static async Task SendReviewAsync(RestCall call)
    {
        call.RequireNoQuery();
        var (written, replaced, kept, beside) = await JsonBody.ReadAsync(call, static (body, _) => body, ConsoleJson.Default.ReviewRequest);
        ReviewedKey[] keys = [.. written, .. replaced, .. kept, .. beside ?? []];
        if (keys.Any(key => key is null || (key.Secret is { } value && !SecretValue.IsMarked(value))))
            throw new RefusedException(Problem.Malformed("Each key must have a name, and no value other than an encrypted one."));
        call.Reply(await InTurnAsync(call, Review), ConsoleJson.Default.Notes);

        IReadOnlyList<string> Review()
        {
            var review = ChangeReview.Of(written, replaced, kept);
            review.CheckSpellings(written, beside ?? []);
            return review.Notes;
        }
    }

    private static async Task<T> InspectAsync<T>(RestCall call, Func<byte[], T> inspect)
    {
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (bytes, _) => bytes.ToArray());
        return await InTurnAsync(call, () => inspect(body));
    }

    private static async Task<T> InTurnAsync<T>(RestCall call, Func<T> inspect)
    {
        await Turn.WaitAsync(call.Aborted);
        try
        {
            return await Task.Run(inspect, call.Aborted);
        }
        finally
        {
            Turn.Release();
            call.Body?.Release();
        }
    }
}
