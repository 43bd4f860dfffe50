using Lutra.Raft;

namespace Lutra.Node.Backup.Restore;

/// <summary>What a cluster recovered from the best folder may lack, according to that folder's configuration.</summary>
/// <param name="Voters">The number of voters of the lost cluster.</param>
/// <param name="Majority">How many voters acknowledge a write.</param>
/// <param name="Here">The ids of voters with a usable folder that is not a refused copy.</param>
/// <param name="Missing">The ids of the other voters, which may have newer data.</param>
/// <param name="HasMajority">The usable folders can elect a leader, so no recovery is needed.</param>
/// <param name="MayHaveLost">The missing voters may have acknowledged a write that no usable folder has.</param>
/// <param name="UncertainEntries">Entries at the end of the log that may never have been committed. They are kept.</param>
internal sealed record LossReport(
    int Voters, int Majority, IReadOnlyList<string> Here, IReadOnlyList<string> Missing, bool HasMajority, bool MayHaveLost, ulong UncertainEntries)
{
    internal static LossReport Of(Survivor best, IReadOnlyList<Survivor> survivors)
    {
        var configuration = best.Configuration;
        var here = survivors.Where(survivor => !survivor.IsRefusedCopy).Select(survivor => survivor.Identity.Node).ToHashSet();
        var voters = configuration.Members.Where(member => member is { Role: not MemberRole.Learner, Node: not null })
            .OrderBy(member => Model.Label.TryParse(member.Label, out _)).ToArray();
        string[] Labels(bool present) => [.. voters.Where(member => here.Contains(member.Node!.Value) == present).Select(member => member.Label)];

        // During a joint configuration both halves need a majority, so a write is lost only if both may have lost it.
        var halves = new[] { configuration.Voters, configuration.OutgoingVoters }.Where(half => half.Count > 0).ToArray();
        var hasMajority = halves.All(half => half.Count(here.Contains) >= MajorityOf(half.Count));
        var mayHaveLost = halves.All(half => half.Count(node => !here.Contains(node)) >= MajorityOf(half.Count));
        return new LossReport(
            voters.Length, MajorityOf(voters.Length), Labels(present: true), Labels(present: false), hasMajority, mayHaveLost,
            best.Last.Index.Value - best.Committed.Index.Value);
    }

    private static int MajorityOf(int voters) => (voters / 2) + 1;
}
