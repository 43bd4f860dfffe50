using System.Text.RegularExpressions;

namespace Lutra.Server.Tests.Doctor;

/// <summary>Whoever adds a finding that can be a problem must decide whether it wakes somebody.</summary>
public sealed partial class PagingTests
{
    private const string OnlyDoctor = "Only doctor finds it, by comparing several nodes, so no node exports it.";
    private const string OfStandby = "Clients use the source, which still works. A warning tells of it.";

    /// <summary>The critical alert that fires when the problem stops clients, or puts data at risk.</summary>
    private static readonly Dictionary<string, string> Paged = new()
    {
        ["alarm"] = "LutraAlarmActive",
        ["apply_stalled"] = "LutraApplyStalled",
        ["backup_behind"] = "LutraBackupBehind",
        ["backup_damaged"] = "LutraBackupVerificationFailed",
        ["backup_new_gap"] = "LutraBackupHasGap",
        ["certificate"] = "LutraCertificatesExpired",
        ["corrupt_table"] = "LutraDataCorrupt",
        ["data_differs"] = "LutraDataCorrupt",
        ["disk_space"] = "LutraDiskFull",
        ["disk_stalled"] = "LutraDiskHangs",
        ["limit"] = "LutraConnectionsExhausted",
        ["no_leader"] = "LutraNoMajority",
        ["not_formed"] = "LutraNoMajority",
        ["quota"] = "LutraQuotaReached",
        ["source_keys_differ"] = "LutraFollowDiffers",
        ["stalled"] = "LutraNodeHangs",
    };

    /// <summary>Why there is no critical alert.</summary>
    private static readonly Dictionary<string, string> NotPaged = new()
    {
        ["backup_not_shared"] = OnlyDoctor,
        ["cleartext_peers"] = "Nothing fails, and it is a step of the move to a peer secret.",
        ["clone"] = "Both copies serve their clients. It begins when somebody starts the copy, and a warning tells of it.",
        ["final_keys_differ"] = "The takeover reports it to the operator who runs it.",
        ["foreign_cluster"] = "A stranger or a reused address can cause it, and the cluster refuses the other node.",
        ["former_source_conflict"] = "It concerns a store that the clients have left, after a takeover that an operator attends.",
        ["former_source_writable"] = "It follows every forced takeover until the operator has stopped the former source.",
        ["issuer_keys"] = "It concerns one issuer on one node, and other logins work.",
        ["prefix_quota"] = "A quota is meant to stop one application, so that the others go on.",
        ["replaced_by_standby"] = "Every planned takeover freezes its source.",
        ["separate_clusters"] = OnlyDoctor,
        ["source_diverged"] = OfStandby,
        ["source_failing"] = OfStandby,
        ["source_not_configured"] = OfStandby,
        ["standby_has_data"] = OfStandby,
        ["standby_open"] = OfStandby,
        ["transfer_stuck"] = "The other members still have a majority. If they lose it, LutraNoMajority fires.",
        ["unreachable"] = "Every restart causes it. If the majority is lost, LutraNoMajority fires.",
    };

    [Fact]
    public void Every_finding_that_can_be_a_problem_has_a_critical_alert_or_a_reason_for_none()
    {
        var problems = FindingCodeTests.Creations().Where(each => !IsNeverProblem().IsMatch(each.After))
            .Select(each => each.Code).Distinct();
        Assert.Equal(problems.Order(StringComparer.Ordinal), Paged.Keys.Concat(NotPaged.Keys).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_alerts_for_problems_exist_and_are_critical()
    {
        var rules = File.ReadAllText(Path.Combine(Repository.Root(), "deploy/prometheus/alerts.yaml")).Split("- alert: ");
        var critical = rules.Where(rule => rule.Contains("severity: critical", StringComparison.Ordinal)).Select(rule => rule.Split()[0]);
        Assert.Empty(Paged.Values.Except(critical));
    }

    // The first argument after the code that mentions a level is a warning, a note, or a choice between the two.
    [GeneratedRegex(
        @"^(?:(?![Ll]evel).)*,\s+(?:[^,]+\? FindingLevel\.Warning : )?FindingLevel\.(?:Warning|Note),", RegexOptions.Singleline)]
    private static partial Regex IsNeverProblem();
}
