using System.Collections.Concurrent;
using System.Diagnostics;
using Lutra.Protocol.Etcd;

namespace Lutra.Bench.Neighbours;

/// <summary>Runs the generator against one cluster, with a quiet client on each node, and records what goes wrong.</summary>
/// <param name="residentBytesMax">A node must not use more memory.</param>
internal sealed class NoisyRun(RealCluster cluster, NoiseOptions options, long residentBytesMax)
{
    private const long DiskBytesMax = 16L << 30;
    private const int FailuresPerEpisodeMax = 5;
    private const string ResetPeak = "5";

    // A neighbour's requests can outlast it, and a failure can take a timeout to show.
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(10);

    private readonly string[] endpoints = [.. cluster.Addresses];
    private readonly DirectoryInfo directory = new(cluster.Folder);
    private readonly ConcurrentQueue<(TimeSpan At, string What)> failures = [];
    private readonly Stopwatch clock = new();

    public int Failures => failures.Count;

    public TimeSpan Elapsed => clock.Elapsed;

    public long PeakBytes { get; private set; }

    public long PeakDiskBytes { get; private set; }

    /// <summary>The quiet clients' latencies, sorted.</summary>
    public TimeSpan[] Puts { get; private set; } = [];

    public TimeSpan[] Gets { get; private set; } = [];

    public async Task RunAsync()
    {
        await Generator.FillAsync(endpoints[0]);
        if (!options.Compares)
            await Generator.ValidateAsync(endpoints[0]);
        using var ended = new CancellationTokenSource();
        QuietClient[] quiet = [.. endpoints.Select((endpoint, node) => new QuietClient(endpoint, what => Fail($"quiet client of node {node + 1}: {what}")))];
        var running = Task.WhenAll(quiet.Select(client => client.RunAsync(ended.Token)).Append(WatchTermAsync(ended.Token)));

        // When latency is measured, the generator gets the processor last, as if it ran on another machine.
        string[] noise = ["dotnet", typeof(Generator).Assembly.Location, "noise", string.Join(',', endpoints), .. options.Words];
        using (var generator = LutraProcess.Run(["nice", "-n", options.Compares ? "10" : "0", .. noise]))
        {
            clock.Start();
            while (!generator.HasExited && CheckResources())
                await Task.Delay(TimeSpan.FromSeconds(0.5));
            if (generator is { HasExited: true, ExitCode: not 0 })
                Fail($"the generator failed:\n{generator.Tail(30)}");
            if (options.IsVerbose)
                Console.WriteLine(generator.Output);
        }

        clock.Stop();
        await ended.CancelAsync();
        await running;
        if (failures.IsEmpty)
            CheckResources();
        var logs = cluster.Processes.Select(node => node.Output.Split('\n'));
        foreach (var line in logs.SelectMany(log => log.Where(line => line.Contains("Exception", StringComparison.Ordinal)).Take(1)))
            Fail($"a node has logged an exception: {line}");
        (Puts, Gets) = ([.. quiet.SelectMany(client => client.Puts).Order()], [.. quiet.SelectMany(client => client.Gets).Order()]);
        Array.ForEach(quiet, client => client.Dispose());
    }

    /// <summary>Prints the first failures of each episode with the neighbours that were active.</summary>
    public void ReportFailures()
    {
        foreach (var episode in failures.GroupBy(failure => (int)(failure.At / Aftermath)))
        {
            foreach (var (at, what) in episode.DistinctBy(failure => failure.What).Take(FailuresPerEpisodeMax))
                Console.WriteLine($"At {at.TotalSeconds:0.0} s, {what}");
            foreach (var neighbour in options.Neighbours.Where(one => one.Start <= episode.Last().At && episode.First().At <= one.Start + one.Duration + Aftermath))
                Console.WriteLine($"    {neighbour}");
        }
    }

    private void Fail(string what)
    {
        if (failures.IsEmpty || options.IsVerbose)
            Console.WriteLine($"Failure at {clock.Elapsed.TotalSeconds:0.0} s: {what}");
        failures.Enqueue((clock.Elapsed, what));
    }

    /// <returns>Whether the run can continue.</returns>
    private bool CheckResources()
    {
        List<string> exceeded = [];
        List<long> resident = [];
        foreach (var (at, process) in cluster.Processes.Select(node => node.Usage).Index())
        {
            if (process.HasExited)
            {
                exceeded.Add($"node {at + 1} exited with code {process.ExitCode}");
                continue;
            }

            // The kernel's high-water mark, so no peak between two checks is missed.
            if (process.PeakWorkingSet64 > residentBytesMax)
            {
                Fail($"node {at + 1} used {process.PeakWorkingSet64 >> 20} MiB of memory; the limit is {residentBytesMax >> 20} MiB");
                File.WriteAllText($"/proc/{process.Id}/clear_refs", ResetPeak);
            }

            PeakBytes = Math.Max(PeakBytes, process.PeakWorkingSet64);
            resident.Add(process.WorkingSet64 >> 20);
        }

        if (resident.Sum() << 20 > GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2)
            exceeded.Add("the nodes took half of the machine's memory, so the run ends early");
        if (options.IsVerbose)
            Console.WriteLine($"{clock.Elapsed.TotalSeconds,7:0.0} s: {string.Join(", ", resident)} MiB");
        PeakDiskBytes = Math.Max(PeakDiskBytes, directory.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0));
        if (PeakDiskBytes > DiskBytesMax)
            exceeded.Add($"the data directories hold {PeakDiskBytes >> 20} MiB");
        if (clock.Elapsed > options.Duration + TimeSpan.FromMinutes(2))
            exceeded.Add("the generator did not end");
        exceeded.ForEach(Fail);
        return exceeded.Count == 0;
    }

    private async Task WatchTermAsync(CancellationToken ended)
    {
        using var http = Connections.To(endpoints[0], Aftermath);
        for (ulong known = 0; !ended.IsCancellationRequested;)
        {
            await Task.Delay(known == 0 ? 10 : 1000, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                var term = (await Request.Grpc("Maintenance/Status", new StatusRequest()).CallAsync(http, StatusResponse.Parser)).RaftTerm;
                if (known != 0 && term != known)
                    Fail($"an election began term {term}");
                known = term;
            }
            catch (Exception failure) when (Connections.IsCallFailure(failure))
            {
                Fail($"a status request failed: {failure.Message}");
            }
        }
    }
}
