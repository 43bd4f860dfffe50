using Lutra.Abstractions.Text;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds prefixes that are nearly full, and settings with which their quotas do not protect the store.</summary>
internal static class QuotaCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        if (cluster.Quotas.Count == 0)
            yield break;
        foreach (var use in cluster.Quotas.Where(use => use.UsedBytes >= use.Quota.Bytes * 0.8))
            yield return OfPrefix(use);
        if (cluster.Reports.Where(node => node is { Settings.HistoryRetentionBytes: 0, HistoryBytesMax: 0 }).ToArray() is [_, ..] unbounded)
        {
            yield return new Finding(
                "quota_history", null, FindingLevel.Warning,
                $"Prefixes have quotas, but the size of the history has no limit on {ClusterView.Nodes(unbounded)}.",
                "Quotas do not count old versions, so overwriting one key can still fill the store. "
                + $"Set {cluster.Names[OptionTable.AutoCompactionSize]} on every node.")
            {
                Cause = FindingCause.Choice,
            };
        }

        var sumBytes = cluster.Quotas.Sum(use => (double)use.Quota.Bytes);
        if (cluster.Leader is { Quota: > 0 } leader && sumBytes > leader.Quota)
        {
            yield return new Finding(
                "quota_sum", null, FindingLevel.Warning,
                $"The quotas of prefixes add up to {Figures.Size((long)sumBytes)}, but the store's quota is {Figures.Size(leader.Quota)}.",
                $"The store can be full before any prefix is. Lower them, or raise {cluster.Names[OptionTable.Quota]}.")
            {
                Cause = FindingCause.Choice,
            };
        }
    }

    private static Finding OfPrefix(QuotaUse use)
    {
        var prefix = PrintableText.Of(use.Quota.Prefix);
        return new Finding(
            "prefix_quota", prefix, use.IsFull ? FindingLevel.Problem : FindingLevel.Warning,
            $"The prefix {prefix} uses {Figures.Size(use.UsedBytes)}, and its quota is {Figures.Size(use.Quota.Bytes)}.",
            (use.IsFull ? "Puts of new keys and larger values are refused. " : "")
            + "Find its large keys with 'lutra du' and delete them, or raise the quota with 'lutra auth apply'.")
        {
            Over = $"The prefix {prefix} is no longer near a quota.",
        };
    }
}
