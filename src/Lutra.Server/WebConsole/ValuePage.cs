using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Replies;

namespace Lutra.Server.WebConsole;

/// <summary>Responds as <c>GET /keys</c> does, with as many keys as fit in a page of a few megabytes, and at least one.</summary>
internal static class ValuePage
{
    public const int PageBytes = 2 * 1024 * 1024;

    public static async Task SendAsync(RestCall call)
    {
        var query = call.ParseQuery(
            ["key_base64", "prefix", "prefix_base64", "from_base64", "to_base64", "after_base64", "limit", "revision"]);
        var page = PageQuery.Read(query, new Revision(query.Number("revision")), call.Api.Options.PageKeysDefault);
        using var sender = await call.RunAsync(await FitAsync(call, page), new ResultJsonFormat(call.Http.Response));
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    /// <summary>Lowers the limit of a read to the keys that fit.</summary>
    public static async Task<RangeOperation> FitAsync(RestCall call, RangeOperation page)
    {
        var fitting = new FittingKeys();
        using var reader = await call.Node.RunAsync(page, default, default, call.Aborted);
        await reader.ReadAllAsync(((DeferredKeys)reader.Result).Cursor, fitting, call.Aborted);
        return page with { Limit = Math.Max(1, fitting.Count) };
    }

    private sealed class FittingKeys : IKeySink
    {
        private long bytes;

        public int Count { get; private set; }

        public bool ReadsValues => false;

        public bool TryAdd(in FoundKey found)
        {
            bytes += found.Key.Length + found.Value.Length;
            if (bytes <= PageBytes)
                Count++;
            return true;
        }

        public void Discard() => (bytes, Count) = (0, 0);
    }
}
