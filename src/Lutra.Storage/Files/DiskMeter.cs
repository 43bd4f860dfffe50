namespace Lutra.Storage.Files;

/// <summary>Counts the disk operations of this process.</summary>
internal static class DiskMeter
{
    private static long syncs;

    /// <summary>Synced writes. Group commit makes them far fewer than client writes.</summary>
    public static long Syncs => Interlocked.Read(ref syncs);

    public static void CountSync() => Interlocked.Increment(ref syncs);
}
