using System.Diagnostics;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Following;
using Lutra.Keyspace.Layout;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>Turns the responses of one watch into log entries, one for each revision. It never skips a revision.</summary>
internal sealed class ChangeFeed
{
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    private readonly SourceLink link;
    private readonly WatchSpool spool;
    private readonly ChangeWriter writer;
    private readonly ChangeCommands commands;
    private readonly RevisionAssembler assembler = new();
    private readonly long start;
    private uint nextSub;

    public ChangeFeed(SourceLink link, WatchSpool spool)
    {
        (this.link, this.spool, start) = (link, spool, link.Context.Revision);
        writer = new ChangeWriter(link.Context);
        commands = new ChangeCommands(link.Session, start);
    }

    /// <summary>
    /// Ends only with an exception. The watch must include the store's own revision. That checks that the source has the same history,
    /// and older releases of etcd omit the deletions of a revision at which they were compacted.
    /// </summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        for (var reader = new WatchReader(spool.ReadAsync); ;)
            await ApplyAsync(await reader.NextAsync(stop), stop);
    }

    /// <summary>Ends with an exception if a write fails, or if the watch is silent although the source has later revisions.</summary>
    public async Task DetectStallAsync(CancellationToken stop)
    {
        for (var (seen, since) = (-1L, 0L); ; await await Task.WhenAny(writer.Failed, Task.Delay(TimeSpan.FromSeconds(1), stop)))
        {
            var now = spool.ReadBytes;
            if (now != seen || link.Context.Status.SourceRevision <= link.Context.Revision)
                (seen, since) = (now, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(since) > StallTimeout)
            {
                throw new LutraException(
                    LutraError.Unavailable, $"The watch on the source has stalled after revision {link.Context.Revision}.");
            }
        }
    }

    /// <exception cref="CopyNeededException">The response does not continue the store.</exception>
    private async ValueTask ApplyAsync(V3.WatchResponse response, CancellationToken stop)
    {
        if (response.CompactRevision > 0)
        {
            throw new CopyNeededException(
                $"The source was compacted at revision {response.CompactRevision}, and this cluster was at {commands.Complete}.");
        }

        if (response.Canceled)
            throw new LutraException(LutraError.Unavailable, $"The source cancelled the watch: {response.CancelReason}.");

        // A slow network can leave the watch behind in the source too.
        if (response is { Fragment: false, Events: [.., { Kv: { } newest }], Header: { } header }
            && link.ReasonToSkip(header.Revision - newest.ModRevision) is { } reason)
        {
            throw new CopyNeededException(reason);
        }

        foreach (var happened in response.Events)
        {
            if (assembler.Add(ChangeOf(happened)) is { } revision)
                await WriteAsync(revision, stop);
        }

        if (!response.Fragment && assembler.Complete() is { } last)
            await WriteAsync(last, stop);
    }

    private ForeignChange ChangeOf(V3.Event happened)
    {
        var kv = happened.Kv is { ModRevision: > 0 } valid
            ? valid
            : throw new LutraException(LutraError.Unavailable, "The source sent an event without a revision.");
        nextSub = kv.ModRevision == assembler.Revision ? nextSub + 1 : 0;
        return new ForeignChange(
            kv.Key.Memory,
            happened.Type == V3.Event.Types.EventType.Delete
                ? ForeignChange.Deletion(kv.ModRevision, nextSub)
                : new KeyVersion(kv.ModRevision, IsTombstone: false, nextSub, kv.CreateRevision, kv.Version, kv.Lease, kv.Value.Memory));
    }

    private async ValueTask WriteAsync(ForeignRevision revision, CancellationToken stop)
    {
        if (revision.Revision == start)
            Verify(revision);
        if (revision.Revision <= start)
            return;
        if (revision.Revision != commands.Complete + 1)
            throw new CopyNeededException($"The source sent revision {revision.Revision} after revision {commands.Complete}.");
        foreach (var command in commands.Add(revision))
            await writer.WriteAsync(command, stop);
        await writer.WriteAsync(commands.Flush(), stop);
    }

    private void Verify(ForeignRevision revision)
    {
        using var view = link.Context.Keyspace.PinDetached();
        if (!revision.Changes.All(view.Has))
            throw new CopyNeededException($"The source was restored or replaced: it has other changes at revision {start}.");
    }
}
