using System.Collections.Immutable;
using Lutra.Raft;

namespace Lutra.Node.Replica.Comparison;

/// <summary>The result of comparing the members' hashes of the same data.</summary>
/// <param name="IsDecided">False if members differ and no majority of the voters agrees, so nobody can tell who is right.</param>
/// <param name="Different">The members that differ from the majority; without one, all that answered. Sorted.</param>
internal sealed record ComparisonResult(bool IsDecided, IReadOnlyList<NodeId> Different)
{
    public static readonly ComparisonResult Equal = new(true, []);

    public static ComparisonResult Of(Configuration members, IReadOnlyDictionary<NodeId, UInt128> hashes)
    {
        UInt128[] distinct = [.. hashes.Values.Distinct()];
        if (distinct.Length <= 1)
            return Equal;
        foreach (var hash in distinct)
        {
            if (IsMajority(members.Voters, hashes, hash) && (!members.IsJoint || IsMajority(members.OutgoingVoters, hashes, hash)))
                return new ComparisonResult(true, [.. hashes.Where(pair => pair.Value != hash).Select(pair => pair.Key).Order()]);
        }

        return new ComparisonResult(false, [.. hashes.Keys.Order()]);
    }

    private static bool IsMajority(ImmutableSortedSet<NodeId> voters, IReadOnlyDictionary<NodeId, UInt128> hashes, UInt128 hash) =>
        voters.Count(voter => hashes.TryGetValue(voter, out var its) && its == hash) > voters.Count / 2;
}
