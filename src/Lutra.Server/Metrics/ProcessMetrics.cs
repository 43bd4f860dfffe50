using System.Diagnostics;
using System.Globalization;
using Lutra.Server.Options;

namespace Lutra.Server.Metrics;

/// <summary>Metrics of the process under Prometheus' standard names (process_…), and of the runtime (dotnet_…).</summary>
internal sealed class ProcessMetrics
{
    private readonly double startSeconds = StartSeconds();

    public void Write(MetricsText text)
    {
        text.One("process_cpu_seconds_total", MetricKind.Counter, "Processor time used, in user and system mode.", Environment.CpuUsage.TotalTime.TotalSeconds);
        text.One("process_resident_memory_bytes", MetricKind.Gauge, "Resident memory size.", Environment.WorkingSet);
        text.One("process_virtual_memory_bytes", MetricKind.Gauge, "Virtual memory size; Linux only.", ReadProc(VirtualBytes));
        text.One("process_start_time_seconds", MetricKind.Gauge, "When the process started, in Unix time.", startSeconds);
        text.One("process_open_fds", MetricKind.Gauge, "Open file descriptors; Linux only.", ReadProc(OpenFiles));
        text.One("process_max_fds", MetricKind.Gauge, "Maximum number of open file descriptors; Linux only.", OpenFileLimit.Current());
        text.One("os_fd_used", MetricKind.Gauge, "etcd's name for process_open_fds.", ReadProc(OpenFiles));
        text.One("os_fd_limit", MetricKind.Gauge, "etcd's name for process_max_fds.", OpenFileLimit.Current());
        text.One("dotnet_gc_heap_bytes", MetricKind.Gauge, "Size of the managed heap at the last garbage collection.", GC.GetGCMemoryInfo().HeapSizeBytes);
        text.One("dotnet_gc_allocated_bytes_total", MetricKind.Counter, "Bytes allocated on the managed heap.", GC.GetTotalAllocatedBytes());
        text.One("dotnet_gc_pause_seconds_total", MetricKind.Counter, "Total garbage collection pause time.", GC.GetTotalPauseDuration().TotalSeconds);
        text.Family("dotnet_gc_collections_total", MetricKind.Counter, "Garbage collections, by generation.");
        for (var generation = 0; generation <= GC.MaxGeneration; generation++)
            text.Sample(CollectionsOf(generation), "generation", generation.ToString(CultureInfo.InvariantCulture));
        text.One("dotnet_threadpool_threads", MetricKind.Gauge, "Thread pool threads.", ThreadPool.ThreadCount);
        text.One("dotnet_threadpool_queue_length", MetricKind.Gauge, "Work items queued in the thread pool.", ThreadPool.PendingWorkItemCount);
    }

    // The runtime also counts a collection for every younger generation.
    private static int CollectionsOf(int generation) =>
        GC.CollectionCount(generation) - (generation < GC.MaxGeneration ? GC.CollectionCount(generation + 1) : 0);

    private static double StartSeconds()
    {
        using var process = Process.GetCurrentProcess();
        return (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds;
    }

    // The first number is the total size in pages.
    private static double VirtualBytes() =>
        double.Parse(File.ReadAllText("/proc/self/statm").Split(' ')[0], CultureInfo.InvariantCulture) * Environment.SystemPageSize;

    // Without the descriptor that reads the folder.
    private static double OpenFiles() => Directory.EnumerateFileSystemEntries("/proc/self/fd").Count() - 1;

    private static double? ReadProc(Func<double> read)
    {
        try
        {
            return OperatingSystem.IsLinux() ? read() : null;
        }
        catch (Exception noneLeft) when (noneLeft is IOException or UnauthorizedAccessException or FormatException)
        {
            return null;
        }
    }
}
