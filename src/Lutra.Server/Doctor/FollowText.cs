using Lutra.Node;
using Lutra.Server.Logging;

namespace Lutra.Server.Doctor;

/// <summary>The state of following as sentences, for the summary, the findings and <c>lutra follow</c>.</summary>
internal static class FollowText
{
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
            + (report.LastEqual is { } equal
                ? $"{Of(equal).TrimEnd('.')}, on {Figures.Time(equal.Time)}."
                : "The hashes have not been equal yet."),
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
        Logging.PrintableText.Of(key.AsSpan(0, Math.Min(key.Length, KeyBytesShown))) + (key.Length > KeyBytesShown ? "…" : "");
}
