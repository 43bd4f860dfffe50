using System.Collections.Immutable;

namespace Lutra.Simulation.Checking;

/// <summary>
/// What one transaction read from lists and then appended to them. Transactions that were certainly not done are not part of a history.
/// </summary>
/// <param name="Client">The client, for reports.</param>
/// <param name="Invoked">The time of the request, in any unit.</param>
/// <param name="Returned">The time of the response; <see cref="TimedOperation.Never"/> if the outcome is unknown.</param>
internal sealed record ListTransaction(int Client, long Invoked, long Returned, ImmutableArray<ListAppend> Appends, ImmutableArray<ListRead> Reads)
{
    public bool IsUnknown => Returned == long.MaxValue;

    public override string ToString() =>
        $"client {Client}, {Invoked} to {(IsUnknown ? "?" : Returned)}: {string.Join(' ', Reads.Select(read => $"read {read.List} = [{string.Join(' ', read.Elements)}]").Concat(Appends.Select(append => $"append {append.Element} to {append.List}")))}";
}

/// <param name="Element">Unique in a history.</param>
internal readonly record struct ListAppend(int List, int Element);

/// <param name="Elements">The whole list.</param>
internal readonly record struct ListRead(int List, ImmutableArray<int> Elements);
