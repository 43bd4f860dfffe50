using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Log.Segments;

/// <summary>
/// Keeps segments ready for the writer: allocated, reading as zeros, and durable under their final names. So the writer never waits for
/// space, and a full disk is noticed before anything depends on it (pitfall D09). Dropped segments are zeroed again and renamed, which
/// keeps their space. A stage of its own, in steps of 1 MiB.
/// </summary>
internal sealed class SpareSegments : IStage
{
    private const int StepBytes = 1024 * 1024;
    // On a full disk it tries after 1, 2, 4, … calls of Retry, up to this many, because each attempt writes until it fails.
    private const int RetryCallsMax = 64;

    private readonly Lock gate = new();
    private readonly Queue<Segment> spares = new();
    private readonly Queue<Segment> dropped = new();
    private readonly IFiles files;
    private readonly IScheduler scheduler;
    private readonly LogOptions options;
    private readonly Action roomAgain;
    private readonly Action<DiskException> failed;
    // The segment that is being filled with zeros: a dropped one, or a new file under its temporary name.
    private Segment? filling;
    private string fillingPath = "";
    private int filledBytes;
    // A dropped segment that is being deleted.
    private string? surplusPath;
    // The size that the writer needs of the next segment, and whether zeros are being appended to that one.
    private int wantedBytes;
    private bool isExtending;
    private ulong lastMade;
    private int retryCallsWanted = 1;
    private int retryCalls;
    private volatile bool isFull;
    private volatile bool isStopped;

    /// <param name="lastNumber">The highest number in use; <paramref name="ready"/> follow it without a gap.</param>
    /// <param name="leftovers">Segments to be recycled.</param>
    /// <param name="roomAgain">Called when a segment is ready.</param>
    public SpareSegments(
        IFiles files, IScheduler scheduler, LogOptions options, ulong lastNumber, IEnumerable<Segment> ready, IEnumerable<Segment> leftovers,
        Action roomAgain, Action<DiskException> failed)
    {
        (this.files, this.scheduler, this.options, this.roomAgain, this.failed) = (files, scheduler, options, roomAgain, failed);
        LastTaken = lastNumber;
        lastMade = lastNumber;
        foreach (var segment in ready)
        {
            spares.Enqueue(segment);
            lastMade = segment.Number;
        }
        foreach (var segment in leftovers)
            dropped.Enqueue(segment);
    }

    public string Name => "log preallocator";

    public StageKind Kind => StageKind.Background;

    /// <summary>The number of the last segment that the writer took.</summary>
    public ulong LastTaken { get; private set; }

    public bool IsFull => isFull;

    /// <summary>The capacity of the ready segments.</summary>
    public long RoomBytes
    {
        get
        {
            lock (gate)
                return spares.Sum(segment => (long)segment.SizeBytes - SegmentHeader.SizeBytes);
        }
    }

    /// <param name="sizeBytes">The next segment is extended first if it is smaller.</param>
    public bool TryTake(int sizeBytes, out Segment segment)
    {
        bool isTaken;
        lock (gate)
        {
            if (!spares.TryPeek(out segment!) || isExtending)
                return false;
            isTaken = segment.SizeBytes >= sizeBytes;
            if (!isTaken && wantedBytes == sizeBytes)
                return false;
            wantedBytes = isTaken ? 0 : sizeBytes;
            if (isTaken)
                LastTaken = spares.Dequeue().Number;
        }
        scheduler.Ready(this);
        return isTaken;
    }

    /// <summary>Takes back a segment without entries and readers.</summary>
    public void Return(Segment segment)
    {
        lock (gate)
            dropped.Enqueue(segment);
        scheduler.Ready(this);
    }

    /// <summary>Tries again, less and less often, after the file system had no space.</summary>
    public void Retry()
    {
        if (!isFull)
            return;
        lock (gate)
        {
            if (++retryCalls < retryCallsWanted)
            {
                CoveragePoints.FullDiskRetryPostponed.Hit();
                return;
            }
            retryCalls = 0;
            retryCallsWanted = Math.Min(retryCallsWanted * 2, RetryCallsMax);
        }
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (isStopped)
            return false;
        try
        {
            return StepOnce();
        }
        catch (DiskFullException)
        {
            CoveragePoints.LogDiskFull.Hit();
            GiveUpFilling();
            // A copy-on-write file system may not even shorten a file. The segment stays until the next start.
            surplusPath = null;
            // A segment that was dropped meanwhile can be filled without new space.
            lock (gate)
                return dropped.Count > 0;
        }
        catch (DiskException exception)
        {
            CoveragePoints.SegmentCouldNotBeMade.Hit();
            isStopped = true;
            failed(exception);
            return false;
        }
    }

    /// <summary>For opening: steps until a segment is ready or the disk is full. The stage must not have been woken yet.</summary>
    public void PrepareFirst()
    {
        while (RoomBytes == 0 && !isFull && !isStopped)
            Step();
    }

    public void Close()
    {
        isStopped = true;
        lock (gate)
        {
            foreach (var segment in spares.Concat(dropped))
                segment.File.Dispose();
            spares.Clear();
            dropped.Clear();
        }
        filling?.File.Dispose();
        filling = null;
    }

    private bool StepOnce()
    {
        if (surplusPath is null && TryExtend())
            return true;
        if (filling is null && surplusPath is null && !TryBegin())
            return false;
        if (surplusPath is not null)
        {
            if (files.AdvanceDeletion(surplusPath) == Work.Finished)
                surplusPath = null;
            return true;
        }
        filledBytes = FillStep(filling!, filledBytes, filling!.SizeBytes);
        var isDone = filledBytes == filling.SizeBytes;
        if (isDone || (filling.ZerosEnd == filledBytes && filledBytes % DiskRequest.UnsyncedBytesMax == 0))
            filling.File.Sync();
        if (isDone)
            Finish();
        return true;
    }

    /// <summary>Returns the end of the zeros.</summary>
    private static int FillStep(Segment segment, int from, int end)
    {
        end = from + Math.Min(StepBytes, end - from);
        if (segment.File.TryAllocateZeros(from, end - from))
            segment.ZerosEnd = Math.Min(segment.ZerosEnd, from);
        else
            segment.WriteZeros(from, end);
        return end;
    }

    // The zeros are durable before the entry is written, because recovery recognises a torn write only within the file.
    private bool TryExtend()
    {
        Segment? next;
        int end;
        lock (gate)
        {
            if (!spares.TryPeek(out next) || next.SizeBytes >= wantedBytes)
                return false;
            if (isFull && dropped.TryDequeue(out var surplus))
            {
                surplus.File.Dispose();
                surplusPath = SegmentName.PathOf(surplus.Number);
                return true;
            }
            (isExtending, end) = (true, (wantedBytes + Sectors.SizeBytes - 1) / Sectors.SizeBytes * Sectors.SizeBytes);
        }
        var sizeBytes = next.SizeBytes;
        try
        {
            end = FillStep(next, sizeBytes, end);
            next.File.Sync();
            (sizeBytes, isFull) = (end, false);
        }
        finally
        {
            lock (gate)
                (next.SizeBytes, isExtending) = (sizeBytes, false);
            roomAgain();
        }
        return true;
    }

    private bool TryBegin()
    {
        Segment? candidate = null;
        bool wanted;
        lock (gate)
        {
            wanted = spares.Count < options.SpareSegments;
            // Keeps as many dropped segments as spares: space that nothing else on the disk can take.
            if (dropped.Count > (wanted ? 0 : options.SpareSegments) || dropped.Any(segment => segment.Damage is not null))
                candidate = dropped.Dequeue();
        }
        filledBytes = 0;
        if (candidate is not null && (!wanted || candidate.Damage is not null || candidate.SizeBytes != options.SizeOf(lastMade + 1)))
        {
            candidate.File.Dispose();
            surplusPath = SegmentName.PathOf(candidate.Number);
            return true;
        }
        if (!wanted)
            return false;
        CoveragePoints.SegmentRecycled.HitIf(candidate is not null);
        fillingPath = candidate is null ? SegmentName.Unfinished : SegmentName.PathOf(candidate.Number);
        filling = candidate ?? new Segment(lastMade + 1, files.Create(SegmentName.Unfinished), options.SizeOf(lastMade + 1));
        return true;
    }

    private void Finish()
    {
        var number = lastMade + 1;
        var path = SegmentName.PathOf(number);
        files.Rename(fillingPath, path);
        files.SyncDirectory(SegmentName.Folder);
        // Opened again, so that errors name the new path.
        filling!.File.Dispose();
        var file = files.Open(path, writable: true);
        lock (gate)
        {
            spares.Enqueue(new Segment(number, file, filling.SizeBytes) { ZerosEnd = filling.ZerosEnd });
            (retryCalls, retryCallsWanted) = (0, 1);
        }
        lastMade = number;
        filling = null;
        CoveragePoints.LogHasSpaceAgain.HitIf(isFull);
        isFull = false;
        roomAgain();
    }

    private void GiveUpFilling()
    {
        isFull = true;
        if (filling is null)
            return;
        filling.File.Dispose();
        files.Delete(fillingPath);
        filling = null;
    }
}
