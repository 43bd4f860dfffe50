using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds versions, clocks and settings that must agree between members, but do not.</summary>
internal static class SettingsCheck
{
    private const string Elections = "Nodes with other timing start needless elections, or notice failures late.";
    private const string Limits = "A request that one node accepts fails at another.";

    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromSeconds(5);

    private static readonly SharedSetting[] Shared =
    [
        new("quotas", OptionTable.Quota, "The leader's quota applies, so an election can change it.",
            node => node.Quota == 0 ? "none" : $"{Figures.Count(node.Quota)} bytes"),
        new("history retentions", OptionTable.AutoCompactionRetention, "The leader's retention applies, so an election can change it.",
            node => node.Settings.HistoryRetention),
        new("history size limits", OptionTable.AutoCompactionSize, "The smallest limit of any voter applies.",
            node => Number(node.Settings.HistoryRetentionBytes, " bytes")),
        new("heartbeat intervals", OptionTable.HeartbeatInterval, Elections, node => Number(node.Settings.HeartbeatIntervalMillis, " ms")),
        new("election timeouts", OptionTable.ElectionTimeout, Elections, node => Number(node.Settings.ElectionTimeoutMillis, " ms")),
        new("settings for automatic membership", OptionTable.AutoMembership, "Members are managed only between nodes that have it.",
            node => Switch(node.Settings.AutoMembership)),
        new("request limits", OptionTable.MaxRequestBytes, Limits, node => Number(node.Settings.RequestBytesMax, " bytes")),
        new("transaction limits", OptionTable.MaxTxnOps, Limits, node => Number(node.Settings.TransactionOperationsMax, " operations")),
        new("kinds or keys of tokens", OptionTable.AuthToken, "A token from one node is refused at another.", node => node.Settings.Tokens),
        new("settings for TLS with clients", OptionTable.CertFile, "Clients that move to another node fail, or connect in cleartext.",
            node => Switch(node.Settings.ClientTls)),
        new("settings for client certificates", OptionTable.ClientCertAuth, "A client that one node refuses is admitted by another.",
            node => Switch(node.Settings.ClientCertificateRequired)),
    ];

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        var reports = cluster.Reports;
        if (reports.Count < 2)
            yield break;
        if (reports.Select(node => node.Version).Distinct().OrderBy(ReleaseOf).ToArray() is { Length: > 1 } versions)
        {
            yield return new Finding(
                "versions_differ", null, FindingLevel.Note, $"The nodes run different versions: {string.Join(", ", versions)}.",
                "This is expected during a rolling upgrade. Upgrade the remaining nodes.");
        }

        foreach (var setting in Shared)
        {
            var known = reports.Where(node => setting.Value(node) is not null);
            if (ClusterView.Differences(known, setting.Value, setting.Value!) is { } values)
            {
                yield return new Finding(
                    "setting_differs", setting.Option.Flag, FindingLevel.Warning, $"The nodes have different {setting.Name}: {values}.",
                    $"{setting.Effect} Set {cluster.Names[setting.Option]} alike on all nodes.");
            }
        }

        var apart = reports.Max(node => node.Now) - reports.Min(node => node.Now);
        if (apart > ClockDifferenceMax)
        {
            yield return new Finding(
                "clocks_differ", null, FindingLevel.Warning, $"The clocks of the nodes are {Math.Round(apart.TotalSeconds)} seconds apart.",
                "Synchronize them with NTP. Certificates and logs depend on it.");
        }
    }

    // As text, 0.10.0 would come before 0.9.0.
    private static Version? ReleaseOf(string version) => Version.TryParse(version.Split('-')[0], out var release) ? release : null;

    private static string? Number(long? value, string unit) => value is { } number ? Figures.Count(number) + unit : null;

    private static string? Switch(bool? value) => value switch { true => "enabled", false => "disabled", null => null };

    /// <param name="Value">Null: the node does not report it.</param>
    private sealed record SharedSetting(string Name, OptionInfo Option, string Effect, Func<MemberReport, string?> Value);
}
