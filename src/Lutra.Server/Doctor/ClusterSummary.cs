using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor.Checks;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>What people ask first of a cluster, in sentences: who leads, how many nodes may fail, and how its parts are.</summary>
/// <param name="Detail">How many members answer, and how many more may fail.</param>
internal sealed record ClusterSummary(string Headline, string Detail, IReadOnlyList<ClusterFact> Facts)
{
    // Without a leader, the headline already names the worst problem.
    private bool HasLeader { get; init; }

    public static ClusterSummary Of(ClusterView cluster, IReadOnlyList<PrefixShare> prefixes)
    {
        // A node that is in no cluster yet has no members, so nothing is known of their data, certificates or backups.
        ClusterFact[] facts = cluster.Reports is [] ? [] : [.. FactsOf(cluster, prefixes)];
        return cluster.HasLeader
            ? new ClusterSummary($"Node {cluster.Own.Leader} is the leader", DetailOf(cluster), facts) { HasLeader = true }
            : new ClusterSummary(
                cluster.Own.IsWaiting ? "Waiting for other nodes" : "There is no leader",
                "Writes are refused. Local reads may return stale data.", facts);
    }

    /// <summary>Puts the worst problem, if there is one, in the headline.</summary>
    /// <param name="findings">The worst first.</param>
    public ClusterSummary WithProblem(IReadOnlyList<Finding> findings) =>
        HasLeader && findings is [{ Level: FindingLevel.Problem } worst, ..]
        ? this with { Headline = worst.Text.TrimEnd('.'), Detail = $"{Headline}. {Detail}" }
        : this;

    private static string DetailOf(ClusterView cluster)
    {
        var (voters, reachable) = (cluster.Voters.Count, cluster.Voters.Count(member => !member.IsSilent));
        var spare = reachable - cluster.Majority;
        var state = $"{(reachable == voters ? "All" : $"{reachable} of")} {Figures.Count(voters, "voter")} are reachable.";
        return voters == 1 ? "With a single voter, the store is down whenever that node is."
            : spare > 0 ? $"{state} The cluster survives the loss of {Figures.Count(spare, "more node")}."
            : $"{state} If another one fails, writes stop.";
    }

    private static IEnumerable<ClusterFact> FactsOf(ClusterView cluster, IReadOnlyList<PrefixShare> prefixes)
    {
        var reports = cluster.Reports;
        if (FollowCheck.StateOf(cluster) is { } following and not { Phase: FollowPhases.TakenOver, Configured: false })
            yield return new ClusterFact("Source", FollowText.Summary(following));
        if (reports.Any(node => node.Samples.Writes.Length > 0))
            yield return new ClusterFact("Speed", Speed(reports));
        foreach (var client in TopClients(reports))
            yield return client;
        if (reports.Where(node => node.DiskTotal > 0).MinBy(node => node.DiskFree) is { DiskFree: { } free, DiskTotal: { } total } fullest)
        {
            var where = reports.Count > 1 ? $" on node {fullest.Name}, which has the least" : "";
            yield return new ClusterFact("Disk", $"{Figures.Size(free)} of {Figures.Size(total)} are free{where}.");
        }

        yield return new ClusterFact("Store", Store(cluster.Leader ?? cluster.Own));
        if (prefixes.Count > 0)
            yield return new ClusterFact("Largest", $"{string.Join(", ", prefixes)}.");
        yield return new ClusterFact("Certificates", Certificates(reports));
        yield return new ClusterFact("Backup", BackupCheck.Summary(cluster) ?? Snapshots(cluster.Own, reports));
        if (reports.Max(node => node.FeatureLevel) is { } level)
            yield return new ClusterFact("Version", $"{Versions(reports)}. The feature level is {level}.");
    }

    private static string Speed(IReadOnlyList<MemberReport> reports)
    {
        var text = $"{Rate(samples => samples.Writes)} writes and {Rate(samples => samples.Reads)} reads per second in the last minute.";
        if (Slowest(samples => samples.WriteSlowest) is [var write, ..])
            text += $" 99 % of the writes took less than {Figures.Millis(write.Millis)}.";
        if (Slowest(samples => samples.SyncSlowest) is [var sync, ..])
            text += $" The slowest disk{(reports.Count > 1 ? $", on node {sync.Node}," : "")} took {Figures.Millis(sync.Millis)} to sync.";
        return text;

        string Rate(Func<ReportedSamples, double?[]> curve) =>
            Figures.Rate(reports.Sum(node => curve(node.Samples).Recent().DefaultIfEmpty().Average()));

        (double Millis, string Node)[] Slowest(Func<ReportedSamples, double?[]> curve) =>
            [.. reports.SelectMany(node => curve(node.Samples).Recent().Select(millis => (millis, node.Name)))
                .OrderByDescending(one => one.millis)];
    }

    private static IEnumerable<ClusterFact> TopClients(IReadOnlyList<MemberReport> reports) => ClusterClients.Top(reports)
        .Select((text, rank) => new ClusterFact($"Top client {rank + 1}", $"{text}."));

    private static string Store(MemberReport node)
    {
        var size = node.StoreBytes ?? 0;
        return $"{Figures.Count(node.Keys ?? 0, "key")}, {Figures.Size(size)}" + (node.Quota > 0
            ? $", which is {size * 100 / node.Quota} % of the quota of {Figures.Size(node.Quota)}."
            : ". There is no overall quota.");
    }

    private static string Certificates(IReadOnlyList<MemberReport> reports)
    {
        var cleartext = reports.Any(node => node.CertificateEnd is not null) ? "" : "Clients connect without TLS. ";
        var all = reports.SelectMany(TlsCheck.CertificatesOf, (node, certificate) => (Node: node, Certificate: certificate))
            .Where(one => !one.Certificate.IsOtherCa).OrderBy(one => one.Certificate.End).ToArray();
        if (all is not [var (node, first), ..])
            return cleartext.TrimEnd();
        var left = first.End - node.Now;
        return $"{cleartext}{TlsCheck.NameOf(node, first)} expires {(all.Length > 1 ? "first, " : "")}on {Figures.Date(first.End)}"
            + (left > TimeSpan.Zero ? $", in {Figures.Duration(left)}." : ": it has expired.");
    }

    private static string Versions(IReadOnlyList<MemberReport> reports) =>
        ClusterView.Differences(reports, node => node.Version, node => node.Version) ?? reports[0].Version;

    private static string Snapshots(MemberReport own, IReadOnlyList<MemberReport> reports)
    {
        var last = reports.MaxBy(node => node.LastSnapshot);
        var text = last?.LastSnapshot is { } time
            ? $"Last completed on {Figures.Minute(time)}, {Figures.Duration(own.Now > time ? own.Now - time : TimeSpan.Zero)} ago, "
                + $"from node {last.Name}."
            : reports.Count == 1 ? $"No backup has been taken from node {own.Name}." : "No backup has been taken.";
        return reports.Max(node => node.UnfinishedSnapshot) is { } cut && !(cut <= last?.LastSnapshot)
            ? $"{text} A later backup was interrupted on {Figures.Minute(cut)}."
            : text;
    }
}

/// <param name="Name">A word, such as "Disk".</param>
/// <param name="Text">A sentence.</param>
internal sealed record ClusterFact(string Name, string Text);
