using Google.Protobuf;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Following;

/// <summary>Compares the keys of the store and the source at one revision, page by page.</summary>
internal static class KeyDifference
{
    // A page has a limit in keys, which follows the size of the one before. etcd counts the whole rest of the range for each.
    private const int PageBytes = 4 * 1024 * 1024;
    private const int PageKeysMin = 8;
    private const int PageKeysMax = 10_000;

    /// <summary>
    /// The first key that only one side has, or that has another value, revision, version or lease; null if there is none.
    /// </summary>
    public static async Task<byte[]?> FindAsync(LutraNode node, SourceMember member, long revision, CancellationToken stop)
    {
        var request = new Pb.RangeRequest
        {
            Key = SourceMember.FirstKey,
            RangeEnd = SourceMember.FirstKey,
            Revision = revision,
            Limit = PageKeysMin,
            Serializable = true,
        };
        while (true)
        {
            var page = await member.RangeAsync(request, stop);
            var theirs = page.Kvs;
            var range = new RangeOperation(
                KeyRange.All with { From = request.Key.Memory }, Limit: theirs.Count + 1, Revision: new(revision));
            var ours = (await node.RangeAsync(range, new ReadOptions(Consistency.Local), stop)).KeyValues;
            for (var at = 0; at < theirs.Count; at++)
            {
                if (at == ours.Length || !AreEqual(ours[at], theirs[at]))
                {
                    var isOursFirst = at < ours.Length && ours[at].Key.Span.SequenceCompareTo(theirs[at].Key.Span) < 0;
                    return isOursFirst ? ours[at].Key.ToArray() : theirs[at].Key.ToByteArray();
                }
            }

            if (!page.More || theirs.Count == 0)
                return ours.Length > theirs.Count ? ours[theirs.Count].Key.ToArray() : null;
            request.Key = ByteString.CopyFrom([.. theirs[^1].Key.Span, 0]);
            request.Limit = Math.Clamp(page.CalculateSize() > PageBytes ? request.Limit / 2 : request.Limit * 2, PageKeysMin, PageKeysMax);
        }
    }

    private static bool AreEqual(KeyValue ours, Pb.KeyValue theirs) =>
        (ours.CreateRevision.Value, ours.ModRevision.Value, ours.Version, ours.Lease)
            == (theirs.CreateRevision, theirs.ModRevision, theirs.Version, theirs.Lease)
        && ours.Key.Span.SequenceEqual(theirs.Key.Span) && ours.Value.Span.SequenceEqual(theirs.Value.Span);
}
