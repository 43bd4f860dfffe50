using System.Text.Json.Serialization;
using Lutra;

namespace Seats;

[JsonDerivedType(typeof(Reserve), "reserve"), JsonDerivedType(typeof(Release), "release")]
internal abstract record HallCommand(string Customer);

internal sealed record Reserve(string Customer) : HallCommand(Customer);

internal sealed record Release(string Customer) : HallCommand(Customer);

/// <summary>The replicated state. Both commands can be repeated, so a customer whose request has failed can send it again.</summary>
internal sealed class Hall : IStateMachine<HallCommand, int?>
{
    // Sorted, because the first element of a HashSet can differ between replicas.
    public SortedSet<int> Free { get; set; } = [.. Enumerable.Range(1, 100)];

    public Dictionary<string, int> Taken { get; set; } = [];

    /// <returns>The customer's seat; null if the hall is full, or if there was none to release.</returns>
    public int? Apply(HallCommand command, CommandContext context)
    {
        switch (command)
        {
            case Reserve when Taken.TryGetValue(command.Customer, out var seat):
                return seat;
            case Reserve when Free.Count > 0:
                var first = Taken[command.Customer] = Free.Min;
                Free.Remove(first);
                return first;
            case Release when Taken.Remove(command.Customer, out var seat):
                Free.Add(seat);
                return seat;
            default:
                return null;
        }
    }
}

[JsonSerializable(typeof(Hall)), JsonSerializable(typeof(HallCommand))]
internal sealed partial class HallJson : JsonSerializerContext;
