using System.Runtime;

namespace Lutra.Cli.Serve;

/// <summary>
/// Collects garbage when the process nears its memory limit, and when it is idle. The runtime alone lets garbage pile up while the
/// machine has free memory, and its own hard limit would end the process.
/// </summary>
internal sealed class HeapTrimmer : IDisposable
{
    private const int CheckMillis = 100;
    private const int CheckMillisWhenHalfFull = 20;
    private const int CheckMillisWhenNearlyFull = 5;

    // The process allocates more until the next check, and a compacting collection needs memory too.
    private const long HeadroomBytesMin = 32 * 1024 * 1024;

    // So many checks in a row with few allocations between them. An idle node collects about once a minute.
    private const int IdleChecks = 10;
    private const long IdleBytesMax = 256 * 1024;
    private const long IdleGarbageBytes = 8 * 1024 * 1024;

    // To collect more than this would stop the process for longer than an idle client should wait.
    private const long IdleHeapBytesMax = 64 * 1024 * 1024;

    private readonly long limitBytes;
    private readonly Func<HeapUse> measure;
    private readonly Action collect;
    private readonly ManualResetEvent stopped = new(false);
    private long nextBytes;
    private long allocatedBytes;
    private long collectedAtBytes;
    private int quietChecks;
    private Thread? thread;

    public HeapTrimmer(long limitBytes, Func<HeapUse> measure, Action collect) =>
        (this.limitBytes, this.measure, this.collect) = (limitBytes, measure, collect);

    public static HeapTrimmer Start(long limitBytes)
    {
        NativeHeap.Configure();

        // A forced collection waits for a running background one, while the process allocates more than a small headroom.
        if (limitBytes / 16 <= HeadroomBytesMin)
            GCSettings.LatencyMode = GCLatencyMode.Batch;
        var trimmer = new HeapTrimmer(
            limitBytes - Math.Max(limitBytes / 16, HeadroomBytesMin),
            static () => new HeapUse(Environment.WorkingSet, GC.GetTotalMemory(forceFullCollection: false), GC.GetTotalAllocatedBytes()),
            static () =>
            {
                NativeHeap.Trim();
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            });
        trimmer.thread = new Thread(trimmer.Run) { IsBackground = true, Name = "lutra heap" };
        trimmer.thread.Start();
        return trimmer;
    }

    /// <returns>When to check again, in milliseconds.</returns>
    public int Check()
    {
        var use = measure();
        if (use.ProcessBytes <= limitBytes)
            nextBytes = limitBytes;
        quietChecks = use.AllocatedBytes - allocatedBytes <= IdleBytesMax ? quietChecks + 1 : 0;
        allocatedBytes = use.AllocatedBytes;
        if (use.ProcessBytes > nextBytes)
        {
            Collect();

            // This is in use. Another collection helps only when there is more.
            var keptBytes = measure().ProcessBytes;
            var isFarAbove = keptBytes > limitBytes + (limitBytes / 32);
            nextBytes = Math.Max(limitBytes, keptBytes + (limitBytes / (isFarAbove ? 16 : 8)));
        }
        else if (quietChecks >= IdleChecks && allocatedBytes - collectedAtBytes >= IdleGarbageBytes && use.HeapBytes <= IdleHeapBytesMax)
        {
            Collect();
        }

        if (quietChecks == 0 && use.ProcessBytes > limitBytes / 4 * 3)
            return CheckMillisWhenNearlyFull;
        return use.ProcessBytes > limitBytes / 2 ? CheckMillisWhenHalfFull : CheckMillis;
    }

    public void Dispose()
    {
        stopped.Set();
        thread?.Join();
        stopped.Dispose();
    }

    private void Collect()
    {
        collect();
        collectedAtBytes = allocatedBytes;
    }

    private void Run()
    {
        for (var waitMillis = CheckMillis; !stopped.WaitOne(waitMillis);)
            waitMillis = Check();
    }
}

/// <param name="ProcessBytes">The memory of the process.</param>
/// <param name="HeapBytes">The collected heap, with its garbage.</param>
/// <param name="AllocatedBytes">All that was ever allocated there.</param>
internal readonly record struct HeapUse(long ProcessBytes, long HeapBytes, long AllocatedBytes);
