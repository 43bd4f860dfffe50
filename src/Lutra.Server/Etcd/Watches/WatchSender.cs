using System.Runtime.InteropServices;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;
using Lutra.Server.Watches;

namespace Lutra.Server.Etcd.Watches;

/// <summary>
/// Holds the watches of one stream and writes their events, progress and cancellations. It never waits and has no clock. Not thread-safe.
/// </summary>
/// <param name="reply">Takes the responses in order.</param>
/// <param name="headerAt">Creates the header for a revision.</param>
/// <param name="compactRevision">Returns the store's compact revision.</param>
/// <param name="batches">Events that were encoded for other watches.</param>
/// <param name="messageSizeBytesMax">Larger responses are fragmented, if the watch allows it.</param>
internal sealed class WatchSender(
    MessageWriter reply, Func<Revision, ReplyHeader> headerAt, Func<Revision> compactRevision, EncodedBatchCache batches, int messageSizeBytesMax)
{
    /// <summary>The number of bytes after which the stream must be flushed.</summary>
    public const long FlushBytes = 64 * 1024;

    /// <summary>The id in responses that belong to no watch: refusals, and progress of the whole stream.</summary>
    public const long NoWatch = -1;

    private readonly SortedDictionary<long, StreamWatch> watches = [];

    // Encoded events of the current watch that were not written yet.
    private readonly List<ReadOnlyMemory<byte>> pending = [];
    private int pendingBytes;
    private Revision pendingRevision;

    /// <summary>The stream resets it to 0 when it flushes.</summary>
    public long UnflushedBytes { get; set; }

    public bool Has(long id) => watches.ContainsKey(id);

    public void Add(StreamWatch watch) => watches.Add(watch.Id, watch);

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
    /// <param name="hasMemory">Whether memory was reserved for events that were too large before (<see cref="StreamWatch.Large"/>).</param>
    /// <returns>False if there were none.</returns>
    public bool SendEvents(StreamWatch watch, bool hasMemory = true)
    {
        var worked = false;
        try
        {
            while (watch.TryTake() is { } batch)
            {
                worked = true;
                if (!hasMemory && SizeOf(batch) > FlushBytes)
                {
                    watch.Large = batch;
                    break;
                }

                Enqueue(watch, batch);
                if (pendingBytes < FlushBytes)
                    continue;
                watch.Signal();
                break;
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            worked = true;
            FlushPending(watch);
            Remove(watch.Id);
            SendCompacted(watch.Id);
        }

        FlushPending(watch);
        watch.WasSentSinceProgress |= worked;
        return worked;
    }

    /// <summary>
    /// Reports progress of the whole stream, but only if every watch has caught up. Otherwise it writes nothing, and the client asks again.
    /// </summary>
    public bool SendStreamProgress()
    {
        var least = long.MaxValue;
        foreach (var watch in watches.Values)
            least = Math.Min(least, watch.Progress().Value);
        if (least is 0 or long.MaxValue)
            return false;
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

    /// <summary>Like etcd's, the response has no revision in its header and no reason; the compact revision says it.</summary>
    public void SendCompacted(long id) =>
        WatchResponseWriter.WriteStatus(reply, headerAt(Revision.None), id, canceled: true, compactRevision: Math.Max(compactRevision().Value, 1));

    public void Close()
    {
        foreach (var watch in watches.Values)
            watch.Dispose();
    }

    private long SizeOf(WatchBatch batch) => batches.TryFind(batch, out var events) ? events.Length : EncodedBatchCache.SizeOf(batch);

    private void Enqueue(StreamWatch watch, WatchBatch batch)
    {
        if (!batches.TryFind(batch, out var events))
            batches.Add(batch, events = WatchResponseWriter.Encode(batch.Events.AsSpan()));
        var roomBytes = watch.IsFragmented ? messageSizeBytesMax - WatchResponseWriter.HeadBytesMax : int.MaxValue;
        if (pendingBytes + (long)events.Length >= roomBytes)
            FlushPending(watch);
        if (events.Length >= roomBytes)
        {
            UnflushedBytes += WatchResponseWriter.WriteFragments(reply, headerAt(batch.Revision), watch.Id, batch.Events.AsSpan(), messageSizeBytesMax);
            return;
        }

        pending.Add(events);
        pendingBytes += events.Length;
        pendingRevision = batch.Revision;
    }

    private void FlushPending(StreamWatch watch)
    {
        if (pending.Count == 0)
            return;
        UnflushedBytes += WatchResponseWriter.WriteEvents(reply, headerAt(pendingRevision), watch.Id, CollectionsMarshal.AsSpan(pending));
        pending.Clear();
        pendingBytes = 0;
    }
}
