using System.Text;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Keys;

/// <summary>Answers <c>GET /keys?delimiter=</c> with a page of a <see cref="KeyLevel"/>, at one revision.</summary>
internal static class FolderPage
{
    // The page is built in memory, so it ends with the entry that reaches one of these.
    private const int EntriesMax = 1000;
    private const int PageBytes = 1024 * 1024;

    private static readonly string[] Parameters =
        ["delimiter", "prefix", "prefix_base64", "after", "after_base64", "limit", "revision", "at", "consistency", "keys_only"];

    /// <param name="page">What the query would read without its delimiter.</param>
    public static async Task SendAsync(RestCall call, QueryParameters query, RangeOperation page)
    {
        if (PageQuery.Parameters.Except(Parameters).FirstOrDefault(name => IsSet(query, name)) is { } other)
            throw new RefusedException(Problem.Malformed($"'delimiter' lists a prefix in key order. Omit it or '{other}'."));
        var whole = PageQuery.RangeOf(query);
        call.Count(whole);

        // Only this read asks the leader. The others are local, at its revision.
        var count = new RangeOperation(whole, Revision: page.Revision, CountOnly: true);
        var all = await call.Node.RangeAsync(count, query.Consistency(), call.Aborted);
        var revision = page.Revision == Revision.None ? all.Revision : page.Revision;
        var prefixLength = query.Bytes("prefix", "prefix_base64")?.Length ?? 0;
        var level = new KeyLevel(call.Node, whole, prefixLength, Encoding.UTF8.GetBytes(query.Text("delimiter")!), revision);
        var from = query.Bytes("after", "after_base64") is { } after ? level.After(after) : [];
        var (entries, next) = await level.ReadAsync(from, page.Limit is > 0 and < EntriesMax ? (int)page.Limit : EntriesMax, call.Aborted);

        var output = new RestOutput(call.Http.Response, MediaTypes.Json);
        using (var json = new Utf8JsonWriter(output.Body, LutraJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteNumber("revision"u8, all.Revision.Value);
            json.WriteNumber("count"u8, all.Count);
            var taken = await WriteKeysAsync(call, json, entries, page with { Revision = revision });
            WriteFolders(json, entries.Take(taken));
            var hasMore = next is not null || taken < entries.Count;
            json.WriteBoolean("more"u8, hasMore);
            if (hasMore)
                json.WriteBytes("next", entries[taken - 1].Name);
            json.WriteEndObject();
        }

        call.SetRevision(all.Revision);
        output.EndResult();
    }

    // Some generated clients send every parameter that has a default.
    private static bool IsSet(QueryParameters query, string name) => name switch
    {
        "descending" or "count_only" => query.Flag(name),
        "sort" => query.Text(name) is not (null or "key"),
        _ => query.Has(name),
    };

    /// <returns>The number of entries that the page has room for, including folders.</returns>
    private static async Task<int> WriteKeysAsync(RestCall call, Utf8JsonWriter json, List<KeyLevel.Entry> entries, RangeOperation read)
    {
        json.WriteStartArray("keys"u8);
        var taken = 0;
        for (; taken < entries.Count && json.BytesCommitted + json.BytesPending < PageBytes; taken++)
        {
            if (entries[taken] is not { Keys: null, Name: var key })
                continue;
            var found = await call.Node.RangeAsync(read with { Range = KeyRange.Single(key) }, new(Consistency.Local), call.Aborted);
            found.KeyValues[0].ToBody().Write(json);
        }

        json.WriteEndArray();
        return taken;
    }

    private static void WriteFolders(Utf8JsonWriter json, IEnumerable<KeyLevel.Entry> entries)
    {
        json.WriteStartArray("folders"u8);
        foreach (var (name, keys) in entries.Where(static entry => entry.Keys is not null))
        {
            json.WriteStartObject();
            json.WriteBytes("prefix", name);
            json.WriteNumber("count"u8, keys!.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
