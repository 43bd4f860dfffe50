using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;

namespace Lutra.Server.Doctor;

/// <summary>The facts from which findings and the summary are made.</summary>
/// <param name="Own">The report of the node that was asked.</param>
/// <param name="Members">All members, that node included. Empty before there is a cluster.</param>
/// <param name="Names">What the advice calls options.</param>
internal sealed record ClusterView(MemberReport Own, IReadOnlyList<ReportedMember> Members, OptionNames Names)
{
    public IReadOnlyList<MemberReport> Reports { get; } = [.. Members.Select(member => member.Report).OfType<MemberReport>()];

    public IReadOnlyList<ReportedMember> Voters { get; } = [.. Members.Where(member => !member.Member.IsLearner)];

    /// <summary>The largest prefixes of what the caller may read, on the node that was asked.</summary>
    public IReadOnlyList<PrefixShare> Prefixes { get; init; } = [];

    /// <summary>The quotas of the prefixes that the caller may read, as the node that was asked estimates their use.</summary>
    public IReadOnlyList<QuotaUse> Quotas { get; init; } = [];

    public int Majority => (Voters.Count / 2) + 1;

    public bool HasLeader => Own.Leader is not null;

    /// <summary>Null without a leader, or without its report.</summary>
    public MemberReport? Leader => Reports.FirstOrDefault(report => report.Name == Own.Leader);

    /// <summary>"node 1" or "nodes 1, 2".</summary>
    public static string Nodes(IEnumerable<string> names) => $"node{(names.Skip(1).Any() ? "s" : "")} {string.Join(", ", names)}";

    /// <inheritdoc cref="Nodes(IEnumerable{string})"/>
    public static string Nodes(IEnumerable<MemberReport> reports) => Nodes(reports.Select(report => report.Name));

    /// <summary>Says which nodes have which value, such as "5 on node 1; 7 on nodes 2, 3". Null if all have the same.</summary>
    public static string? Differences<T>(IEnumerable<MemberReport> reports, Func<MemberReport, T> key, Func<MemberReport, string> shown) =>
        reports.GroupBy(key).ToArray() is { Length: > 1 } groups
            ? string.Join("; ", groups.Select(group => $"{shown(group.First())} on {Nodes(group)}"))
            : null;
}

internal static class ReportExtensions
{
    // The samples of one minute.
    private const int RecentSamples = 12;

    public static ReportedPeer? PeerOf(this MemberReport report, ClusterMember member) =>
        report.Peers.FirstOrDefault(peer => peer.Id == member.Id);

    /// <summary>The values of the last minute, oldest first.</summary>
    public static IEnumerable<double> Recent(this double?[] samples) => samples.TakeLast(RecentSamples).OfType<double>();
}
