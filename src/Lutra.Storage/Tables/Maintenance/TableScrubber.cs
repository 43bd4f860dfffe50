using Lutra.Storage.Checksums;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Reads all tables in rounds and compares them with the checksums in the manifest. The caller sets the rate by allowing bytes.
/// </summary>
/// <param name="roundEnded">Called after each round.</param>
/// <param name="damaged">Called once for each damaged table.</param>
internal sealed class TableScrubber(
    IFiles files, IScheduler scheduler, CurrentTableVersion current, Action roundEnded, Action<DamagedFileException> damaged) : IStage
{
    private const int StepBytes = 256 * 1024;

    private readonly HashSet<ulong> reported = [];
    private byte[] buffer = [];
    private long allowedBytes;
    private Table? table;
    private bool isSuspect;
    private TableCursor? entries;
    private TableVerification? verification;
    private uint checksum;
    private long offset;
    // A round reads the tables that exist at its start. Later ones were just written, and are read in the next round.
    private ulong lastNumber;
    private ulong lastOfRound;
    private long passedBytes;
    private long rounds;
    private volatile bool isRoundClean = true;
    private volatile DamagedFileException? known;
    private volatile bool hasStopped;

    public string Name => "scrubber";

    public StageKind Kind => StageKind.Background;

    public ScrubProgress Progress => new(Volatile.Read(ref rounds), Volatile.Read(ref passedBytes));

    /// <inheritdoc cref="TableStore.Damage"/>
    public DamagedFileException? Damage => known;

    /// <inheritdoc cref="TableStore.NoteDamage"/>
    public void Note(DamagedFileException damage) => (isRoundClean, known) = (false, known ?? damage);

    /// <summary>Thread-safe. Unused bytes do not accumulate.</summary>
    public void Allow(long bytes)
    {
        Volatile.Write(ref allowedBytes, bytes);
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (hasStopped || Volatile.Read(ref allowedBytes) <= 0)
            return false;
        if (table is null && !BeginNext())
            return false;
        try
        {
            if (isSuspect ? !Verify(table!) : !Read(table!))
                return true;
        }
        catch (DiskException) when (!isSuspect)
        {
            isSuspect = true;
            return true;
        }
        catch (DiskException)
        {
            // The failure says nothing about the data. The next round reads them again.
            isRoundClean = false;
        }
        Leave();
        return true;
    }

    /// <summary>Called when no step runs any more.</summary>
    public void Stop()
    {
        hasStopped = true;
        Leave();
    }

    /// <summary>False at the end of a round.</summary>
    private bool BeginNext()
    {
        var held = current.Hold().TableVersion;
        try
        {
            if (lastNumber == 0)
                lastOfRound = held.Tables.Length == 0 ? 0 : held.Tables.Max(each => each.Record.Number);
            table = held.Tables.Where(each => each.Record.Number > lastNumber && each.Record.Number <= lastOfRound).MinBy(each => each.Record.Number);
            table?.Hold();
        }
        finally
        {
            held.Release();
        }
        if (table is not null)
        {
            (lastNumber, checksum, offset) = (table.Record.Number, 0, 0);
            return true;
        }
        (lastNumber, buffer) = (0, []);
        if (isRoundClean)
            known = null;
        isRoundClean = true;
        Volatile.Write(ref allowedBytes, 0);
        Volatile.Write(ref passedBytes, 0);
        Interlocked.Increment(ref rounds);
        roundEnded();
        CoveragePoints.ScrubEndedRound.Hit();
        return false;
    }

    /// <summary>True when the table is finished.</summary>
    private bool Read(Table table)
    {
        // It was merged meanwhile, and its space should be freed.
        if (table.IsObsolete)
            return true;
        if (buffer.Length == 0)
            buffer = new byte[StepBytes];
        var length = table.Record.LengthBytes;
        var read = table.ReadRaw(buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - offset)), offset);
        checksum = Crc32C.Extend(checksum, buffer.AsSpan(0, read));
        offset += read;
        Count(read);
        if (offset < length && read > 0)
            return false;
        if (offset == length && checksum == table.Record.Checksum)
            return true;
        isSuspect = true;
        return false;
    }

    /// <summary>Finds the damaged byte, or that the disk returned wrong data only once. True when the table is finished.</summary>
    private bool Verify(Table table)
    {
        try
        {
            Count(TableVerification.StepBytes);
            // This pass names the damaged block; the verification starts with the checksum of the whole file.
            if (!WalkOn(table))
                return false;
            verification ??= TableVerification.Begin(files, table.Path);
            if (verification.Advance() == Work.Unfinished)
                return false;
            CoveragePoints.ScrubFoundMisread.HitIf(verification.Checksum == table.Record.Checksum);
            if (verification.Checksum != table.Record.Checksum)
                throw new DamagedFileException(table.Path, 0, "the table checksum does not match the manifest");
        }
        catch (DamagedFileException damage)
        {
            CoveragePoints.ScrubFoundDamage.Hit();
            isRoundClean = false;
            if (!table.IsObsolete && reported.Add(table.Record.Number))
                damaged(damage);
        }
        return true;
    }

    /// <summary>True at the end of the table.</summary>
    private bool WalkOn(Table table)
    {
        if (entries is null)
        {
            entries = OpenEntries(table);
            entries.Seek([], ulong.MaxValue);
        }
        // Reading the values too reads every block.
        for (var takenBytes = 0L; takenBytes < TableVerification.StepBytes && entries.IsValid; entries.Next())
            takenBytes += Block.EntryHeaderBytes + entries.Value.Length;
        return !entries.IsValid;
    }

    private static TableCursor OpenEntries(Table table)
    {
        var scan = new ScanMemory();
        EntryCursor newest = new TableFileCursor(table.Newest, scan);
        return new TableCursor(table.Older is { } older ? [newest, new TableFileCursor(older, scan)] : [newest]);
    }

    private void Count(long bytes)
    {
        Interlocked.Add(ref allowedBytes, -bytes);
        Interlocked.Add(ref passedBytes, bytes);
    }

    private void Leave()
    {
        entries?.Dispose();
        verification?.Dispose();
        table?.Release();
        (entries, verification, table, isSuspect) = (null, null, null, false);
    }
}
