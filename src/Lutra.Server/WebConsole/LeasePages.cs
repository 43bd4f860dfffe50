using System.Globalization;
using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>Finds locks and leases through the keys that the caller may read.</summary>
internal static class LeasePages
{
    private const int LockEntriesMax = 10_000;
    private const int LeasesMax = 5000;
    private const int LeasesAtOnce = 32;
    private const int KeysInList = 5;
    private const int KeysInPage = 1000;
    private const int PageBytes = 1024 * 1024;

    /// <summary>Returns the holders and waiters of the locks with a prefix.</summary>
    public static async Task SendLocksAsync(RestCall call)
    {
        var prefix = call.ParseQuery(["prefix", "prefix_base64"]).Bytes("prefix", "prefix_base64") ?? [];
        var (keys, total) = (new List<byte[]>(), 0);
        var scan = await LeasedKeys.VisitAsync(call, lease: null, (lease, key) =>
        {
            if (key.StartsWith(prefix) && key.LastIndexOf((byte)'/') is > 0 and var slash && LockKeys.IsEntry(key[(slash + 1)..], lease)
                && ++total <= LockEntriesMax)
                keys.Add(key.ToArray());
        });
        var entries = new List<KeyEntry>();
        foreach (var key in keys)
        {
            if (await KeyTree.ReadAsync(call, key) is { } found)
                entries.Add(KeyEntry.Of(found));
        }

        await ConsoleReply.SendAsync(call, new LockList(entries, total <= LockEntriesMax, scan.Scanned), ConsoleJson.Default.LockList);
    }

    /// <summary>Returns the first leases by id or by remaining time. A text selects those with that id, or with it in a key.</summary>
    public static async Task SendLeasesAsync(RestCall call)
    {
        var query = call.ParseQuery(["contains", "expiring_first", "limit"]);
        var (text, limit) = (query.Text("contains") ?? "", (int)Math.Clamp(query.Number("limit", absent: 100), 1, LeasesMax));
        var isByTime = query.Flag("expiring_first");
        var ids = await FindAsync(call, text);
        if (isByTime && ids.Count > LeasesMax)
            throw new RefusedException(Problem.Malformed($"At most {LeasesMax} leases can be sorted by their time. Search for fewer."));
        var statuses = await StatusesAsync(call, isByTime ? ids : ids.Take(limit));
        var leases = new List<LeaseView>();
        foreach (var status in statuses.OrderBy(status => isByTime ? status.TtlSeconds : 0).Take(limit))
        {
            var wanted = IdsIn(text).Contains(status.Lease) ? "" : text;
            leases.Add(await DescribeAsync(call, status, KeysInList, key => Contains(key, wanted)));
        }

        await ConsoleReply.SendAsync(call, new LeaseList(leases, ids.Count), ConsoleJson.Default.LeaseList);
    }

    /// <summary>Returns one lease with the next page of its keys.</summary>
    public static async Task SendLeaseAsync(RestCall call)
    {
        var query = call.ParseQuery(["id", "after", "after_base64"]);
        if (!long.TryParse(query.Text("id"), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id))
            throw new RefusedException(Problem.Malformed("'id' must be the number of a lease."));
        var after = query.Bytes("after", "after_base64") ?? [];
        await call.Node.UpToDateAsync(call.Aborted);
        var status = await call.Node.LeaseAsync(id, withKeys: false, call.Aborted);
        var lease = await DescribeAsync(call, status, KeysInPage, key => key.SequenceCompareTo(after) > 0);
        await ConsoleReply.SendAsync(call, lease, ConsoleJson.Default.LeaseView);
    }

    private static async Task<IReadOnlyCollection<long>> FindAsync(RestCall call, string text)
    {
        if (text.Length == 0 && !call.Node.IsRestricted)
            return await call.Node.LeasesAsync(call.Aborted);
        await call.Node.UpToDateAsync(call.Aborted);
        List<long> ids = [.. (await StatusesAsync(call, IdsIn(text))).Select(static status => status.Lease)];
        var named = ids.ToArray();
        await LeasedKeys.VisitAsync(call, lease: null, (lease, key) =>
        {
            if (ids.LastOrDefault() != lease && !named.Contains(lease) && Contains(key, text))
                ids.Add(lease);
        });
        return ids;
    }

    private static bool Contains(ReadOnlySpan<byte> key, string text) =>
        text.Length == 0 || Encoding.UTF8.GetString(key).Contains(text, StringComparison.OrdinalIgnoreCase);

    /// <summary>Lutra prints ids as decimal numbers, and etcdctl as hexadecimal ones. Some texts are both.</summary>
    private static long[] IdsIn(string text)
    {
        var digits = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
        long[] ids =
        [
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0,
            long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hexadecimal) ? hexadecimal : 0,
        ];
        return [.. ids.Where(static id => id != 0).Distinct()];
    }

    /// <summary>Asks the leader, and leaves out the leases that have ended.</summary>
    private static async Task<List<LeaseStatus>> StatusesAsync(RestCall call, IEnumerable<long> ids)
    {
        var statuses = new List<LeaseStatus>();
        foreach (var some in ids.Chunk(LeasesAtOnce))
            statuses.AddRange((await Task.WhenAll(some.Select(FindStatusAsync))).OfType<LeaseStatus>());
        return statuses;

        async Task<LeaseStatus?> FindStatusAsync(long id)
        {
            try
            {
                return await call.Node.LeaseAsync(id, withKeys: false, call.Aborted);
            }
            catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
            {
                return null;
            }
        }
    }

    private static async Task<LeaseView> DescribeAsync(
        RestCall call, LeaseStatus status, int keysMax, Func<ReadOnlySpan<byte>, bool> isListed)
    {
        var (keys, bytes, hasMore) = (new List<byte[]>(), 0, false);
        var scan = await LeasedKeys.VisitAsync(call, status.Lease, (_, key) =>
        {
            if (hasMore || !isListed(key))
                return;
            hasMore = keys.Count == keysMax || bytes >= PageBytes;
            if (hasMore)
                return;
            keys.Add(key.ToArray());
            bytes += key.Length;
        });
        return new LeaseView(status.Lease, status.TtlSeconds, status.GrantedTtlSeconds, keys, hasMore, scan.Scanned, scan.Hidden);
    }
}
