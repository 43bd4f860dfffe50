using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Alarms;

/// <summary>
/// The encoding of alarms. In a command: u8 1 raise or 0 disarm, varint kind, varint member. In the tables, all raised alarms: u8 layout
/// (1), varint count, then for each varint kind and varint member, sorted.
/// </summary>
internal static class AlarmCodec
{
    private const byte Layout = 1;

    // Two varints.
    private const int AlarmBytesMin = 2;

    public static void Write(ByteWriter target, AlarmCommand command)
    {
        target.Byte(command.Raises ? (byte)1 : (byte)0);
        Write(target, command.Alarm);
    }

    public static AlarmCommand ReadCommand(ref ByteReader source)
    {
        var raises = source.Byte();
        return raises <= 1 ? new AlarmCommand(ReadAlarm(ref source), raises == 1) : throw new FormatException("invalid alarm action");
    }

    public static void Write(ByteWriter target, AlarmState state)
    {
        target.Byte(Layout);
        target.Varint((ulong)state.All.Length);
        foreach (var alarm in state.All)
            Write(target, alarm);
    }

    public static AlarmState ReadState(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        if (source.Byte() != Layout)
            throw new FormatException("unsupported format of the alarm record");
        var state = AlarmState.None;
        for (var left = source.Count(AlarmBytesMin); left > 0; left--)
        {
            var alarm = ReadAlarm(ref source);
            if (state.All.Length == KeyspaceLimits.AlarmsMax || (state.All.Length > 0 && AlarmState.Compare(state.All[^1], alarm) >= 0))
                throw new FormatException("too many alarms, or alarms out of order");
            state = state.With(alarm);
        }

        source.ExpectEnd();
        return state;
    }

    private static void Write(ByteWriter target, in Alarm alarm)
    {
        target.Varint((ulong)alarm.Kind);
        target.Varint(alarm.Member);
    }

    private static Alarm ReadAlarm(ref ByteReader source)
    {
        var kind = source.Varint();
        return kind is (ulong)AlarmKind.NoSpace or (ulong)AlarmKind.Corrupt
            ? new Alarm(source.Varint(), (AlarmKind)kind)
            : throw new FormatException($"alarm {kind} is unknown");
    }
}
