using System.Collections.Concurrent;
using Lutra.Keyspace;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Maintenance;

/// <summary>Estimates the live bytes of ranges in the background, one in each step.</summary>
internal sealed class EstimateStage(KeyspaceStore keyspace, IScheduler scheduler) : IStage
{
    private readonly ConcurrentQueue<(KeyRange Range, Action<long?> Done)> jobs = new();

    public string Name => "quota estimates";

    // Writes may wait for it, so it must not wait for merges.
    public StageKind Kind => StageKind.Dedicated;

    /// <param name="done">Called from the stage; with null if the tables cannot be read.</param>
    public void Add(KeyRange range, Action<long?> done)
    {
        jobs.Enqueue((range, done));
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (!jobs.TryDequeue(out var job))
            return false;
        job.Done(Estimate(job.Range));
        return true;
    }

    private long? Estimate(KeyRange range)
    {
        try
        {
            using var view = keyspace.Pin();
            return view.LiveBytesOf(range);
        }
        catch (DiskException)
        {
            // The scrubber reports the damage.
            return null;
        }
    }
}
