using System.Text.Json;
using Lutra.Abstractions;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>
/// Finds keys that match a condition. An answer looks at a limited number of keys and bytes, so that a search through
/// a large store never holds up the node, and says where the next one continues.
/// </summary>
internal static class KeySearch
{
    private const int PageKeys = 5000;
    private const int ScannedMax = 100_000;
    private const int ScannedBytesMax = 32 * 1024 * 1024;

    // Any value may be large, so pages of values begin small.
    private const int FirstPageValues = 16;
    private const int PageValues = 500;

    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <param name="from">Where the previous answer ended; null: the beginning.</param>
    /// <param name="needsValues">Whether the condition looks at values.</param>
    public static async Task SendAsync(
        RestCall call, KeyRange whole, byte[]? from, Predicate<KeyValue> isMatch, bool needsValues, int limit)
    {
        var next = from is null || from.AsSpan().SequenceCompareTo(whole.From.Span) < 0 ? whole.From.ToArray() : from;
        var matches = new List<ReadOnlyMemory<byte>>();
        var scanned = 0;
        var scannedBytes = 0L;
        var pager = new RangePager(call.Node, Local)
        {
            PageKeysMax = needsValues ? PageValues : PageKeys,
            FirstPageKeys = needsValues ? FirstPageValues : null,
            PinsRevision = false,
        };
        var rest = new RangeOperation(whole with { From = next }, ScannedMax, KeysOnly: !needsValues);
        await foreach (var page in pager.PagesAsync(rest, call.Aborted))
        {
            next = page.More ? RangePager.KeyAfter(page.KeyValues[^1].Key) : null;
            foreach (var found in page.KeyValues)
            {
                scanned++;
                scannedBytes += found.Value.Length;
                if (!isMatch(found))
                    continue;
                matches.Add(found.Key);
                if (matches.Count < limit)
                    continue;
                next = RangePager.KeyAfter(found.Key);
                break;
            }

            if (matches.Count >= limit || scannedBytes >= ScannedBytesMax)
                break;
        }

        call.Http.Response.ContentType = MediaTypes.Json;
        await using var json = new Utf8JsonWriter(call.Http.Response.BodyWriter, LutraJson.WriterOptions);
        json.WriteStartObject();
        json.WriteNumber("scanned", scanned);
        json.WriteNumber("scanned_bytes", scannedBytes);
        if (next is not null)
            json.WriteBase64String("next", next);
        json.WriteStartArray("entries");
        foreach (var key in matches)
            await KeyTree.WriteKeyAsync(call, json, key);
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
