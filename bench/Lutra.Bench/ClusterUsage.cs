using System.Diagnostics;
using System.Globalization;

namespace Lutra.Bench;

/// <summary>What the processes of a cluster use.</summary>
internal static class ClusterUsage
{
    private static readonly TimeSpan QuietCpuPerSecond = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan SettlingTimeMax = TimeSpan.FromMinutes(1);

    extension(RealCluster cluster)
    {
        /// <summary>CPU time of all processes since their start.</summary>
        public TimeSpan CpuTime => TimeSpan.FromTicks(cluster.Processes.Sum(node => node.Usage.TotalProcessorTime.Ticks));

        /// <summary>The highest peak memory among the processes.</summary>
        public long PeakBytes => cluster.Processes.Max(node => node.Usage.PeakWorkingSet64);

        /// <summary>The highest resident memory among the processes.</summary>
        public long ResidentBytes => cluster.Processes.Max(node => node.Usage.WorkingSet64);

        /// <summary>How long the first node's threads were ready to run but had no core. Linux only; elsewhere zero.</summary>
        public TimeSpan WaitedForCores
        {
            get
            {
                if (!OperatingSystem.IsLinux())
                    return TimeSpan.Zero;

                // For each thread: nanoseconds running, nanoseconds waiting for a core, time slices.
                var nanos = 0L;
                foreach (var thread in Directory.EnumerateDirectories($"/proc/{cluster.Process(0).Id}/task"))
                {
                    try
                    {
                        var fields = File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ');
                        nanos += long.Parse(fields[1], CultureInfo.InvariantCulture);
                    }
                    catch (IOException)
                    {
                        // The thread has just ended.
                    }
                }

                return TimeSpan.FromMicroseconds(nanos / 1000.0);
            }
        }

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
}
