using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Alarms;

/// <summary>All raised alarms in the tables: u8 layout (1), varint count, then each as in <see cref="AlarmCodec"/>, sorted.</summary>
internal static class AlarmRecord
{
    private const byte Layout = 1;

    // Two varints.
    private const int AlarmBytesMin = 2;

    public static AlarmState Load(TableView view) =>
        view.TryGet(TableKeys.Alarms, ulong.MaxValue, out _, out var bytes) ? Read(bytes) : AlarmState.None;

    public static void Write(ByteWriter target, AlarmState state)
    {
        target.Byte(Layout);
        target.Varint((ulong)state.All.Length);
        foreach (var alarm in state.All)
            AlarmCodec.Write(target, alarm);
    }

    public static AlarmState Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        if (source.Byte() != Layout)
            throw new FormatException("unsupported format of the alarm record");
        var state = AlarmState.None;
        for (var left = source.Count(AlarmBytesMin); left > 0; left--)
        {
            var alarm = AlarmCodec.ReadAlarm(ref source);
            if (state.All.Length == KeyspaceLimits.AlarmsMax || (state.All.Length > 0 && AlarmState.Compare(state.All[^1], alarm) >= 0))
                throw new FormatException("too many alarms, or alarms out of order");
            state = state.With(alarm);
        }

        source.ExpectEnd();
        return state;
    }
}
