using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Slots;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Log;

/// <summary>
/// A recent committed position, up to which a restarted node applies its log without a leader. It may be too low, so no write waits for it
/// and its errors do not stop the node. Value: u64 index, u64 term.
/// </summary>
internal sealed class CommitFile : IStage, IDisposable
{
    private const string Path = "log/committed";
    private const int ValueBytes = 16;
    private const long SaveEveryMillis = 500;

    private readonly Lock gate = new();
    private readonly IFiles files;
    private readonly IScheduler scheduler;
    private readonly Action<DiskException> failed;
    private readonly SlotFile? slots;
    private LogPosition latest;
    private LogPosition saved;
    private bool isWriting;
    private bool isFailing;
    private long nextSaveMillis;

    /// <param name="failed">Called for the first of consecutive failures.</param>
    public CommitFile(IFiles files, IScheduler scheduler, LogIdentity identity, Action<DiskException> failed)
    {
        (this.files, this.scheduler, this.failed) = (files, scheduler, failed);
        try
        {
            slots = OpenOrCreate(identity);
            Recovered = latest = saved = Decode(slots.Value);
        }
        catch (DiskException failure)
        {
            failed(failure);
        }
    }

    /// <summary>The position when the file was opened; zero if it was missing or damaged.</summary>
    public LogPosition Recovered { get; }

    public string Name => "commit position";

    public StageKind Kind => StageKind.Background;

    private static ReadOnlySpan<byte> Magic => "LUTRACMT"u8;

    /// <summary>Reads the position and changes nothing; zero if the file is missing, damaged or unreadable.</summary>
    public static LogPosition Read(IFiles files, LogIdentity identity)
    {
        try
        {
            return files.Exists(Path) ? Decode(SlotFile.Read(files, Path, Magic, identity, ValueBytes)) : LogPosition.Zero;
        }
        catch (DiskException)
        {
            return LogPosition.Zero;
        }
    }

    public void Advance(LogPosition committed)
    {
        lock (gate)
            latest = committed;
    }

    /// <summary>Saves the position in the background if that is due.</summary>
    public void Tick(long nowMillis)
    {
        if (nowMillis < nextSaveMillis || Unsaved() is null)
            return;
        nextSaveMillis = nowMillis + SaveEveryMillis;
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (Unsaved() is not { } position)
            return false;
        lock (gate)
            isWriting = true;
        files.Submit(slots!.Change(Encode(position), sync: true, failure => Written(position, failure)));
        return false;
    }

    /// <summary>Saves the latest position. The stages must have stopped.</summary>
    public void Dispose()
    {
        try
        {
            if (Unsaved() is { } position)
                slots!.WriteNow(Encode(saved = position));
        }
        catch (DiskException failure)
        {
            failed(failure);
        }

        slots?.Dispose();
    }

    private static LogPosition Decode(ReadOnlySpan<byte> value) =>
        new(new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(value)), new Term(BinaryPrimitives.ReadUInt64LittleEndian(value[8..])));

    private static byte[] Encode(LogPosition position)
    {
        var value = new byte[ValueBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(value, position.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(8), position.Term.Value);
        return value;
    }

    private SlotFile OpenOrCreate(LogIdentity identity)
    {
        if (files.Exists(Path))
        {
            try
            {
                return SlotFile.Open(files, Path, Magic, identity, ValueBytes);
            }
            catch (DamagedFileException)
            {
                files.Delete(Path);
            }
        }

        var created = SlotFile.Create(files, Path, Magic, identity, new byte[ValueBytes]);
        files.SyncDirectory(Format.SegmentName.Folder);
        return created;
    }

    private LogPosition? Unsaved()
    {
        lock (gate)
            return slots is null || isWriting || latest == saved ? null : latest;
    }

    private void Written(LogPosition position, DiskException? failure)
    {
        if (failure is not null && !isFailing)
            failed(failure);
        lock (gate)
            (isWriting, isFailing, saved) = (false, failure is not null, failure is null ? position : saved);
    }
}
