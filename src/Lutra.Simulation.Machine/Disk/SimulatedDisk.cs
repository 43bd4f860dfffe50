using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Files;

namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// The disk of one machine. It outlives the processes that mount it. <see cref="Kill"/> keeps everything they wrote, <see cref="PowerCut"/>
/// only what they synced and any part of the rest. After either, files of earlier mounts no longer work.
/// </summary>
internal sealed class SimulatedDisk(SimulatedScheduler scheduler, string name)
{
    private readonly Random latency = scheduler.RandomFor($"latency of {name}");
    private DiskImage image = new();

    /// <summary>The value of <see cref="LatencyMax"/> for a healthy disk.</summary>
    public static TimeSpan DefaultLatency { get; } = TimeSpan.FromMicroseconds(500);

    public string Name => name;

    public DiskFaults Faults { get; } = new();

    /// <summary>The maximum duration of a submitted write or sync. Each duration is random.</summary>
    public TimeSpan LatencyMax { get; set; } = DefaultLatency;

    /// <summary>Added to the random latency of every submitted request.</summary>
    internal TimeSpan AddedLatency { get; set; }

    /// <summary>
    /// The number of operations so far that changed or synced names or bytes: the points at which <see cref="DiskFaults.CrashIn"/> can
    /// crash.
    /// </summary>
    public long Operations { get; private set; }

    public long Reads { get; internal set; }

    /// <summary>Whether a power cut keeps a prefix of the unsynced names, as journaling file systems do, rather than any subset.</summary>
    public bool KeepsNamesInOrder { get; set; }

    public long UsedBytes => image.UsedBytes;

    /// <summary>The paths of all files, sorted.</summary>
    public IReadOnlyList<string> Paths => [.. image.Current.Files.Keys];

    internal DiskImage Image => image;

    /// <summary>Called when a sync has made the bytes of this file durable.</summary>
    internal Action<string, FileImage>? Synced { get; set; }

    // Incremented when all earlier mounts end.
    internal int Incarnation { get; private set; }

    internal bool IsCrashed { get; private set; }

    internal SortedDictionary<string, string> Locks { get; } = new(StringComparer.Ordinal);

    /// <summary>The root of the disk as the data folder of a process. Several processes may mount one disk, as on a real machine.</summary>
    public IFiles Mount(SimulatedProcess process) => new MountedFiles(this, process, Incarnation);

    /// <summary>Ends all processes that mounted the disk. What they wrote stays, synced or not.</summary>
    public void Kill()
    {
        Incarnation++;
        IsCrashed = false;
        Locks.Clear();
    }

    /// <summary>Cuts the power. Of what was not synced, any subset of sectors and names survives.</summary>
    public void PowerCut(Random random)
    {
        Kill();
        image.PowerCut(random, KeepsNamesInOrder);
    }

    /// <summary>Copies everything on the disk, durable or not, for <see cref="Restore"/>.</summary>
    public SavedDisk Save() => new(image.Copy());

    /// <summary>Restores a saved copy, as an administrator restores an old backup. A copy can be restored more than once.</summary>
    public void Restore(SavedDisk saved)
    {
        ArgumentNullException.ThrowIfNull(saved);
        Kill();
        image = saved.Image.Copy();
    }

    /// <summary>
    /// The kernel writes everything back without a sync, as it does after a while: the contents of all files are durable.
    /// </summary>
    internal void WriteBack()
    {
        foreach (var file in image.Current.Files.Values)
            file.CompleteSync(file.BeginSync());
    }

    /// <summary>Flips the bits of <paramref name="mask"/> in one byte on the medium.</summary>
    public void Corrupt(string path, long offsetBytes, byte mask) => Find(path).Corrupt(offsetBytes, mask);

    /// <summary>Makes the sector with this byte unreadable, also after restarts.</summary>
    public void MarkBad(string path, long offsetBytes) => Find(path).MarkBad(offsetBytes);

    /// <summary>Reverts a durable sector to what it held before its last write.</summary>
    internal void RevertSector(string path, int sector) => Find(path).LoseWrite(sector, all: false);

    /// <summary>Empties a durable sector.</summary>
    internal void Empty(string path, int sector) => Find(path).LoseWrite(sector, all: true);

    /// <summary>The contents of a file as a program would read them.</summary>
    public byte[] ReadAll(string path)
    {
        var file = Find(path);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes;
    }

    /// <summary>Creates or replaces a file durably, unnoticed by the running processes.</summary>
    public void Plant(string path, ReadOnlySpan<byte> bytes)
    {
        var file = new FileImage();
        file.Write(bytes, 0);
        file.CompleteSync(file.BeginSync());
        var folder = DirectoryTree.FolderOf(path);
        for (var parent = folder; parent.Length > 0; parent = DirectoryTree.FolderOf(parent))
        {
            image.Change(new DirectoryCreated(DirectoryTree.FolderOf(parent), parent));
            image.SyncFolder(DirectoryTree.FolderOf(parent));
        }
        image.Change(new FileCreated(folder, path, file));
        image.SyncFolder(folder);
    }

    /// <summary>Counts an operation. True if the machine halts during it; its effect may or may not be on the disk then.</summary>
    internal bool IsCrashingNow(string operation, string path)
    {
        Operations++;
        if (Faults.IsCrashing(operation, path))
            IsCrashed = true;
        return IsCrashed;
    }

    internal void AfterLatency(Action completion)
    {
        var delay = TimeSpan.FromMicroseconds(latency.Next((int)LatencyMax.TotalMicroseconds + 1));
        scheduler.After(AddedLatency + delay, completion);
    }

    private FileImage Find(string path) =>
        image.Current.Files.TryGetValue(path, out var file) ? file : throw new FileNotFoundException($"No {path} on {name}.", path);
}

/// <summary>A copy of a disk, including what is not synced. Immutable.</summary>
internal sealed record SavedDisk(DiskImage Image);
