using System.Text.Json;
using Lutra.Cli.Client;
using Lutra.Client;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Commands.Top;

/// <summary>Asks for the state of a cluster again and again, from whichever node answers.</summary>
internal sealed class ClusterWatch(OperatorClient reports, IReadOnlyList<string> endpoints)
{
    private volatile ClusterLook latest = new(new ClusterReply(), default, DateTimeOffset.UnixEpoch, null);
    private string? answered;

    public ClusterLook Latest => latest;

    public async Task FollowAsync(TimeSpan interval, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(interval);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
                await AskAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The user leaves.
        }
    }

    /// <summary>Keeps the last report if nobody answers.</summary>
    public async Task AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (endpoint, report, json) = await reports.ClusterAsync(Known(), cancellationToken);
            answered = endpoint.ToString();
            latest = new ClusterLook(report, json, DateTimeOffset.Now, null);
        }
        catch (LutraException fault)
        {
            latest = latest with { Fault = fault };
        }
    }

    // The node that answered last, then those that the user named, then the members that they named.
    private IEnumerable<string> Known()
    {
        var members = latest.Report.Members.Where(member => !member.IsSilent).Select(member => member.ClientAddress);
        return [.. answered is null ? [] : new[] { answered }, .. endpoints, .. members.Where(address => address.Length > 0)];
    }
}

/// <param name="Report">The last one that a node gave.</param>
/// <param name="Json">That report as it came.</param>
/// <param name="Fault">Why there is no newer one; null if it is the newest.</param>
internal sealed record ClusterLook(ClusterReply Report, JsonElement Json, DateTimeOffset Time, LutraException? Fault);
