using System.Diagnostics;
using Lutra.Keyspace;
using Lutra.Keyspace.Following;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Hosting.Following;

/// <summary>Turns the responses of one watch into log entries, one for each revision. It never skips a revision.</summary>
internal sealed class ChangeFeed
{
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    private readonly SourceLink link;
    private readonly ChangeWriter writer;
    private readonly ChangeCommands commands;
    private readonly RevisionAssembler assembler = new();
    private readonly long start;
    private uint nextSub;
    private long responses;

    public ChangeFeed(SourceLink link)
    {
        (this.link, start) = (link, link.Context.Revision);
        writer = new ChangeWriter(link.Context);
        commands = new ChangeCommands(link.Session, start);
    }

    /// <summary>
    /// Ends only with an exception. The watch begins with the store's own revision and not with the next. That checks that the source
    /// has the same history, and older releases of etcd omit the deletions of a revision at which they were compacted.
    /// </summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var response in link.Member.WatchAsync(start, stop))
            await ApplyAsync(response, stop);
    }

    /// <summary>Ends with an exception if a write fails, or if the watch is silent although the source has later revisions.</summary>
    public async Task DetectStallAsync(CancellationToken stop)
    {
        for (var (seen, since) = (-1L, 0L); ; await await Task.WhenAny(writer.Failed, Task.Delay(TimeSpan.FromSeconds(1), stop)))
        {
            var now = Volatile.Read(ref responses);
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
    public async ValueTask ApplyAsync(Pb.WatchResponse response, CancellationToken stop)
    {
        Interlocked.Increment(ref responses);
        if (response.CompactRevision > 0)
        {
            throw new CopyNeededException(
                $"The source was compacted at revision {response.CompactRevision}, and this cluster was at {commands.Complete}.");
        }

        foreach (var happened in response.Events)
        {
            if (assembler.Add(ChangeOf(happened)) is { } revision)
                await WriteAsync(revision, stop);
        }

        if (!response.Fragment && assembler.Complete() is { } last)
            await WriteAsync(last, stop);
    }

    /// <inheritdoc cref="ChangeWriter.DrainAsync"/>
    public Task DrainAsync() => writer.DrainAsync();

    private ForeignChange ChangeOf(Pb.Event happened)
    {
        var kv = happened.Kv is { ModRevision: > 0 } valid
            ? valid
            : throw new LutraException(LutraError.Unavailable, "The source sent an event without a revision.");
        nextSub = kv.ModRevision == assembler.Revision ? nextSub + 1 : 0;
        return new ForeignChange(
            kv.Key.Memory,
            happened.Type == Pb.Event.Types.EventType.Delete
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
        using var view = link.Context.Keyspace.Pin();
        if (!revision.Changes.All(view.Has))
            throw new CopyNeededException($"The source was restored or replaced: it has other changes at revision {start}.");
    }
}
