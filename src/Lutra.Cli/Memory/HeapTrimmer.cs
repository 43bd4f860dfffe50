using System.Runtime;

namespace Lutra.Cli.Memory;

/// <summary>
/// Collects garbage when the process nears its memory limit, and when it is idle. The runtime alone lets garbage pile up while the
/// machine has free memory, and its own hard limit would end the process. Thread-safe.
/// </summary>
internal sealed class HeapTrimmer : IDisposable
{
    private const int CheckMillis = 100;
    private const int CheckMillisAtRest = 400;
    private const int CheckMillisWhenHalfFull = 20;
    private const int CheckMillisWhenNearlyFull = 5;

    // The process allocates more until the next check, and a compacting collection needs memory too.
    private const long HeadroomBytesMin = 32 * 1024 * 1024;

    // A follower's memory can grow without any call of CheckIfDue, but not by this much between two checks at rest.
    private const long FreeBytesAtRestMin = 400 * 1024 * 1024;

    // A check takes a system call.
    private const long UncheckedBytesMin = 2 * 1024 * 1024;

    // A process is idle after this long without activity or a full collection. Allocations alone do not show that, because hundreds of
    // requests a second need little memory.
    private const int IdleAfterMillis = 60_000;

    // Background work must have ended too: so many checks in a row with few allocations between them.
    private const int IdleChecks = 10;
    private const long IdleBytesMax = 256 * 1024;
    private const long IdleGarbageBytes = 8 * 1024 * 1024;

    private readonly long limitBytes;
    private readonly Func<HeapUse> measure;
    private readonly Action collect;
    private readonly ManualResetEvent stopped = new(false);
    private readonly Lock gate = new();
    private long nextBytes;
    private long dueAtBytes;
    private long allocatedBytes;
    private long? collectedAtBytes;
    private int quietChecks;
    private long lastActivity;
    private long idleMillis;
    private Thread? thread;

    public HeapTrimmer(long limitBytes, Func<HeapUse> measure, Action collect) =>
        (this.limitBytes, this.measure, this.collect) = (limitBytes, measure, collect);

    /// <summary>A number that keeps changing while the node works.</summary>
    public Func<long>? Activity { get; init; }

    /// <param name="release">Frees memory that the collector does not manage, before each collection.</param>
    public static HeapTrimmer Start(long limitBytes, Func<long>? activity = null, Action? release = null)
    {
        NativeHeap.Configure();

        // A forced collection waits for a running background one, while the process allocates more than a small headroom.
        if (limitBytes / 16 <= HeadroomBytesMin)
            GCSettings.LatencyMode = GCLatencyMode.Batch;
        var trimmer = new HeapTrimmer(
            limitBytes - Math.Max(limitBytes / 16, HeadroomBytesMin),
            static () => new HeapUse(ResidentMemory.Bytes, GC.GetTotalAllocatedBytes()),
            () =>
            {
                release?.Invoke();
                NativeHeap.Trim();
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            })
        {
            Activity = activity,
        };
        trimmer.thread = new Thread(trimmer.Run) { IsBackground = true, Name = "lutra heap" };
        trimmer.thread.Start();
        return trimmer;
    }

    /// <returns>When to check again, in milliseconds.</returns>
    public int Check()
    {
        lock (gate)
        {
            var use = CheckLimit();
            quietChecks = use.AllocatedBytes - allocatedBytes <= IdleBytesMax ? quietChecks + 1 : 0;
            allocatedBytes = use.AllocatedBytes;
            CollectIfIdle(use);
            var waitMillis = quietChecks == 0 && use.ProcessBytes > limitBytes / 4 * 3 ? CheckMillisWhenNearlyFull
                : use.ProcessBytes > limitBytes / 2 ? CheckMillisWhenHalfFull
                : IsAtRest(use) ? CheckMillisAtRest
                : CheckMillis;
            idleMillis += waitMillis;
            return waitMillis;
        }
    }

    /// <summary>
    /// For threads that are about to allocate. On a busy machine the trimmer's own thread can wait for a processor while they allocate more
    /// than the headroom.
    /// </summary>
    /// <param name="totalBytes">All that was ever allocated.</param>
    public void CheckIfDue(long totalBytes)
    {
        if (totalBytes < Volatile.Read(ref dueAtBytes))
            return;
        lock (gate)
        {
            if (totalBytes >= dueAtBytes)
                CheckLimit();
        }
    }

    public void Dispose()
    {
        stopped.Set();
        thread?.Join();
        stopped.Dispose();
    }

    private bool IsAtRest(HeapUse use) => quietChecks >= IdleChecks && limitBytes - use.ProcessBytes >= FreeBytesAtRestMin;

    private void CollectIfIdle(HeapUse use)
    {
        if (Activity?.Invoke() is { } activity && activity != lastActivity)
            (lastActivity, idleMillis) = (activity, 0);
        var isIdle = idleMillis >= IdleAfterMillis && quietChecks >= IdleChecks;

        // The first collection also returns what the start has left behind. The size of the heap does not matter: the pause grows with
        // the number of live objects, which the limits on leases and watches bound.
        var hasGarbage = collectedAtBytes is null || allocatedBytes - collectedAtBytes >= IdleGarbageBytes;
        if (isIdle && hasGarbage)
            Collect(use);
    }

    private HeapUse CheckLimit()
    {
        var use = measure();
        var keptBytes = use.ProcessBytes;
        if (keptBytes <= limitBytes)
            nextBytes = limitBytes;
        if (keptBytes > nextBytes)
        {
            Collect(use);

            // Other threads have gone on since the collection, and what they have allocated is mostly garbage again.
            var after = measure();
            keptBytes = after.ProcessBytes - (after.AllocatedBytes - use.AllocatedBytes);

            // Another collection helps only when there is more.
            nextBytes = Math.Max(limitBytes, Math.Clamp(limitBytes + (limitBytes / 16), keptBytes + (limitBytes / 16), keptBytes + (limitBytes / 8)));
        }

        Volatile.Write(ref dueAtBytes, use.AllocatedBytes + Math.Max(UncheckedBytesMin, (nextBytes - keptBytes) / 2));
        return use;
    }

    private void Collect(HeapUse use)
    {
        collect();
        (collectedAtBytes, idleMillis) = (use.AllocatedBytes, 0);
    }

    private void Run()
    {
        for (var waitMillis = CheckMillis; !stopped.WaitOne(waitMillis);)
            waitMillis = Check();
    }
}

/// <param name="ProcessBytes">The memory of the process.</param>
/// <param name="AllocatedBytes">All that was ever allocated on the collected heap.</param>
internal readonly record struct HeapUse(long ProcessBytes, long AllocatedBytes);
