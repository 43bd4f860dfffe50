using System.Globalization;

namespace Lutra.Bench;

/// <summary>What the processes of a cluster use.</summary>
internal static class ClusterUsage
{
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

        /// <summary>The first node's metrics without labels.</summary>
        public async Task<Dictionary<string, double>> MetricsAsync()
        {
            using var http = new HttpClient();
            var text = await http.GetStringAsync(new Uri(cluster.Url(0), "/metrics"));
            return text.Split('\n').Where(line => line.Length > 0 && line[0] != '#' && !line.Contains('{', StringComparison.Ordinal))
                .Select(line => line.Split(' '))
                .ToDictionary(words => words[0], words => double.Parse(words[1], CultureInfo.InvariantCulture));
        }
    }
}
