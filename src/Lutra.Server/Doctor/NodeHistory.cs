using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Storage.Measures;

namespace Lutra.Server.Doctor;

/// <summary>Measures the node every few seconds and keeps the last quarter of an hour, so that the console has curves when it is opened.</summary>
internal sealed class NodeHistory : IAsyncDisposable
{
    public const int SamplesMax = 180;

    // More digits than a curve can show only make the report longer.
    private const int Digits = 3;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Queue<NodeSample> samples = new(SamplesMax);
    private readonly LutraNode node;
    private readonly TimeProvider time;
    private readonly CancellationTokenSource stopping = new();
    private readonly Task measuring;

    public NodeHistory(LutraNode node, TimeProvider time)
    {
        (this.node, this.time) = (node, time);
        measuring = MeasureAsync();
    }

    public ReportedSamples Read()
    {
        NodeSample[] kept;
        lock (gate)
            kept = [.. samples];
        return new ReportedSamples
        {
            Time = [.. kept.Select(sample => sample.Time)],
            Changes = Curve(sample => sample.Changes),
            Writes = Curve(sample => sample.Writes),
            Reads = Curve(sample => sample.Reads),
            WriteMedian = Curve(sample => sample.WriteMedian),
            WriteSlowest = Curve(sample => sample.WriteSlowest),
            ReadSlowest = Curve(sample => sample.ReadSlowest),
            SyncSlowest = Curve(sample => sample.SyncSlowest),
            Cpu = Curve(sample => sample.Cpu),
            Memory = Curve(sample => sample.MemoryBytes),
            DiskFree = Curve(sample => sample.DiskFree),
        };

        double?[] Curve(Func<NodeSample, double?> value) =>
            [.. kept.Select(sample => value(sample) is { } number ? Math.Round(number, Digits) : (double?)null)];
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await measuring;
        stopping.Dispose();
    }

    private async Task MeasureAsync()
    {
        using var timer = new PeriodicTimer(Interval, time);
        NodeReport? before = null;
        var (beforeAt, beforeCpu) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        try
        {
            do
            {
                if (await ReportAsync() is not { } now)
                    continue;
                var (at, cpu) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
                if (before is not null)
                {
                    var sample = NodeSample.Between(before, now, time.GetElapsedTime(beforeAt, at), cpu - beforeCpu, time.GetUtcNow());
                    Keep(sample with { DiskFree = node.Reporter.MeasureDisk()?.FreeBytes });
                }

                (before, beforeAt, beforeCpu) = (now, at, cpu);
            }
            while (await timer.WaitForNextTickAsync(stopping.Token));
        }
        catch (OperationCanceledException)
        {
            // The server stops.
        }
    }

    /// <returns>Null if the node has not started or has stopped.</returns>
    private async ValueTask<NodeReport?> ReportAsync()
    {
        try
        {
            return await node.ReportAsync(ReportTimeout, stopping.Token);
        }
        catch (LutraException)
        {
            return null;
        }
    }

    private void Keep(NodeSample sample)
    {
        lock (gate)
        {
            if (samples.Count == SamplesMax)
                samples.Dequeue();
            samples.Enqueue(sample);
        }
    }
}

/// <summary>What a node did in one interval. Rates are per second, durations in milliseconds.</summary>
/// <param name="Changes">Revisions of the whole store, whichever node got the writes.</param>
/// <param name="Cpu">The processors that were busy.</param>
internal sealed record NodeSample(
    DateTimeOffset Time, double Changes, double Writes, double Reads, double? WriteMedian, double? WriteSlowest, double? ReadSlowest, double? SyncSlowest,
    double Cpu, long MemoryBytes)
{
    /// <summary>In bytes; null if unknown.</summary>
    public long? DiskFree { get; init; }

    private const double SlowestPart = 0.99;

    public static NodeSample Between(NodeReport before, NodeReport now, TimeSpan took, TimeSpan cpu, DateTimeOffset time)
    {
        var seconds = Math.Max(took.TotalSeconds, 0.001);
        return new NodeSample(
            time, Math.Max(0, (now.State?.Revision ?? 0) - (before.State?.Revision ?? now.State?.Revision ?? 0)) / seconds,
            (now.Writes.Made - before.Writes.Made) / seconds, (now.Reads.Made - before.Reads.Made) / seconds,
            Quantile(before.Writes.Took, now.Writes.Took, 0.5), Quantile(before.Writes.Took, now.Writes.Took, SlowestPart),
            Quantile(before.Reads.Took, now.Reads.Took, SlowestPart), Quantile(before.LogSync, now.LogSync, SlowestPart), cpu.TotalSeconds / seconds,
            Environment.WorkingSet);
    }

    /// <summary>The duration in milliseconds that a part of the new ones did not exceed, interpolated within its bucket; null if there are none.</summary>
    public static double? Quantile(DurationCounts before, DurationCounts now, double part)
    {
        var counts = now.Counts.Zip(before.Counts, (after, earlier) => after - earlier).ToArray();
        var wanted = counts.Sum() * part;
        if (wanted <= 0)
            return null;
        var bounds = DurationHistogram.BoundsSeconds;
        for (var bucket = 0; bucket < bounds.Length; bucket++)
        {
            if (wanted <= counts[bucket])
            {
                var low = bucket == 0 ? 0 : bounds[bucket - 1];
                return 1000 * (low + ((bounds[bucket] - low) * wanted / counts[bucket]));
            }

            wanted -= counts[bucket];
        }

        return 1000 * bounds[^1];
    }
}
