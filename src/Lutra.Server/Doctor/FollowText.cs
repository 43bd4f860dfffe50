using Lutra.Abstractions.Text;
using Lutra.Node.Model.Reports;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>The state of following as sentences, for the summary, the findings and <c>lutra follow</c>.</summary>
internal static class FollowText
{
    public const string FrozenSource =
        "A frozen etcd still answers reads and renews leases, so a client that stays there keeps a lock that this cluster gives away.";

    public const string ExposedUsers =
        "The source is an etcd before 3.6: while it is frozen, any client can change its users and roles, or disable its authentication.";

    public const string ThawByHand =
        "To lift the freeze by hand after 'lutra follow abort', run 'etcdctl alarm disarm' at a member's own address.";

    private const int KeyBytesShown = 200;

    public static string Summary(FollowReport report) => report.Phase switch
    {
        FollowPhases.Connecting => $"Waiting for {report.Source}.",
        FollowPhases.Refused => $"{report.Source} is not followed, because this cluster has data of its own.",
        FollowPhases.Copying => $"Copying {report.Source}{(report.CopyStep is { } step ? $": {step}, {report.CopyPercent} %" : "")}.",
        FollowPhases.Diverged => $"Stopped following {report.Source} at revision {report.Revision}. {report.Reason}",
        FollowPhases.Freezing => $"Taking over from {report.Source}.",
        FollowPhases.Thawing => $"Aborting the takeover from {report.Source}.",
        FollowPhases.TakenOver =>
            $"Took over from {report.Source} after revision {report.FinalRevision}{(report.Forced ? ", by force" : "")}.",
        _ => $"Following {report.Source}, read-only, at revision {report.Revision}"
            + (report.Lag is { } lag ? $", at most {Lag(lag)} behind. " : ". ")
            + report.LastComparison switch
            {
                null => "The hashes have not been compared yet.",
                { Outcome: ComparisonOutcomes.Equal } equal => $"{Of(equal).TrimEnd('.')}, on {Figures.Time(equal.Time)}.",
                var other => Of(other) + (report.LastEqual is { } last ? $" The hashes were last equal on {Figures.Time(last.Time)}." : ""),
            },
    };

    public static string Of(ReportedComparison comparison) => comparison.Outcome switch
    {
        ComparisonOutcomes.Equal => $"The hashes were equal at revision {comparison.Revision}: {comparison.Hash}.",
        ComparisonOutcomes.HistoryDiffers =>
            $"The hash differs from the source's at revision {comparison.Revision}, although all keys are equal there.",
        ComparisonOutcomes.KeysDiffer => $"The keys differ from the source's at revision {comparison.Revision}"
            + (comparison.Key is { } key ? $"; the first is '{Shown(key)}'." : "."),
        _ => $"Revision {comparison.Revision} was compacted before it could be compared with the source.",
    };

    public static string Lag(TimeSpan lag) =>
        lag.TotalMinutes < 1 ? Figures.Millis(Math.Ceiling(lag.TotalMilliseconds)) : Figures.Duration(lag);

    private static string Shown(byte[] key) =>
        PrintableText.Of(key.AsSpan(0, Math.Min(key.Length, KeyBytesShown))) + (key.Length > KeyBytesShown ? "…" : "");
}
