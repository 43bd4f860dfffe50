using System.Diagnostics;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Cli.Commands.Follow;

/// <summary>Requests steps of the leader, and waits for their results. The leader completes them even if this process ends.</summary>
internal sealed class FollowClient(OperatorClient reports, IReadOnlyList<string> endpoints, CancellationToken cancellationToken)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // For a restart or an election in the cluster.
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(1);

    private Received<FollowReport>? last;

    /// <summary>The last response, as it came.</summary>
    public JsonObject Json => JsonObject.Create(last!.Json)!;

    public Task<FollowReport> StateAsync() => AskAsync(HttpMethod.Get, OperatorPaths.Follow);

    /// <summary>Repeats the request during an outage, because all steps can be repeated.</summary>
    public Task<FollowReport> RequestAsync(string path) => RetryAsync(HttpMethod.Post, path);

    /// <summary>What <c>lutra doctor</c> would report.</summary>
    public async Task<IEnumerable<string>> FindingsAsync(int width) =>
        (await reports.FindingsAsync(endpoints, null, cancellationToken)).Reply.Findings.SelectMany(finding => finding.Lines(width));

    /// <summary>Where the nodes have saved copies that the cluster has discarded, as sentences.</summary>
    public async Task<IEnumerable<string>> SavedCopiesAsync() =>
        from member in (await reports.ClusterAsync(endpoints, cancellationToken)).Reply.Members
        where member.Report is { SavedCopies: [_, ..] }
        select Server.Doctor.Checks.SavedCopyCheck.TextOf(member.Report!);

    /// <summary>Whether the leader has found, in the last comparison, that no member of the source answers at its own address.</summary>
    public async Task<bool> LacksOwnAddressesAsync() => (await reports.ClusterAsync(endpoints, cancellationToken)).Reply.Members
        .Any(member => member.Report is { IsLeader: true, Following.MembersAnswer: false });

    /// <summary>Has the leader compare the hashes now.</summary>
    public async Task<FollowReport> CompareAsync()
    {
        var request = (await RequestAsync(OperatorPaths.FollowCompare)).ComparisonRequest;
        var state = await UntilAsync(
            now => now.LastComparison?.Request >= request || now.Phase != FollowPhases.Following || now.Failure is not null
                || !now.Configured);
        return state.LastComparison?.Request >= request ? state : throw NotFollowing(state);
    }

    public static LutraException NotFollowing(FollowReport state) =>
        new(LutraError.Unavailable, "The source cannot be compared now. " + state switch
        {
            { Failure: { } failure } => $"{failure} If it is lost for good, see 'lutra follow takeover --force'.",
            { Configured: false, Phase: not FollowPhases.TakenOver } => "The node was started without --follow.",
            { Phase: FollowPhases.Diverged } => Server.Doctor.FollowText.Summary(state),
            _ => $"{Server.Doctor.FollowText.Summary(state)} {state.Reason}".TrimEnd(),
        });

    /// <summary>Shows each failure that delays the condition.</summary>
    public async Task<FollowReport> UntilAsync(Func<FollowReport, bool> holds)
    {
        for (string? shown = null; ; await Task.Delay(PollInterval, cancellationToken))
        {
            var state = await RetryAsync(HttpMethod.Get, OperatorPaths.Follow);
            if (holds(state))
                return state;
            var failure = state.Configured ? state.Failure : "The node was started without --follow.";
            if (failure is not null && failure != shown)
                ErrorOutput.Hint($"Still waiting: {failure} The cluster continues if you interrupt this command.");
            shown = failure;
        }
    }

    private async Task<FollowReport> RetryAsync(HttpMethod method, string path)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, cancellationToken))
        {
            try
            {
                return await AskAsync(method, path);
            }
            catch (LutraException outage)
                when (outage.Error == LutraError.Unavailable && last is not null && Stopwatch.GetElapsedTime(began) < OutageMax)
            {
                // The cluster has answered before.
            }
        }
    }

    private async Task<FollowReport> AskAsync(HttpMethod method, string path) =>
        (last = await reports.FollowAsync(endpoints, method, path, cancellationToken)).Reply;
}
