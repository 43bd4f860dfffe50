using System.Globalization;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds what keeps a cluster from following its source or from taking over, and a former source that still runs.</summary>
internal static class FollowCheck
{
    private const string CopyAnew = "stop all nodes, move their data directories away, and start them again.";

    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(10);

    /// <summary>The leader's view, which has the progress of a copy; null if no node knows of a source.</summary>
    public static FollowReport? StateOf(ClusterView cluster) =>
        cluster.Leader?.Following ?? cluster.Own.Following
            ?? cluster.Reports.Select(node => node.Following).FirstOrDefault(one => one is not null);

    public static IEnumerable<Finding> Of(ClusterView cluster) => StateOf(cluster) switch
    {
        null => [],
        { Phase: FollowPhases.Refused } state =>
        [
            new Finding(
                "standby_has_data", null, FindingLevel.Problem,
                $"This cluster does not follow {state.Source}, because it has data of its own.",
                $"It accepts writes. Remove the source from its options, or, to replace its data with the source's, {CopyAnew}")
            {
                Over = "No node has a source that the cluster cannot follow.",
            },
        ],
        { Phase: FollowPhases.TakenOver } state => [.. OfExposure(cluster), .. AfterTakeover(cluster, state)],
        var state => [.. OfExposure(cluster), .. OfNodes(cluster, state), .. OfPhase(state), .. OfCopy(state)],
    };

    /// <summary>Null unless a standby of this cluster has raised the alarm.</summary>
    public static Finding? OfAlarm(ClusterView cluster, ReportedAlarm alarm) =>
        alarm.Kind == AlarmNames.Corrupt && ulong.TryParse(alarm.Member, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
            && Successor.Of(new Alarm(id, AlarmKind.Corrupt)) is { } standby
            ? new Finding(
                "replaced_by_standby", null, FindingLevel.Problem, $"The standby {standby} has frozen this cluster to take over.",
                "Writes, linearizable reads and renewals are refused. Move the clients to the cluster whose 'lutra follow status' shows "
                + $"that id. To follow it, set {cluster.Names[OptionTable.Follow]} to its endpoints, {CopyAnew} "
                + "Clear the alarm only if that cluster is lost for good, or both will accept writes.")
            {
                Over = "This cluster is no longer frozen by a standby.",
            }
            : null;

    private static IEnumerable<Finding> OfExposure(ClusterView cluster) =>
        from node in cluster.Reports
        where node.Following?.Exposure is not null
        select new Finding(
            "standby_open", node.Name, FindingLevel.Problem, $"Node {node.Name} is more open than its source.", node.Following!.Exposure!)
        {
            Cause = FindingCause.Choice,
        };

    private static IEnumerable<Finding> OfNodes(ClusterView cluster, FollowReport state)
    {
        if (cluster.Reports.Where(node => node.Following is not { Configured: true }).ToArray() is [_, ..] without)
        {
            yield return new Finding(
                "source_not_configured", null, without.Any(node => node.IsLeader) ? FindingLevel.Problem : FindingLevel.Warning,
                $"The source {state.Source} is not configured on {ClusterView.Nodes(without)}.",
                $"Nothing is copied while such a node leads. Start all nodes with {cluster.Names[OptionTable.Follow]}.")
            {
                Over = "The source is configured on all nodes.",
            };
        }

        var failing = cluster.Reports.Where(node => node.Following?.Failure is not null).ToArray();
        if (failing.MaxBy(node => node.IsLeader) is { } worst)
        {
            yield return new Finding(
                "source_failing", null, worst.IsLeader ? FindingLevel.Problem : FindingLevel.Warning,
                $"Following {state.Source} fails on {ClusterView.Nodes(failing)}.",
                $"{worst.Following!.Failure} If the source is lost for good, see 'lutra follow takeover --force'.")
            {
                Over = "Following the source works again.",
            };
        }
        else if (state is { Phase: FollowPhases.Following, Lag: { } lag } && lag > LagMax)
        {
            yield return new Finding(
                "standby_behind", null, FindingLevel.Warning, $"This cluster is {FollowText.Lag(lag)} behind its source.",
                "Linearizable reads fail, and a compaction in the source may force a full sync. Check the disks and the network.")
            {
                Over = "This cluster has caught up with its source.",
            };
        }
    }

    private static IEnumerable<Finding> OfPhase(FollowReport state)
    {
        var finding = state.Phase switch
        {
            FollowPhases.Copying when state.Reason is { } reason => new Finding(
                "standby_copying", null, FindingLevel.Warning, "This cluster is copying its source again.",
                $"{reason} Until the full sync is complete, " + (state is { Discarded: true, Revision: 1 }
                    ? "it serves no keys and cannot take over."
                    : $"it serves revision {state.Revision} and can take over only by force."))
            {
                Over = "The full sync has ended.",
            },
            FollowPhases.Diverged => new Finding(
                "source_diverged", null, FindingLevel.Problem, $"The history of {state.Source} does not continue that of this cluster.",
                $"{state.Reason} This cluster keeps its data, which may be the only copy. To use it, run 'lutra follow takeover --force'. "
                + "Otherwise it copies the source again as soon as it can save its data.")
            {
                Over = "This cluster has left the phase diverged.",
            },
            FollowPhases.Freezing => new Finding(
                "takeover_unfinished", null, FindingLevel.Warning, "A takeover has begun and is not complete.",
                "The source may be frozen, and then neither store accepts writes. Wait for it, or return to the source:",
                "lutra follow abort")
            {
                Over = "The takeover has ended.",
            },
            FollowPhases.Thawing => new Finding(
                "takeover_aborting", null, FindingLevel.Warning, "A takeover is being aborted, and the source may still be frozen.",
                $"The leader disarms its alarm in the source as soon as the source responds. {FollowText.ThawByHand}")
            {
                Over = "The takeover is aborted.",
            },
            _ => null,
        };
        return finding is null ? [] : [finding];
    }

    private static IEnumerable<Finding> OfCopy(FollowReport state)
    {
        foreach (var obstacle in state.Obstacles)
        {
            yield return new Finding("takeover_obstacle", null, FindingLevel.Warning, obstacle, "Resolve this before a takeover.")
            {
                Cause = FindingCause.Choice,
            };
        }

        if (state.ComparisonSkipped)
        {
            yield return new Finding(
                "source_not_compared", null, FindingLevel.Note, "The standby is not compared with the source on a schedule.",
                "Only the source's leader answers, and a hash would delay all writes. List its other members, or run at a quiet time:",
                "lutra follow compare");
        }

        if (state.FreezeExposesUsers)
        {
            yield return new Finding(
                "freeze_exposes_users", null, FindingLevel.Warning, FollowText.ExposedUsers,
                "Keep untrusted clients away from it from the takeover until it is stopped, or upgrade it first.")
            {
                Cause = FindingCause.Choice,
            };
        }

        if (state.LastComparison is { Outcome: ComparisonOutcomes.KeysDiffer } differs)
        {
            yield return new Finding(
                "source_keys_differ", null, FindingLevel.Problem, FollowText.Of(differs),
                "A takeover is refused. Check whether the members of the source agree, with 'etcdctl endpoint hashkv'. "
                + $"To start a new full sync, {CopyAnew}")
            {
                Over = "The keys no longer differ from the source's.",
            };
        }
        else if (state.LastComparison is { Outcome: ComparisonOutcomes.HistoryDiffers } history)
        {
            yield return new Finding(
                "source_history_differs", null, FindingLevel.Note, FollowText.Of(history),
                "A nested transaction that changes one key twice has this effect until it is compacted. A takeover is possible.");
        }
    }

    private static IEnumerable<Finding> AfterTakeover(ClusterView cluster, FollowReport state)
    {
        if (state.LastComparison is { Final: true, Outcome: ComparisonOutcomes.KeysDiffer } differs)
        {
            yield return new Finding(
                "final_keys_differ", null, FindingLevel.Problem,
                FollowText.Of(differs), "Compare both stores at that revision before you stop the source.");
        }

        var views = cluster.Reports.Select(node => node.Following).OfType<FollowReport>().ToArray();
        foreach (var obstacle in views.SelectMany(seen => seen.Obstacles).Distinct())
        {
            yield return new Finding(
                "former_source_conflict", null, FindingLevel.Problem,
                obstacle, "Make sure that clients write to only one cluster. Then stop the former source.");
        }

        if (views.Any(seen => seen.SourceReplaced == true))
        {
            yield return new Finding(
                "former_source_replaced", null, FindingLevel.Warning,
                $"Another cluster answers at the addresses of the former source {state.Source}.",
                "It is not frozen. If it is the restored source, its clients write to a second store: move them to this cluster and stop "
                + "it. A new standby of this cluster is harmless. In both cases, remove the source from the nodes' options.")
            {
                Over = "No other cluster answers at the addresses of the former source.",
                Cause = FindingCause.Others,
            };
        }

        var running = views.Where(seen => seen.SourceAnswers == true).ToArray();
        if (running.Length == 0)
            yield break;
        var lost = running.Max(seen => seen.SourceRevision) - state.FinalRevision;
        var advice = (lost > 0 ? $"It has {Figures.Count(lost.Value, "revision")} that this cluster never received. " : "")
            + (running.FirstOrDefault(seen => seen.Failure is not null) is { } refused
                ? $"It can be neither checked nor frozen: {refused.Failure} "
                : "")
            + "Move its clients to this cluster, stop it, and remove it from the nodes' options.";
        var exposure = running.Any(seen => seen.FreezeExposesUsers) ? $"{FollowText.ExposedUsers} " : "";
        yield return running.Any(seen => seen.SourceFrozen != true)
            ? new Finding(
                "former_source_writable", null, FindingLevel.Problem,
                $"The former source {state.Source} is not frozen, and may accept writes.", advice)
            {
                Over = "The former source no longer accepts writes.",
            }
            : new Finding(
                "former_source_readable", null, FindingLevel.Warning,
                $"The former source {state.Source} is frozen, but still answers reads with stale data.",
                $"{FollowText.FrozenSource} {exposure}{advice}")
            {
                Over = "The former source no longer answers as a frozen store.",
                Cause = FindingCause.Routine,
            };
    }
}
