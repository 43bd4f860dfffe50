using Lutra.Client.Grpc;
using Lutra.Recipes.Keys;

namespace Lutra.Standby;

/// <summary>Compares the keys of the store and the source at one revision, page by page.</summary>
internal static class KeyDifference
{
    // etcd counts the whole rest of the range for each page, so its pages are large.
    private const int PageBytes = 6 * 1024 * 1024;

    /// <summary>
    /// The first key that only one side has, or that has another value, revision, version or lease; null if there is none.
    /// </summary>
    public static async Task<byte[]?> FindAsync(LutraNode node, SourceMember member, long revision, CancellationToken stop)
    {
        var all = new RangeOperation(KeyRange.All, Revision: new(revision));
        var source = new RangePager(ReadAsync) { PageBytes = PageBytes };
        var store = new RangePager(node, new ReadOptions(Consistency.Local));
        await using var ours = store.KeysAsync(all, stop).GetAsyncEnumerator(stop);
        await foreach (var theirs in source.KeysAsync(all, stop))
        {
            if (!await ours.MoveNextAsync())
                return theirs.Key.ToArray();
            if (ours.Current != theirs)
                return (ours.Current.Key.Span.SequenceCompareTo(theirs.Key.Span) < 0 ? ours.Current : theirs).Key.ToArray();
        }

        return await ours.MoveNextAsync() ? ours.Current.Key.ToArray() : null;

        async ValueTask<RangeResult> ReadAsync(RangeOperation page, CancellationToken token) =>
            EtcdReplies.ToResult(await member.RangeAsync(EtcdRequests.Of(page, isLocal: true), token));
    }
}
