using Lutra.Protocol.Operators;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Doctor;

/// <summary>
/// Writes to the log when something begins to be wrong and when it is over, and nothing in between. What comes and goes must stay away
/// longer each time before it counts as over, so that it cannot fill the log.
/// </summary>
/// <param name="isPrompt">Findings are logged before they have lasted, as suits the log of a server but not that of an application.</param>
internal sealed class FindingLog(ILogger logger, TimeProvider time, bool isPrompt)
{
    // An election is over before the second check.
    private const int PromptChecks = 2;

    // 20 seconds, which is longer than a node takes to restart or to load a renewed certificate.
    private const int LastingChecks = 10;

    private static readonly TimeSpan AwayMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AwayMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Forgotten = TimeSpan.FromHours(1);

    private readonly Dictionary<(string Code, string? Subject), Condition> conditions = [];

    /// <summary>Whether a finding of the last update has been there for too long to be part of a routine.</summary>
    public bool HasLasted(Finding finding) => conditions.GetValueOrDefault((finding.Code, finding.Subject))?.SeenInRow >= LastingChecks;

    /// <summary>Takes what is wrong now.</summary>
    public void Update(IReadOnlyList<Finding> findings, ClusterView cluster)
    {
        var now = time.GetUtcNow();
        var logged = findings.Where(finding => finding.Level != FindingLevel.Note || finding.Over is not null);
        foreach (var finding in logged.DistinctBy(finding => (finding.Code, finding.Subject)))
        {
            if (!conditions.TryGetValue((finding.Code, finding.Subject), out var condition))
                conditions.Add((finding.Code, finding.Subject), condition = new Condition());
            (condition.LastSeen, condition.Last) = (now, (finding, cluster));
            condition.SeenInRow++;
            var checksNeeded = isPrompt && finding.Over is not null ? PromptChecks : LastingChecks;
            if (condition.SeenInRow < checksNeeded || condition.Logged <= finding.Level)
                continue;
            condition.Logged = finding.Level;
            logger.Begins($"{finding.Text} {finding.Advice} {finding.Command}".TrimEnd());
        }

        foreach (var (key, condition) in conditions.Where(one => one.Value.LastSeen != now).ToArray())
        {
            // One check proves no end either: a peer counts as connected between its hello and its refusal.
            var wasAway = condition.SeenInRow == 0;
            condition.SeenInRow = 0;
            if (condition.Logged is not null && wasAway && now - condition.LastSeen >= condition.Away)
            {
                var (finding, seenIn) = condition.Last;
                var over = finding.Over ?? $"This node no longer finds this: {finding.Text}";
                logger.Ends(CanJudge(finding, seenIn, cluster) ? over : $"This node can no longer check this: {finding.Text}");
                condition.Logged = null;
                condition.Away = TimeSpan.FromTicks(Math.Min(AwayMax.Ticks, condition.Away.Ticks * 2));
            }

            if (condition.Logged is null && now - condition.LastSeen > Forgotten)
                conditions.Remove(key);
        }
    }

    /// <summary>A finding also disappears when its member is gone, or with the leadership through which this node knew of it.</summary>
    private static bool CanJudge(Finding finding, ClusterView seenIn, ClusterView now)
    {
        var member = seenIn.Members.FirstOrDefault(each => each.Name == finding.Subject)?.Member;
        if (member is not null && !now.Members.Any(each => (each.Member.Id == member.Id || each.Name == finding.Subject) && !each.IsSilent))
            return false;
        var needsLeadership = finding.Code is "quota" or "data_differs" or "follower_behind" or "transfer_stuck"
            or "backup_failing" or "source_failing" or "standby_behind" or "former_source_writable" or "former_source_readable"
            or "former_source_replaced";
        return !needsLeadership || seenIn.Leader is null || now.Leader is not null;
    }

    private sealed class Condition
    {
        public DateTimeOffset LastSeen { get; set; }

        public (Finding Finding, ClusterView SeenIn) Last { get; set; }

        public int SeenInRow { get; set; }

        /// <summary>The worst level that the log has; null: the log has nothing, or has its end.</summary>
        public FindingLevel? Logged { get; set; }

        public TimeSpan Away { get; set; } = AwayMin;
    }
}
