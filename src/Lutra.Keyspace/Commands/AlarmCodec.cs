using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>An alarm is a varint kind and a varint member. In a command it follows a u8: 1 raise, 0 disarm.</summary>
internal static class AlarmCodec
{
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

    public static void Write(ByteWriter target, in Alarm alarm)
    {
        target.Varint((ulong)alarm.Kind);
        target.Varint(alarm.Member);
    }

    public static Alarm ReadAlarm(ref ByteReader source)
    {
        var kind = source.Varint();
        return kind is (ulong)AlarmKind.NoSpace or (ulong)AlarmKind.Corrupt
            ? new Alarm(source.Varint(), (AlarmKind)kind)
            : throw new FormatException($"alarm {kind} is unknown");
    }
}
