using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Keys;

namespace Lutra.Server.WebConsole;

/// <summary>Sends a <see cref="KeyLevel"/> as the console shows it, from this node's own state.</summary>
internal static class KeyTree
{
    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <param name="prefixLength">The length of what all keys of the range begin with.</param>
    /// <param name="from">Where the previous answer ended; null: the beginning.</param>
    /// <param name="delimiter">Ends the name of a folder. Empty: there are no folders.</param>
    public static async Task SendAsync(RestCall call, KeyRange whole, int prefixLength, byte[]? from, byte[] delimiter, int limit)
    {
        var all = await call.Node.RangeAsync(new RangeOperation(whole, CountOnly: true), Local, call.Aborted);
        call.SetRevision(all.Revision);

        var level = new KeyLevel(call.Node, whole, prefixLength, delimiter, Revision.None);
        var (entries, next) = await level.ReadAsync(from ?? [], limit, call.Aborted);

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

    /// <summary>Null if the key was deleted since it was listed.</summary>
    public static async ValueTask<KeyValue?> ReadAsync(RestCall call, ReadOnlyMemory<byte> key) =>
        (await call.Node.RangeAsync(new RangeOperation(KeyRange.Single(key)), Local, call.Aborted)).KeyValues.SingleOrDefault();

    private static async ValueTask WriteAsync(RestCall call, Utf8JsonWriter json, KeyLevel.Entry entry)
    {
        if (entry.Keys is not { } keys)
        {
            if (await ReadAsync(call, entry.Name) is { } found)
                JsonSerializer.Serialize(json, KeyEntry.Of(found), ConsoleJson.Default.KeyEntry);
            return;
        }

        json.WriteStartObject();
        json.WriteBase64String("folder", entry.Name.Span);
        json.WriteNumber("keys", keys);
        json.WriteEndObject();
    }
}
