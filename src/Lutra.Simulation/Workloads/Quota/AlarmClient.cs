using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// Raises alarms, lists them through any node, and disarms them. It rests while no alarm is raised. An alarm with an unknown outcome may
/// appear later; it is then disarmed too.
/// </summary>
internal sealed class AlarmClient(WorkloadContext context, AlarmHistory history, Action<string> violated) : SequentialClient(context, "alarms")
{
    private const int OpenMax = 2;

    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(2);

    private bool foundNone;
    private bool isSweeping;

    protected override bool CanStop => foundNone;

    // Its requests can be repeated without harm.
    protected override TimeSpan ResponseTimeout => timeout;

    protected override void SendNext(SimulatedNode node)
    {
        if (IsStopped)
            Clear(node);
        else if (history.Open is { Count: > 0 } open && (open.Count == OpenMax || Random.Next(3) > 0))
            Choose(node, open[Random.Next(open.Count)]);
        else
            Raise(node);
    }

    private void Choose(SimulatedNode node, AlarmRecord alarm)
    {
        if (Random.Next(2) == 0)
            TakeBack(node, alarm);
        else
            Check(node, _ => ContinueAfter(Random.LogUniform(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1))));
    }

    private void Raise(SimulatedNode node)
    {
        var alarm = history.Raise(Random.Next(3) == 0 ? AlarmKind.Corrupt : AlarmKind.NoSpace);
        Write(node, new AlarmCommand(alarm.Alarm, Raises: true), response =>
        {
            if (response.IsDone)
                alarm.Raised();
            else if (response.IsUnknown)
                alarm.MayCome();
            else
                alarm.Refused();
            ContinueAfter(Random.LogUniform(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2)));
        });
    }

    private void TakeBack(SimulatedNode node, AlarmRecord alarm)
    {
        alarm.TakeBack();
        Write(node, new AlarmCommand(alarm.Alarm, Raises: false), response =>
        {
            if (response.Result is AlarmResult done)
                TakenBack(alarm, done);
            ContinueAfter(history.Open.Count == 0 ? Random.LogUniform(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(8)) : TimeSpan.FromMilliseconds(Random.Next(100)));
        });
    }

    private void TakenBack(AlarmRecord alarm, AlarmResult done)
    {
        // An earlier attempt may have disarmed it without a response.
        if (!done.Exists && alarm.TakenBackAsked == 1 && alarm.RaisedAt is not null)
            violated($"P2: {alarm.Alarm} was raised at {alarm.RaisedAt}, but disappeared before it was cleared (at {Now})");
        alarm.TakenBack();
    }

    // As production code does: first a linearizable read, then the local state.
    private void Check(SimulatedNode node, Action<IReadOnlyList<Alarm>?> then)
    {
        var asked = Now;
        Read(node, new RangeOperation(KeyRange.Single("quota"u8.ToArray())), response =>
        {
            var listed = response.IsDone && node.Loop?.Replica is { } replica ? replica.Keyspace.Alarms.All : default;
            if (!listed.IsDefault && history.Check(listed, asked) is { } wrong)
                violated($"P1: of the alarms of node {node.Label}: {wrong} (at {Now})");
            then(listed.IsDefault ? null : listed);
        });
    }

    private void Clear(SimulatedNode node) => Check(node, listed =>
    {
        if (listed is { Count: > 0 })
        {
            Remove(node, listed[0], Continue);
            return;
        }

        foundNone = listed is not null;
        if (foundNone && !isSweeping)
        {
            isSweeping = true;
            Sweep();
        }

        Continue();
    });

    private void Remove(SimulatedNode node, Alarm alarm, Action then)
    {
        foreach (var known in history.Open)
            known.TakeBack();
        Write(node, new AlarmCommand(alarm, Raises: false), _ => then());
    }

    private void Sweep() => Context.Scheduler.After(timeout, () =>
    {
        if (Context.Cluster.Leader is { Loop.Replica.Keyspace.Alarms.All: [var late, ..] } leader)
            leader.Requests.Write(new AlarmCommand(late, Raises: false), null, _ => { });
        Sweep();
    });
}
