using System.Buffers;
using Lutra.Node.Admission;
using Lutra.Node.Watches;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Watches;

/// <summary>
/// Holds the watches of one stream and writes their events, progress and cancellations. It has no clock. Not thread-safe.
/// </summary>
/// <param name="reply">Takes the responses in order.</param>
/// <param name="headerAt">Creates the header for a revision.</param>
/// <param name="messageSizeBytesMax">Larger responses are fragmented, if the watch allows it.</param>
internal sealed class WatchSender(MessageWriter reply, Func<Revision, ReplyHeader> headerAt, int messageSizeBytesMax)
{
    /// <summary>The number of bytes after which the stream must be flushed. More would need a reservation.</summary>
    public const int FlushBytes = AdmissionLimits.SmallBytes;

    /// <summary>The id in responses that belong to no watch: refusals, and progress of the whole stream.</summary>
    public const long NoWatch = -1;

    private readonly SortedDictionary<long, StreamWatch> watches = [];
    private readonly Action abort = reply.Abort;

    // Encoded events of the current watch that were not written yet.
    private readonly List<ReadOnlyMemory<byte>> pending = [];
    private int pendingBytes;
    private Revision pendingRevision;
    private long sentRevision;

    // The revisions of the store at the oldest and the newest progress request without a response.
    private (Revision Oldest, Revision Newest)? requested;

    /// <summary>The stream resets it to 0 when it flushes.</summary>
    public long UnflushedBytes { get; set; }

    /// <summary>Whether a progress request waits for the latest changes to be dispatched.</summary>
    public bool AwaitsProgress => requested is not null;

    public bool Has(long id) => watches.ContainsKey(id);

    public void Add(StreamWatch watch)
    {
        watches.Add(watch.Id, watch);
        watch.LastEvent = new Revision(watch.Reader.Watcher.Before);
        watch.Reader.Abort = abort;
        watch.Reader.Measure = watch.IsFragmented ? null : WatchResponseWriter.SizeOf;
    }

    /// <returns>False if there is no such watch.</returns>
    public bool Remove(long id)
    {
        if (!watches.Remove(id, out var watch))
            return false;
        watch.Dispose();
        return true;
    }

    /// <summary>
    /// Writes the waiting events of a watch in one response. Above a size limit the watch is queued again, so that the others get their
    /// turn.
    /// </summary>
    /// <returns>False if there were none.</returns>
    public async ValueTask<bool> SendEventsAsync(StreamWatch watch, CancellationToken stop)
    {
        var (worked, events, sentBefore) = (false, 0, reply.SentBytes);
        try
        {
            while (await watch.Reader.TakeAsync(stop) is { } batch)
            {
                worked = true;
                events += batch.Batch.Events.Length;
                sentRevision = Math.Max(sentRevision, RevisionOf(batch).Value);
                watch.LastEvent = batch.Batch.Events[^1].Current.ModRevision;
                if (!TryEnqueue(watch, batch))
                    await SendLargeAsync(watch, batch, stop);
                else if (pendingBytes + UnflushedBytes < FlushBytes)
                    continue;
                watch.Signal();
                break;
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            worked = true;
            FlushPending(watch);
            watch.Load?.CountFailure(compacted);
            Remove(watch.Id);
            watch.Record?.End(compacted);
            SendCompacted(watch.Id, compacted);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied && watches.Count > 1)
        {
            // The last watch ends its stream instead, because clients such as Patroni ignore a cancellation and would wait forever.
            worked = true;
            FlushPending(watch);
            watch.Load?.CountFailure(denied);
            Remove(watch.Id);
            watch.Record?.End(denied);
            var reason = GrpcException.Of(denied, writes: false).Reason;
            WatchResponseWriter.WriteStatus(reply, headerAt(Revision.None), watch.Id, canceled: true, reason: reason);
        }
        catch (LutraException ended)
        {
            watch.Record?.End(ended);
            throw;
        }

        FlushPending(watch);
        watch.Load?.Add(LoadCount.Events, events);
        watch.Load?.Add(LoadCount.SentBytes, reply.SentBytes - sentBefore);
        watch.Reader.ReleaseMemory();
        if (watch.WantsProgressAfterCompaction && watch.Reader.Watcher.TakeProgressAfterCompaction() is { Value: > 0 } progress)
        {
            WatchResponseWriter.WriteStatus(reply, headerAt(progress), watch.Id);
            worked = true;
        }

        watch.WasSentSinceProgress |= worked;
        return worked;
    }

    /// <summary>A repeated request does not postpone the response to an earlier one.</summary>
    /// <param name="current">The revision of the store.</param>
    public void RequestProgress(Revision current) => requested = (requested?.Oldest ?? current, current);

    /// <summary>
    /// Reports progress of the whole stream, once every watch has caught up with a request and with the events of the others. Clients resume
    /// all watches from there, so a lower revision would repeat events. If a watch is behind there is no response, and the client asks again.
    /// </summary>
    public bool SendStreamProgress()
    {
        if (requested is not var (oldest, newest))
            return false;
        var least = watches.Count == 0 ? 0 : watches.Values.Min(static watch => watch.Progress().Value);
        if (least == 0)
            requested = null;
        if (least == 0 || least < Math.Max(oldest.Value, sentRevision))
            return false;
        requested = least < newest.Value ? (newest, newest) : null;
        WatchResponseWriter.WriteStatus(reply, headerAt(new Revision(least)), NoWatch);
        return true;
    }

    /// <summary>Reports progress for each watch that wants it and got no response since the last call.</summary>
    public bool SendWatchProgress()
    {
        var worked = false;
        foreach (var watch in watches.Values)
        {
            if (watch.WantsProgress && !watch.WasSentSinceProgress && watch.Progress() is { Value: > 0 } progress)
            {
                WatchResponseWriter.WriteStatus(reply, headerAt(progress), watch.Id);
                worked = true;
            }

            watch.WasSentSinceProgress = false;
        }

        return worked;
    }

    /// <summary>
    /// Tells each watch where to resume, before the stream ends. One notification for the whole stream would crash the npm package etcd3.
    /// </summary>
    /// <param name="includesUnrequested">Also notifies the watches that did not ask for progress.</param>
    public void SendFinalProgress(bool includesUnrequested)
    {
        foreach (var watch in watches.Values.Where(watch => includesUnrequested || watch.WantsProgress))
        {
            // Older Go clients resume at the reported revision instead of after it, and would get its events twice.
            var progress = watch.Reader.Watcher.FinalProgress();
            if (progress > watch.LastEvent)
                WatchResponseWriter.WriteStatus(reply, headerAt(progress), watch.Id);
        }
    }

    /// <summary>Like etcd's, the response has no revision in its header and no reason; the compact revision says it.</summary>
    public void SendCompacted(long id, LutraException refusal) =>
        WatchResponseWriter.WriteStatus(reply, headerAt(Revision.None), id, canceled: true, compactRevision: refusal.CompactRevision.Value);

    public void Close()
    {
        foreach (var watch in watches.Values)
            watch.Dispose();
    }

    /// <summary>False if the batch is too large to be written at once.</summary>
    private bool TryEnqueue(StreamWatch watch, SharedBatch shared)
    {
        var events = shared.Encoded(WatchResponseWriter.Encode);
        var roomBytes = watch.IsFragmented ? messageSizeBytesMax - WatchResponseWriter.HeadBytesMax : int.MaxValue;
        if (shared.Batch.IsPartial || events.Length >= Math.Min(roomBytes, FlushBytes))
            return false;
        if (pendingBytes + events.Length >= roomBytes)
            FlushPending(watch);
        pending.Add(events);
        pendingBytes += events.Length;
        pendingRevision = shared.Batch.Revision;
        return true;
    }

    private Task SendLargeAsync(StreamWatch watch, SharedBatch first, CancellationToken stop)
    {
        FlushPending(watch);
        return new LargeEventSender(reply, watch, headerAt(RevisionOf(first)), stop).SendAsync(first, messageSizeBytesMax);
    }

    private static Revision RevisionOf(SharedBatch shared) => shared.Batch.IsPartial ? shared.Batch.Revision.Next : shared.Batch.Revision;

    private void FlushPending(StreamWatch watch)
    {
        if (pending.Count == 0)
            return;
        var message = WatchResponseWriter.BeginEvents(reply, headerAt(pendingRevision), watch.Id, pendingBytes);
        foreach (var events in pending)
            message.Write(events.Span);
        UnflushedBytes += WatchResponseWriter.HeadBytesMax + pendingBytes;
        pending.Clear();
        pendingBytes = 0;
    }
}
