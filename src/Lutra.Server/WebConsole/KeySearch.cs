using Lutra.Recipes.Keys;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Diffs;

namespace Lutra.Server.WebConsole;

/// <summary>
/// Finds the keys that contain a text. An answer looks at a limited number of keys and bytes, so that a search through
/// a large store never holds up the node, and says where the next one continues.
/// </summary>
internal static class KeySearch
{
    private const int ScannedMax = 100_000;
    private const int ScannedBytesMax = 32 * 1024 * 1024;
    private const int RepeatedKeysMax = 1000;

    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <param name="from">Where the previous answer ended; null: the beginning.</param>
    public static async Task SendAsync(RestCall call, KeyRange whole, byte[]? from, TextSearch search, int limit)
    {
        var next = from is null || from.AsSpan().SequenceCompareTo(whole.From.Span) < 0 ? whole.From.ToArray() : from;
        var matches = new List<KeyEntry>();
        var scanned = 0;
        var scannedBytes = 0L;
        var pager = new RangePager(call.Node, Local) { PinsRevision = false };
        await foreach (var page in pager.PagesAsync(new RangeOperation(whole with { From = next }, ScannedMax), call.Aborted))
        {
            next = page.More ? RangePager.KeyAfter(page.KeyValues[^1].Key) : null;
            foreach (var found in page.KeyValues)
            {
                scanned++;
                scannedBytes += found.Value.Length;
                if (!search.Matches(found))
                    continue;
                matches.Add(KeyEntry.Of(found, search));
                if (matches.Count < limit)
                    continue;
                next = RangePager.KeyAfter(found.Key);
                break;
            }

            if (matches.Count >= limit || scannedBytes >= ScannedBytesMax)
                break;
        }

        await ConsoleReply.SendAsync(call, new SearchPage(matches, scanned, scannedBytes, next), ConsoleJson.Default.SearchPage);
    }

    /// <summary>Repeats a search among the keys in the body, which were its results.</summary>
    public static async Task RepeatAsync(RestCall call)
    {
        var search = SearchOf(call.ParseQuery(["contains"]));
        var keys = await JsonBody.ReadAsync(call, static (body, _) => body, ConsoleJson.Default.Keys);
        if (keys.Length > RepeatedKeysMax || keys.Any(key => key is not [_, ..]))
            throw new RefusedException(Problem.Malformed($"Specify at most {RepeatedKeysMax} keys, none of them empty."));
        var matches = new List<KeyEntry>();
        foreach (var key in keys)
        {
            if (await KeyTree.ReadAsync(call, key) is { } found && search.Matches(found))
                matches.Add(KeyEntry.Of(found, search));
        }

        call.Body?.Release();
        await ConsoleReply.SendAsync(call, [.. matches], ConsoleJson.Default.KeyEntryArray);
    }

    public static TextSearch SearchOf(QueryParameters query) => query.Text("contains") is { Length: > 0 } wanted
        ? new TextSearch(wanted)
        : throw new RefusedException(Problem.Malformed("The query parameter 'contains' is missing: the text to search for."));
}
