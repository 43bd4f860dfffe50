using System.Text;
using System.Text.Json;
using Lutra.Protocol;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>
/// Finds keys that match a condition. An answer looks at a limited number of keys, so that a search through
/// a large store never holds up the node, and says where the next one continues.
/// </summary>
internal static class KeySearch
{
    private const int PageKeys = 5000;
    private const int ScannedMax = 100_000;

    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <summary>Matches keys that contain a text, in any case of its ASCII letters.</summary>
    public static Predicate<KeyValue> Containing(string text)
    {
        var wanted = Lower(Encoding.UTF8.GetBytes(text));
        return found => Lower(found.Key.Span).AsSpan().IndexOf(wanted) >= 0;
    }

    /// <param name="from">Where the previous answer ended; null: the beginning.</param>
    public static async Task SendAsync(RestCall call, KeyRange whole, byte[]? from, Predicate<KeyValue> isMatch, int limit)
    {
        var next = from is null || from.AsSpan().SequenceCompareTo(whole.From.Span) < 0 ? whole.From.ToArray() : from;
        var matches = new List<ReadOnlyMemory<byte>>();
        var scanned = 0;
        var pager = new RangePager(call.Node, Local) { PageKeysMax = PageKeys, PinsRevision = false };
        var rest = new RangeOperation(whole with { From = next }, ScannedMax, KeysOnly: true);
        await foreach (var page in pager.PagesAsync(rest, call.Aborted))
        {
            next = page.More ? RangePager.KeyAfter(page.KeyValues[^1].Key) : null;
            foreach (var found in page.KeyValues)
            {
                scanned++;
                if (!isMatch(found))
                    continue;
                matches.Add(found.Key);
                if (matches.Count < limit)
                    continue;
                next = RangePager.KeyAfter(found.Key);
                break;
            }

            if (matches.Count >= limit)
                break;
        }

        call.Http.Response.ContentType = MediaTypes.Json;
        await using var json = new Utf8JsonWriter(call.Http.Response.BodyWriter, LutraJson.WriterOptions);
        json.WriteStartObject();
        json.WriteNumber("scanned", scanned);
        if (next is not null)
            json.WriteBase64String("next", next);
        json.WriteStartArray("entries");
        foreach (var key in matches)
            await KeyTree.WriteKeyAsync(call, json, key);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static byte[] Lower(ReadOnlySpan<byte> text)
    {
        var lower = text.ToArray();
        foreach (ref var letter in lower.AsSpan())
        {
            if (letter is >= (byte)'A' and <= (byte)'Z')
                letter |= 0x20;
        }

        return lower;
    }
}
