using Lutra.Storage.Files;

namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// Errors that a test injects into one disk. Each number counts operations from now on, 1 for the next one; each error happens once.
/// </summary>
internal sealed class DiskFaults
{
    private readonly List<Action> stalled = [];
    private bool stallSyncs;

    /// <summary>This write fails with EIO after half of its bytes. 0: none.</summary>
    public int FailWriteIn { get; set; }

    /// <summary>This read times out, although the data are intact. 0: none.</summary>
    public int FailReadIn { get; set; }

    /// <summary>This read returns a wrong byte. 0: none.</summary>
    public int MisreadIn { get; set; }

    /// <summary>While true, every change of names or bytes is refused.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>
    /// This sync of a file or folder fails with EIO. The data never reach the disk, and the next sync reports success, as on Linux
    /// (pitfall D02). 0: none.
    /// </summary>
    public int FailSyncIn { get; set; }

    /// <summary>
    /// Whether programs can still read what a failed sync has not written, until the power is cut. Linux keeps such pages in its cache
    /// until it needs the memory, so both happen.
    /// </summary>
    public bool FailedSyncStaysCached { get; set; }

    /// <summary>The next sync of a path that contains this text fails like <see cref="FailSyncIn"/>. Null: none.</summary>
    public string? FailSyncOn { get; set; }

    /// <summary>
    /// The machine halts during this operation. The test then cuts the power or starts another process. Trying every number covers every
    /// state that a procedure can leave on disk. 0: none.
    /// </summary>
    public int CrashIn { get; set; }

    /// <summary>
    /// The next operation whose name contains this text crashes like <see cref="CrashIn"/>, such as "sync of log/" or "rename of
    /// tables/manifest". For procedures that are too rare to hit by number. Null: none.
    /// </summary>
    public string? CrashOn { get; set; }

    /// <summary>The maximum size of all files together. Writes beyond it are refused, or done in part. Null: no limit.</summary>
    public long? QuotaBytes { get; set; }

    /// <summary>While true, submitted syncs do not complete (pitfall D10). They complete once it is false.</summary>
    public bool StallSyncs
    {
        get => stallSyncs;
        set
        {
            stallSyncs = value;
            if (value)
                return;
            var released = stalled.ToArray();
            stalled.Clear();
            foreach (var completion in released)
                completion();
        }
    }

    internal void Stall(Action completion) => stalled.Add(completion);

    /// <summary>
    /// Runs a check that reads the node's data. It uses up none of the errors that are meant for the node, and ends early if it meets
    /// damage.
    /// </summary>
    internal void Inspect(Action check)
    {
        var (failIn, misreadIn) = (FailReadIn, MisreadIn);
        (FailReadIn, MisreadIn) = (0, 0);
        try
        {
            check();
        }
        catch (DamagedFileException)
        {
            // A fault has caused it, and the node says so to its readers too.
        }
        finally
        {
            (FailReadIn, MisreadIn) = (failIn, misreadIn);
        }
    }

    internal bool IsReadFailing() => IsDue(FailReadIn, left => FailReadIn = left);

    internal bool IsMisreading() => IsDue(MisreadIn, left => MisreadIn = left);

    internal bool IsWriteFailing() => IsDue(FailWriteIn, left => FailWriteIn = left);

    internal bool IsSyncFailing(string path)
    {
        if (FailSyncOn is null || !path.Contains(FailSyncOn, StringComparison.Ordinal))
            return IsDue(FailSyncIn, left => FailSyncIn = left);
        FailSyncOn = null;
        return true;
    }

    internal bool IsCrashing(string operation, string path)
    {
        if (CrashOn is null || !$"{operation} of {path}".Contains(CrashOn, StringComparison.Ordinal))
            return IsDue(CrashIn, left => CrashIn = left);
        CrashOn = null;
        return true;
    }

    private static bool IsDue(int count, Action<int> set)
    {
        if (count == 0)
            return false;
        set(count - 1);
        return count == 1;
    }
}
