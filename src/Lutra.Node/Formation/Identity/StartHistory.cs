using System.Collections.Immutable;
using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// The starts of this directory that were announced to other members. A start is added only once the node has a leader, so a copy that is
/// kept out cannot push a start out of the history by restarting.
/// </summary>
/// <param name="CompleteFrom">The history has every announced start from this boot on, and says nothing about earlier ones.</param>
/// <param name="Starts">Oldest first.</param>
internal sealed record StartHistory(ulong CompleteFrom, ImmutableArray<NodeStart> Starts)
{
    public const int StartsMax = 64;

    /// <summary>The lowest number that a new start may have.</summary>
    public ulong Next => Starts.Select(start => start.Boots + 1).Append(CompleteFrom).Max();

    /// <summary>Whether <paramref name="announced"/> was certainly a start of another copy of the directory.</summary>
    public bool Excludes(NodeStart announced) => announced.Boots >= CompleteFrom && !Starts.Contains(announced);

    public StartHistory With(NodeStart start) =>
        Starts.Length < StartsMax ? this with { Starts = Starts.Add(start) } : new(Starts[0].Boots + 1, [.. Starts[1..], start]);
}
