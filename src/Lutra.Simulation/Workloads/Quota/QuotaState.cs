using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// What all clients of the workload know together: the quota, the alarms, and data in the store that may not be accounted for.
/// </summary>
internal sealed class QuotaState(WorkloadContext context, int clients, Action<string> violated)
{
    private const int ValueBytesLargest = 30_000;

    private long uncountedBytes;

    public AlarmHistory Alarms { get; } = new(() => context.Scheduler.Now);

    /// <summary>0: there is no quota.</summary>
    public long QuotaBytes => context.Cluster.Nodes[0].Options.QuotaBytes;

    /// <summary>The size of a value. All writes in flight together are a small part of the quota.</summary>
    public int ValueBytesMax => (int)Math.Clamp(QuotaBytes / (4 * clients), 1, ValueBytesLargest);

    /// <summary>It is unknown whether a value of this length was written.</summary>
    public void MayBeThere(int valueBytes) => uncountedBytes += valueBytes;

    /// <summary>
    /// A leader counts what it has applied, and what it has accepted since its last tick. Not counted are writes in flight from before: at
    /// most one for each client, and those with an unknown outcome.
    /// </summary>
    public void CheckBytesThere(long bytes, string where)
    {
        var most = QuotaBytes + (2L * clients * ValueBytesMax) + uncountedBytes;
        if (QuotaBytes > 0 && bytes > most)
            violated($"P7: the quota is {QuotaBytes} bytes, and values of {bytes} bytes are there, {where}");
    }

    /// <summary>The outcome of a request made at <paramref name="asked"/>.</summary>
    /// <param name="needs">What the request needs.</param>
    /// <param name="what">A description for reports.</param>
    public void Verify(Response response, SpaceNeed needs, TimeSpan asked, string what)
    {
        if (response.IsDone)
        {
            if (needs == SpaceNeed.Room && Alarms.WasRaised(AlarmKind.NoSpace, asked))
                violated($"P2: {what} was done, though the alarm NOSPACE is raised");
            if (needs != SpaceNeed.Nothing && Alarms.WasRaised(AlarmKind.Corrupt, asked))
                violated($"P2: {what} was done, though the alarm CORRUPT is raised");
        }
        else if (IsOfQuota(response) && needs != SpaceNeed.Room)
            violated($"P7: {what} needs no space, but was refused for lack of space: {response.Message}");
        else if (AlarmHistory.IsOfAlarm(response) && AlarmThatRefuses(response, needs) is var kind && (kind is null || !Alarms.MayHaveBeenRaised(kind.Value, asked)))
            violated($"P7: {what} was refused by an alarm that does not concern it, or was cleared: {response.Error}: {response.Message}");
    }

    /// <summary>The leader refused it because of the store's quota. The message for a full disk mentions quotas too.</summary>
    public static bool IsOfQuota(Response response) =>
        response.Error == LutraError.NoSpace && response.Message?.Contains("its quota is", StringComparison.Ordinal) == true;

    private static AlarmKind? AlarmThatRefuses(Response response, SpaceNeed needs) => response.Error switch
    {
        LutraError.NoSpace when needs == SpaceNeed.Room => AlarmKind.NoSpace,
        LutraError.Corrupt when needs != SpaceNeed.Nothing => AlarmKind.Corrupt,
        _ => null,
    };
}
