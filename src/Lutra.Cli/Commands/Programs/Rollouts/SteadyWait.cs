namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>Finds the replicas for which <c>--steady</c> waits. Those of 0.6.0 do not report it, so they are timed here.</summary>
internal sealed class SteadyWait(TimeProvider time)
{
    private int serving;
    private long unchangedSince;

    public ReplicaReport? FindUnsteady(List<ReplicaReport> replicas)
    {
        var nowServing = replicas.Count(replica => replica.Serving);
        if (nowServing != serving)
            unchangedSince = time.GetTimestamp();
        serving = nowServing;
        var hasHadTime = time.GetElapsedTime(unchangedSince) >= RolloutFlags.DefaultMinServing;
        return replicas.Find(replica => !(replica.Steady ?? hasHadTime));
    }
}
