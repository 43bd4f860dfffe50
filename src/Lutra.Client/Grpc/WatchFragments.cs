using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>
/// Joins fragmented watch responses to batches of whole revisions without duplicates. Buffers at most the last revision of a fragment until
/// it is complete.
/// </summary>
/// <param name="begun">Changes up to this revision were already delivered.</param>
internal sealed class WatchFragments(Revision begun)
{
    private readonly List<WatchEvent> held = [];
    private long delivered = begun.Value;

    /// <summary>
    /// The next batch, or null if more fragments are needed. Throws <see cref="FormatException"/> if the response is invalid.
    /// </summary>
    public WatchBatch? Take(V3.WatchResponse response)
    {
        if (response.Events.Count == 0 && !response.Fragment)
        {
            // A progress report. It may be older than the revision at which the watch began.
            var progress = EtcdReplies.RevisionOf(response.Header);
            if (progress.Value < delivered || held.Count > 0)
                return null;
            delivered = progress.Value;
            return new WatchBatch(progress, []);
        }

        foreach (var message in response.Events)
        {
            var change = EtcdReplies.ToEvent(message);
            var revision = change.Current.ModRevision.Value;
            if (held.Count > 0 && revision < held[^1].Current.ModRevision.Value)
                throw new FormatException("Watch events arrived out of order.");
            if (revision > delivered)
                held.Add(change);
        }

        var whole = held.Count;
        if (response.Fragment)
        {
            while (whole > 0 && held[whole - 1].Current.ModRevision == held[^1].Current.ModRevision)
                whole--;
        }

        if (whole == 0)
            return null;
        var batch = new WatchBatch(held[whole - 1].Current.ModRevision, [.. held.Take(whole)]);
        held.RemoveRange(0, whole);
        delivered = batch.Revision.Value;
        return batch;
    }
}
