using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>What is known of the alarms of this workload. Each has its own number, so that one that appears late is recognised.</summary>
internal sealed class AlarmHistory(Func<TimeSpan> now)
{
    private readonly List<AlarmRecord> all = [];

    /// <summary>The alarms that may still be raised.</summary>
    public IReadOnlyList<AlarmRecord> Open => [.. all.Where(each => each.TakenBackAt is null)];

    /// <summary>An alarm blocks this request while it is raised.</summary>
    public static bool IsOfAlarm(Response response) => response.Message?.StartsWith("The alarm ", StringComparison.Ordinal) == true;

    /// <summary>A client asks for a new alarm. From now on it may be raised.</summary>
    public AlarmRecord Raise(AlarmKind kind)
    {
        var raised = new AlarmRecord(new Alarm((ulong)all.Count + 1, kind), now);
        all.Add(raised);
        return raised;
    }

    /// <summary>Whether an alarm of this kind was certainly raised from <paramref name="since"/> until now.</summary>
    public bool WasRaised(AlarmKind kind, TimeSpan since) => all.Exists(each => each.Alarm.Kind == kind && each.WasRaised(since));

    /// <summary>Whether an alarm of this kind may have been raised at any time from <paramref name="since"/> until now.</summary>
    public bool MayHaveBeenRaised(AlarmKind kind, TimeSpan since) => all.Exists(each => each.Alarm.Kind == kind && each.MayHaveBeenRaised(since));

    /// <summary>Checks a list of alarms that was requested at <paramref name="since"/>. Null: it is right.</summary>
    public string? Check(IReadOnlyCollection<Alarm> listed, TimeSpan since)
    {
        foreach (var each in all)
        {
            if (each.WasRaised(since) && !listed.Contains(each.Alarm))
                return $"{each.Alarm} is not in the list, though it has been active since {each.RaisedAt}";
            if (!each.MayHaveBeenRaised(since) && listed.Contains(each.Alarm))
                return $"{each.Alarm} is in the list, though it was cleared, or refused, at {each.TakenBackAt}";
        }

        return listed.Any(alarm => all.TrueForAll(each => each.Alarm != alarm)) ? $"an alarm is in the list that nobody raised: {string.Join(", ", listed)}" : null;
    }
}
