using System.Collections.Immutable;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Alarms;

/// <summary>The raised alarms, and which commands they refuse when an entry is applied, so every node decides alike. Immutable.</summary>
internal sealed class AlarmState
{
    public static readonly AlarmState None = new([]);

    private AlarmState(ImmutableArray<Alarm> all)
    {
        All = all;
        IsFull = all.Any(alarm => alarm.Kind == AlarmKind.NoSpace);
        IsCorrupt = all.Any(alarm => alarm.Kind == AlarmKind.Corrupt);
        Successor = all.Select(Model.Successor.Of).FirstOrDefault(name => name is not null);
    }

    /// <summary>Sorted by kind, then by member.</summary>
    public ImmutableArray<Alarm> All { get; }

    public bool IsFull { get; }

    public bool IsCorrupt { get; }

    /// <summary>The standby that has frozen this cluster; null if none has.</summary>
    internal string? Successor { get; }

    /// <summary>Null without a <see cref="Successor"/>.</summary>
    internal Refusal? Replaced => Successor is null ? null : new Refusal(
        LutraError.Corrupt,
        $"The standby {Successor} has frozen this cluster to take over. Nothing was changed. Use that cluster, or run 'lutra doctor'.");

    /// <summary>Null if the alarms allow the command.</summary>
    public Refusal? Check(Command command)
    {
        if (All.IsEmpty)
            return null;
        var traits = CommandTraits.Of(command);
        if (IsCorrupt && traits.IsRefusedWhenFrozen)
        {
            return Replaced ?? new Refusal(
                LutraError.Corrupt, "The alarm CORRUPT is active: the members' data may differ, and writes are refused. Nothing was changed. Run 'lutra doctor'.");
        }

        return IsFull && traits.Grows
            ? new Refusal(LutraError.NoSpace, "The alarm NOSPACE is active: only reads and deletes are accepted. Nothing was changed. Free space, then run 'etcdctl alarm disarm'.")
            : null;
    }

    internal AlarmState With(in Alarm alarm)
    {
        var place = PlaceOf(alarm);
        return place >= 0 ? this : new AlarmState(All.Insert(~place, alarm));
    }

    internal AlarmState Without(in Alarm alarm)
    {
        var place = PlaceOf(alarm);
        return place < 0 ? this : new AlarmState(All.RemoveAt(place));
    }

    internal static int Compare(Alarm left, Alarm right) => (left.Kind, left.Member).CompareTo((right.Kind, right.Member));

    private int PlaceOf(in Alarm alarm) => All.BinarySearch(alarm, Comparer<Alarm>.Create(Compare));
}
