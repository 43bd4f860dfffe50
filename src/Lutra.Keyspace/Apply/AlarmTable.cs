using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>The raised alarms, in memory and in the tables. Applier only.</summary>
internal sealed class AlarmTable(TableStore tables)
{
    private readonly ByteWriter value = new();

    public AlarmState State { get; private set; } = AlarmState.None;

    /// <summary>Sets the state that was loaded from the tables.</summary>
    public void Begin(AlarmState state) => State = state;

    public Outcome Apply(AlarmCommand command, Revision revision, ulong index)
    {
        var after = command.Raises ? State.With(command.Alarm) : State.Without(command.Alarm);
        if (after.All.Length > KeyspaceLimits.AlarmsMax)
            return Outcome.Refused(LutraError.Overloaded, $"The limit of {KeyspaceLimits.AlarmsMax} active alarms is reached.");
        if (ReferenceEquals(after, State))
            return new Outcome(new AlarmResult(revision, Exists: command.Raises), null);
        KeyspaceCoverage.AlarmChanged.Hit();
        State = after;
        Put(tables, value, after, index);
        return new Outcome(new AlarmResult(revision, Exists: true), null);
    }

    /// <summary>Stores alarms from another cluster.</summary>
    public static void Put(TableStore tables, ByteWriter value, AlarmState state, ulong index)
    {
        value.Clear();
        AlarmRecord.Write(value, state);
        tables.Put(TableKeys.Alarms, index, value.Written);
    }
}
