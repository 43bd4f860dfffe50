using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Layout.Etcd;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>An alarm in etcd's files. The message is the key of the record: field 1 member, field 2 kind. The value is empty.</summary>
internal static class EtcdAlarm
{
    /// <summary>More than the limit of alarms, because etcd also stores kinds without effect.</summary>
    public const int RecordsMax = 10_000;

    public static void Write(ByteWriter key, in Alarm alarm)
    {
        EtcdMessage.Number(key, 1, (long)alarm.Member);
        EtcdMessage.Number(key, 2, (long)alarm.Kind);
    }

    /// <summary>Null for a kind without effect.</summary>
    public static Alarm? Read(ReadOnlyMemory<byte> key)
    {
        var (member, kind) = (0UL, 0L);
        var source = new EtcdMessageReader(key);
        while (source.Next() is > 0 and var field)
        {
            if (field == 1)
                member = (ulong)source.Number();
            else if (field == 2)
                kind = source.Number();
            else
                source.Skip();
        }

        return kind is (long)AlarmKind.NoSpace or (long)AlarmKind.Corrupt ? new Alarm(member, (AlarmKind)kind) : null;
    }

    public static AlarmState ReadAll(IEnumerable<byte[]> keys)
    {
        var state = AlarmState.None;
        foreach (var key in keys)
        {
            if (Read(key) is not { } alarm)
                continue;
            state = state.With(alarm);
            if (state.All.Length > KeyspaceLimits.AlarmsMax)
                throw new FormatException($"the number of alarms exceeds the limit of {KeyspaceLimits.AlarmsMax}");
        }

        return state;
    }
}
