using System.Text.Json;
using Lutra.Protocol;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>
/// One level of the keys as a tree: the folders below a prefix with their number of keys, and the keys that are in no folder. It skips from
/// folder to folder, so a level of a large store costs as much as its entries.
/// </summary>
internal static class KeyTree
{
    private const int PageKeys = 128;
    private const int PreviewBytes = 160;

    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <param name="prefixLength">The length of what all keys of the range begin with.</param>
    /// <param name="from">Where the previous answer ended; null: the beginning.</param>
    /// <param name="delimiter">Ends the name of a folder. Empty: there are no folders.</param>
    public static async Task SendAsync(RestCall call, KeyRange whole, int prefixLength, byte[]? from, byte[] delimiter, int limit)
    {
        var all = await call.Node.RangeAsync(new RangeOperation(whole, CountOnly: true), Local, call.Aborted);
        call.SetRevision(all.Revision);

        var entries = new List<Entry>();
        var next = from is null || from.AsSpan().SequenceCompareTo(whole.From.Span) < 0 ? whole.From.ToArray() : from;
        while (next is not null && entries.Count < limit)
            next = await ReadAsync(call, whole with { From = next }, prefixLength, delimiter, entries, limit);

        call.Http.Response.ContentType = MediaTypes.Json;
        await using var json = new Utf8JsonWriter(call.Http.Response.BodyWriter, LutraJson.WriterOptions);
        json.WriteStartObject();
        json.WriteNumber("revision", all.Revision.Value);
        json.WriteNumber("count", all.Count);
        if (next is not null)
            json.WriteBase64String("next", next);
        json.WriteStartArray("entries");
        foreach (var entry in entries)
            await WriteAsync(call, json, entry);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>Writes a key with the beginning of its value.</summary>
    public static async ValueTask WriteKeyAsync(RestCall call, Utf8JsonWriter json, ReadOnlyMemory<byte> key)
    {
        var read = await call.Node.RangeAsync(new RangeOperation(KeyRange.Single(key)), Local, call.Aborted);

        // It was deleted since the keys were listed.
        if (read.KeyValues.IsEmpty)
            return;
        var found = read.KeyValues[0];
        json.WriteStartObject();
        json.WriteBase64String("key", key.Span);
        json.WriteNumber("revision", found.ModRevision.Value);
        json.WriteNumber("create_revision", found.CreateRevision.Value);
        json.WriteNumber("version", found.Version);
        json.WriteNumber("lease", found.Lease);
        json.WriteNumber("size", found.Value.Length);
        json.WriteBase64String("preview", found.Value.Span[..Math.Min(PreviewBytes, found.Value.Length)]);
        json.WriteEndObject();
    }

    /// <summary>Adds entries up to the first folder or the limit.</summary>
    /// <returns>The key to continue at; null at the end of the range.</returns>
    private static async ValueTask<byte[]?> ReadAsync(RestCall call, KeyRange rest, int prefixLength, byte[] delimiter, List<Entry> entries, int limit)
    {
        var pager = new RangePager(call.Node, Local) { PageKeysMax = PageKeys, PinsRevision = false };
        await foreach (var found in pager.KeysAsync(new RangeOperation(rest, KeysOnly: true), call.Aborted))
        {
            if (entries.Count == limit)
                return found.Key.ToArray();
            var at = delimiter.Length == 0 ? -1 : found.Key.Span[prefixLength..].IndexOf(delimiter);
            if (at < 0)
            {
                entries.Add(new Entry(found.Key, null));
                continue;
            }

            var folder = KeyRange.Prefix(found.Key[..(prefixLength + at + delimiter.Length)]);
            var inside = await call.Node.RangeAsync(new RangeOperation(folder, CountOnly: true), Local, call.Aborted);
            entries.Add(new Entry(folder.From, inside.Count));
            return folder.End is { IsEmpty: false } end ? end.ToArray() : null;
        }

        return null;
    }

    private static async ValueTask WriteAsync(RestCall call, Utf8JsonWriter json, Entry entry)
    {
        if (entry.Keys is not { } keys)
        {
            await WriteKeyAsync(call, json, entry.Name);
            return;
        }

        json.WriteStartObject();
        json.WriteBase64String("folder", entry.Name.Span);
        json.WriteNumber("keys", keys);
        json.WriteEndObject();
    }

    /// <param name="Name">The key, or what all keys of the folder begin with.</param>
    /// <param name="Keys">The number of keys in a folder; null for a key.</param>
    private readonly record struct Entry(ReadOnlyMemory<byte> Name, long? Keys);
}
