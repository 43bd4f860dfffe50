using System.Diagnostics;
using System.Globalization;

namespace Lutra.Bench;

/// <summary>What the processes of a cluster use.</summary>
internal static class ClusterUsage
{
    // Of a thread's schedstat, in nanoseconds.
    private const int RunningField = 0;
    private const int WaitingField = 1;

    private static readonly TimeSpan QuietCpuPerSecond = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan SettlingTimeMax = TimeSpan.FromMinutes(1);

    extension(LutraProcess process)
    {
        /// <summary>Its resident memory without the pages of files, which the kernel can reclaim. Linux only; elsewhere zero.</summary>
        public long AnonymousBytes
        {
            get
            {
                if (!OperatingSystem.IsLinux())
                    return 0;
                var line = File.ReadLines($"/proc/{process.Id}/status").First(each => each.StartsWith("RssAnon:", StringComparison.Ordinal));
                return 1024 * long.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture);
            }
        }
    }

    extension(RealCluster cluster)
    {
        /// <summary>CPU time of all processes since their start.</summary>
        public TimeSpan CpuTime => TimeSpan.FromTicks(cluster.Processes.Sum(node => node.Usage.TotalProcessorTime.Ticks));

        /// <summary>The highest peak memory among the processes.</summary>
        public long PeakBytes => cluster.Processes.Max(node => node.Usage.PeakWorkingSet64);

        /// <summary>The highest resident memory among the processes.</summary>
        public long ResidentBytes => cluster.Processes.Max(node => node.Usage.WorkingSet64);

        /// <summary>How long the first node's threads were ready to run but had no core. Linux only; elsewhere zero.</summary>
        public TimeSpan WaitedForCores => SchedulerTime(cluster.Process(0).Id, thread: null, WaitingField);

        /// <summary>CPU time of the thread that flushes, merges and hashes a node's tables. Linux only; elsewhere zero.</summary>
        public TimeSpan BackgroundCpuOf(int node) => SchedulerTime(cluster.Process(node).Id, "lutra backgroun", RunningField);

        /// <summary>CPU time of the thread that applies a node's log. Linux only; elsewhere zero.</summary>
        public TimeSpan ApplierCpuOf(int node) => SchedulerTime(cluster.Process(node).Id, "lutra applier", RunningField);

        /// <summary>Waits for the end of background work, such as merges, and returns the CPU time until then.</summary>
        public async Task<TimeSpan> SettleAsync()
        {
            for (var elapsed = Stopwatch.StartNew(); elapsed.Elapsed < SettlingTimeMax;)
            {
                var before = cluster.CpuTime;
                await Task.Delay(TimeSpan.FromSeconds(1));
                if (cluster.CpuTime - before <= QuietCpuPerSecond * cluster.Nodes)
                    break;
            }

            return cluster.CpuTime;
        }

        /// <summary>A node's metrics without labels.</summary>
        public async Task<Dictionary<string, double>> MetricsAsync(int node = 0)
        {
            using var http = new HttpClient();
            var text = await http.GetStringAsync(new Uri(cluster.Url(node), "/metrics"));
            return text.Split('\n').Where(line => line.Length > 0 && line[0] != '#' && !line.Contains('{', StringComparison.Ordinal))
                .Select(line => line.Split(' '))
                .ToDictionary(words => words[0], words => double.Parse(words[1], CultureInfo.InvariantCulture));
        }
    }

    /// <param name="thread">The name, which Linux cuts to 15 characters; null for all threads.</param>
    private static TimeSpan SchedulerTime(int process, string? thread, int field)
    {
        if (!OperatingSystem.IsLinux())
            return TimeSpan.Zero;
        var nanos = 0L;
        foreach (var task in Directory.EnumerateDirectories($"/proc/{process}/task"))
        {
            try
            {
                if (thread is null || File.ReadAllText(Path.Combine(task, "comm")).TrimEnd() == thread)
                    nanos += long.Parse(File.ReadAllText(Path.Combine(task, "schedstat")).Split(' ')[field], CultureInfo.InvariantCulture);
            }
            catch (IOException)
            {
                // The thread has just ended.
            }
        }

        return TimeSpan.FromMicroseconds(nanos / 1000.0);
    }
}
