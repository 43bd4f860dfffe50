using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Node.Model.Options;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup.Writing;

/// <summary>Finds and extends the end of the log in the destination, and retains this node's log from there on. One thread only.</summary>
internal sealed class UploadedLog(BackupContext context, Archive archive, ShippingSchedule schedule)
{
    // An uploaded object is expected this close to the applied index.
    private const int NearEntries = 1024;

    private readonly ByteWriter content = new();
    private volatile ShippedLog shipped = new();

    /// <summary>Thread-safe.</summary>
    public ShippedLog Shipped => shipped;

    /// <summary>The hash of the last uploaded entry, once this node has checked that its own log continues it.</summary>
    public UInt128? Link { get; set; }

    public void TakenOver(ulong term, bool hasBegunAnew) =>
        shipped = shipped with { Term = term, Takeovers = shipped.Takeovers + 1, HasBegunAnew = hasBegunAnew };

    /// <summary>Finds out how far another writer has come.</summary>
    public void Refresh(BackupPoint applied)
    {
        (Link, shipped) = (null, shipped with { Term = 0 });
        if (shipped is { Timeline: { } known, Head: { } before }
            && archive[known].FindHead(before.First) is { } after && before.IsBefore(after))
            Reached(known, after);
        else if (Locate(applied) is (var timeline, { } head))
            Reached(timeline, head);
        else
            Forget(applied);
    }

    public (TimelineName Timeline, LogObject? Head) Locate(BackupPoint applied)
    {
        var first = new TimelineName((ulong)context.Replica.Cluster.Value, Branch: 1, archive.KeyId);
        TimelineName[] all = [.. Branches()];
        var state = context.Agreement.State;
        var encryptedWith = all.Select(name => name.KeyId).OfType<string>().FirstOrDefault()
            ?? (state?.Target.Destination == context.Agreement.Settings!.Target.Destination ? state.Target.KeyId : null);
        if (archive.KeyId is null && encryptedWith is not null)
        {
            throw new IOException(
                $"The backup of this cluster in {archive.Location} is encrypted with the key {encryptedWith}, but this node has no key "
                + $"and writes no plaintext beside it. Set {context.Options.Names[OptionTable.BackupKeyFile]}, or use another "
                + "destination.");
        }

        // A later branch than the cluster's own is that of a copy.
        var branch = state?.Branch ?? all.Where(name => name.KeyId == first.KeyId).Max(name => (int?)name.Branch) ?? 1;
        var own = first with { Branch = branch };
        var near = shipped.Head?.First ?? (applied.Index - NearEntries);
        return (own, all.Contains(own) ? archive[own].FindHead(near) : null);
    }

    public IEnumerable<TimelineName> Branches() => archive.Timelines().Where(name => name.Cluster == (ulong)context.Replica.Cluster.Value);

    public void Put(TimelineName timeline, LogObject name, LogContent log)
    {
        content.Clear();
        log.Write(content);
        var stored = name with { SizeBytes = archive[timeline].Put(name.Name, content.Written) };
        Link = log.Link;
        Reached(timeline, stored);
        context.Agreement.Progressed();
        shipped = shipped with { Cost = shipped.Cost + stored.Cost };
        schedule.Uploaded(context.Clock.NowMillis);
    }

    public void Reached(TimelineName timeline, LogObject head)
    {
        Retain(head.End.Index);
        context.Agreement.FindsNothing = false;
        var ageMillis = Math.Max(0, context.Clock.WallMillis - head.End.TimeMillis);
        var completeAtMillis = Math.Max(shipped.CompleteAtMillis, context.Clock.NowMillis - ageMillis);
        if (head.Name != shipped.Head?.Name || timeline != shipped.Timeline)
            shipped = shipped with { Timeline = timeline, Head = head, CompleteAtMillis = completeAtMillis };
    }

    public void Forget(BackupPoint applied)
    {
        Retain(applied.Index);
        context.Agreement.FindsNothing = context.Agreement.IsEstablished;
        shipped = shipped with { Timeline = null, Head = null };
    }

    /// <summary>The last uploaded entry stays too, for the comparison in a takeover.</summary>
    public void Retain(long uploaded)
    {
        var first = context.Agreement.Starting is { IsPinned: true } starting ? Math.Min(uploaded, starting.Index) : uploaded;
        context.Replica.Replication.RetainForBackup(new LogIndex((ulong)Math.Max(0, first - 1)));
    }

    public void Completed(BackupPoint applied)
    {
        var ageMillis = Math.Max(0, context.Clock.WallMillis - applied.TimeMillis);
        if (shipped.Head?.End.Index >= applied.Index)
            shipped = shipped with { CompleteAtMillis = context.Clock.NowMillis - ageMillis };
    }
}
