namespace Lutra.Testing;

/// <summary>
/// Bounds on what a thread allocates. Now and then the runtime grows its cache of casts by up to 100 KB, on whichever thread casts at
/// that moment, so a single measurement against a tight bound fails by chance.
/// </summary>
internal static class Allocations
{
    /// <summary>
    /// To add to the bound of a single measurement. Measure once if the code cannot be repeated, or might rent a huge buffer, which a
    /// second pass would find in the pool.
    /// </summary>
    public const int SlackBytes = 256 * 1024;

    /// <summary>Runs the action twice, and returns the smaller number of bytes.</summary>
    public static long Of(Action action) => Math.Min(OfOnePass(action), OfOnePass(action));

    public static long OfOnePass(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
