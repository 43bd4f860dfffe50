using System.Buffers;
using System.Text;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Diffs;
using Lutra.Settings.Review;

namespace Lutra.Server.WebConsole;

/// <summary>Compares and checks values that the page sends, such as drafts.</summary>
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

    public static async Task SendSyntaxAsync(RestCall call)
    {
        call.RequireNoQuery();
        var findFault = call.Api.Options.FindYamlFault;
        var fault = await InspectAsync(call, body => findFault?.Invoke(Encoding.UTF8.GetString(body).TrimStart('\ufeff')));
        call.Reply(new SyntaxVerdict(fault), ConsoleJson.Default.SyntaxVerdict);
    }

    /// <summary>The body is the old value followed by the new one. Without <c>before_bytes</c>, the key is new.</summary>
    public static async Task ReviewEditAsync(RestCall call)
    {
        var query = call.ParseQuery(["key", "key_base64", "before_bytes"]);
        var (key, beforeBytes) = (call.Key(query), query.Number("before_bytes"));
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (bytes, _) => bytes.ToArray());
        if (beforeBytes < 0 || beforeBytes > body.Length)
            throw new RefusedException(Problem.Malformed("'before_bytes' exceeds the length of the body."));
        var edit = new KeyDifference(query.Has("before_bytes") ? Version(..(int)beforeBytes) : null, Version((int)beforeBytes..));
        var review = await ChangeReview.OfEditAsync(call.Node, edit, call.Api.Options.FindYamlFault, call.Aborted);
        call.Reply(MistakeView.Of(review), ConsoleJson.Default.MistakeViewArray);

        KeyValue Version(Range part) => new(key, body.AsMemory(part), default, default, Version: 1);
    }

    private static async Task<T> InspectAsync<T>(RestCall call, Func<byte[], T> inspect)
    {
        var body = await RequestBody.ReadAsync(call, RequestBody.JsonSizeBytesMax(call.Api.Options), static (bytes, _) => bytes.ToArray());
        await Turn.WaitAsync(call.Aborted);
        try
        {
            return await Task.Run(() => inspect(body), call.Aborted);
        }
        finally
        {
            Turn.Release();
            call.Body?.Release();
        }
    }
}
